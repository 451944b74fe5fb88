package gantry.wordcount;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsException;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Joined;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/** The Kafka Streams application: counts records by key in a RocksDB store and publishes the running totals. */
final class WordCount {
  /** Shorter than Kubernetes' default grace period of 30 seconds. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(25);

  private WordCount() {}

  /** Runs until the process is signaled. Throws if Streams fails, so that the pod is restarted. */
  static void run(Settings settings) throws InterruptedException {
    boolean leaveGroup = settings.leaveGroupOnClose();
    KafkaStreams streams = new KafkaStreams(topology(settings), settings.streams());
    CountDownLatch failed = new CountDownLatch(1);
    streams.setStateListener((state, previous) -> {
      System.out.println("state " + state);
      if (state == KafkaStreams.State.ERROR) {
        failed.countDown();
      }
    });
    streams.setGlobalStateRestoreListener(new RestoreLog());
    // Streams installs no shutdown hook. Without one, SIGTERM ends the process before it commits.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> close(streams, leaveGroup)));
    streams.start();
    failed.await();
    throw new StreamsException("Kafka Streams stopped after the error logged above");
  }

  static Topology topology(Settings settings) {
    long costMs = settings.recordCostMs();
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> words = builder
        .stream(settings.inputTopic(), Consumed.with(Serdes.String(), Serdes.String()))
        .processValues(() -> new SimulatedWork(costMs));
    if (settings.tableTopic().isPresent()) {
      words = words.leftJoin(
          builder.table(settings.tableTopic().get(), Consumed.with(Serdes.String(), Serdes.String())),
          (value, replacement) -> replacement == null ? value : replacement,
          Joined.with(Serdes.String(), Serdes.String(), Serdes.String()));
    }
    if (settings.splitValues()) {
      // A new key makes Streams send the words through a repartition topic to a second sub-topology.
      words = words.flatMapValues(line -> List.of(line.split(" "))).selectKey((key, word) -> word);
    }
    KStream<String, Long> counts = settings.stateful()
        ? words.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).count(Materialized.as("counts")).toStream()
        : words.mapValues(value -> 1L);
    counts.to(settings.outputTopic(), Produced.with(Serdes.String(), Serdes.Long()));
    settings.sideTopic().ifPresent(topic -> builder
        .stream(topic, Consumed.with(Serdes.String(), Serdes.String()))
        .processValues(() -> new SimulatedWork(costMs)));
    return builder.build();
  }

  static void close(KafkaStreams streams, boolean leaveGroup) {
    if (leaveGroup) {
      streams.close(
          CloseOptions.groupMembershipOperation(GroupMembershipOperation.LEAVE_GROUP).withTimeout(CLOSE_TIMEOUT));
    } else {
      // In a classic group, the partitions now stay unprocessed until session.timeout.ms has passed.
      streams.close(CLOSE_TIMEOUT);
    }
  }
}
