import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.annotation.Bean;

/**
 * A Spring Cloud Stream application on the RocketMQ binder. It sends messages, consumes them, and fails the first once.
 *
 * <p>Arguments: NAMESRV TOPIC COUNT. The group has the topic's name.
 */
@SpringBootConfiguration
@EnableAutoConfiguration
public class Binder {
  private static final String PREFIX = "spring.cloud.stream.";

  @Bean
  public Consumer<String> orders() {
    Set<String> failed = ConcurrentHashMap.newKeySet();
    return body -> {
      System.out.println("received " + body);
      if (body.equals("m0") && failed.add(body)) {
        throw new IllegalStateException("try again");
      }
    };
  }

  public static void main(String[] arguments) {
    SpringApplication application = new SpringApplication(Binder.class);
    application.setDefaultProperties(
        Map.of(
            "spring.cloud.function.definition", "orders",
            PREFIX + "rocketmq.binder.name-server", arguments[0],
            PREFIX + "bindings.orders-in-0.destination", arguments[1],
            PREFIX + "bindings.orders-in-0.group", arguments[1],
            // Otherwise Spring retries in the process, and the broker never sees the failure.
            PREFIX + "bindings.orders-in-0.consumer.max-attempts", "1",
            PREFIX + "bindings.out.destination", arguments[1],
            PREFIX + "rocketmq.bindings.out.producer.group", arguments[1] + "-producer",
            PREFIX + "rocketmq.bindings.out.producer.send-msg-timeout", "30000"));
    StreamBridge bridge = application.run().getBean(StreamBridge.class);
    for (int index = 0; index < Integer.parseInt(arguments[2]); index++) {
      bridge.send("out", "m" + index);
    }
  }
}
