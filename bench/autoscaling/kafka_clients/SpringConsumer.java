package gantry.wordcount;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.MicrometerConsumerListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListener;

/**
 * A Spring Kafka application at its defaults, with the environment of {@link PlainConsumer}.
 *
 * <p>THREADS is the first listener's concurrency, and CHEAP_TOPIC adds a second listener to the group.
 */
final class SpringConsumer {
  private SpringConsumer() {}

  /** Starts a replica, and returns what stops it. */
  static Runnable start(Map<String, String> environment, PrintStream output) throws IOException {
    GenericApplicationContext context = new GenericApplicationContext();
    PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    context.registerBean(PrometheusMeterRegistry.class, () -> metrics);
    DefaultKafkaConsumerFactory<String, String> consumers = new DefaultKafkaConsumerFactory<>(
        Map.of("bootstrap.servers", environment.get("CONSUMER_BOOTSTRAP_SERVERS"),
            "group.id", environment.get("CONSUMER_GROUP_ID"),
            "auto.offset.reset", environment.get("CONSUMER_AUTO_OFFSET_RESET")),
        StringDeserializer::new, StringDeserializer::new);
    consumers.addListener(new MicrometerConsumerListener<>(metrics));
    Handler handler = new Handler(environment);
    context.registerBean("first", ConcurrentMessageListenerContainer.class, () -> container(consumers,
        environment.get("TOPICS"), Integer.parseInt(environment.get("THREADS")), one -> handler.handle(one.value())));
    if (environment.containsKey("CHEAP_TOPIC")) {
      context.registerBean("second", ConcurrentMessageListenerContainer.class,
          () -> container(consumers, environment.get("CHEAP_TOPIC"), 1, one -> { }));
    }
    context.refresh();
    HttpServer server = MetricsEndpoint.serve(metrics, environment);
    output.println("state RUNNING");
    return () -> {
      context.close();
      server.stop(0);
      handler.close();
    };
  }

  private static ConcurrentMessageListenerContainer<String, String> container(
      DefaultKafkaConsumerFactory<String, String> consumers, String topics, int concurrency,
      MessageListener<String, String> listener) {
    ContainerProperties properties = new ContainerProperties(topics.split(","));
    properties.setMessageListener(listener);
    var container = new ConcurrentMessageListenerContainer<>(consumers, properties);
    container.setConcurrency(concurrency);
    return container;
  }
}
