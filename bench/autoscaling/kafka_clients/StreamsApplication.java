package gantry.wordcount;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.binder.kafka.KafkaStreamsMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;

/** A Kafka Streams instance with the default settings. It leaves the group when it stops, unless CLOSE is plain. */
final class StreamsApplication {
  private static final int WORDS = 100;

  private StreamsApplication() {}

  /** Starts an instance, and returns what stops it. A word count adds a repartition topic and a state store. */
  static Runnable start(Map<String, String> environment, PrintStream output, boolean countsWords) throws IOException {
    Handler handler = new Handler(environment);
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> records = builder
        .stream(List.of(environment.get("TOPICS").split(",")), Consumed.with(Serdes.String(), Serdes.String()))
        .peek((key, value) -> handler.handle(value));
    if (countsWords) {
      Grouped<String, String> asText = Grouped.with(Serdes.String(), Serdes.String());
      records.groupBy((key, value) -> "word-" + Long.parseLong(value) % WORDS, asText).count();
    }
    Properties settings = new Properties();
    settings.put("bootstrap.servers", environment.get("CONSUMER_BOOTSTRAP_SERVERS"));
    settings.put("application.id", environment.get("CONSUMER_GROUP_ID"));
    settings.put("processing.guarantee", environment.getOrDefault("GUARANTEE", "at_least_once"));
    settings.put("state.dir", Files.createTempDirectory("state").toString());
    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, previous) -> output.println("state " + state));
    streams.start();
    Runnable stopMetrics = environment.containsKey("METRICS_PORT") ? exportMetrics(streams, environment) : () -> { };
    return () -> {
      stopMetrics.run();
      if ("plain".equals(environment.get("CLOSE"))) {
        streams.close();
      } else {
        streams.close(CloseOptions.groupMembershipOperation(GroupMembershipOperation.LEAVE_GROUP));
      }
      handler.close();
    };
  }

  private static Runnable exportMetrics(KafkaStreams streams, Map<String, String> environment) throws IOException {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    KafkaStreamsMetrics metrics = new KafkaStreamsMetrics(streams);
    metrics.bindTo(registry);
    HttpServer server = MetricsEndpoint.serve(registry, environment);
    return () -> {
      server.stop(0);
      metrics.close();
    };
  }
}
