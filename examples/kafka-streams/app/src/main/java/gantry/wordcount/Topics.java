package gantry.wordcount;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Creates the input and output topics, and reads them back so that the result can be checked. */
final class Topics {
  private static final int PARTITIONS = 4;
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

  private Topics() {}

  /** Creates the topics that do not exist yet, with the broker's default replication factor. */
  static void create(Settings settings) throws InterruptedException, ExecutionException {
    try (Admin admin = Admin.create(settings.client())) {
      Set<String> existing = admin.listTopics().names().get();
      List<NewTopic> missing = Stream.of(settings.inputTopic(), settings.outputTopic())
          .filter(name -> !existing.contains(name))
          .map(name -> new NewTopic(name, Optional.of(PARTITIONS), Optional.empty()))
          .toList();
      admin.createTopics(missing).all().get();
    }
  }

  /** Prints, as JSON, how often each word was sent and the application's last committed count for it. */
  static void printCounts(Settings settings) {
    ObjectNode result = JsonNodeFactory.instance.objectNode();
    ObjectNode sent = result.putObject("sent");
    ObjectNode counted = result.putObject("counted");
    read(settings, settings.inputTopic(), (word, value) -> sent.put(word, sent.path(word).asLong() + 1));
    read(settings, settings.outputTopic(), (word, value) -> counted.put(word, ByteBuffer.wrap(value).getLong()));
    System.out.println(result);
  }

  private static void read(Settings settings, String topic, BiConsumer<String, byte[]> visit) {
    Properties properties = settings.client();
    properties.put("isolation.level", "read_committed");
    properties.put("allow.auto.create.topics", "false");
    try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
      if (partitions.isEmpty()) {
        throw new IllegalArgumentException("topic " + topic + " does not exist: run word-count create-topics");
      }
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      Instant deadline = Instant.now().plus(READ_TIMEOUT);
      while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
        if (Instant.now().isAfter(deadline)) {
          throw new TimeoutException("timed out while reading topic " + topic);
        }
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          // Kafka Streams does not count such records either.
          if (record.key() != null && record.value() != null) {
            visit.accept(record.key(), record.value());
          }
        }
      }
    }
  }
}
