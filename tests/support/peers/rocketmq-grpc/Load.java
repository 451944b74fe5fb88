import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.producer.Producer;

/** usage: Load ENDPOINT TOPIC [TLS]. For each number on standard input, sends and consumes that many 1 KiB messages. */
public final class Load {
    private static final int IN_FLIGHT = 64;

    private Load() {
    }

    public static void main(String[] arguments) throws Exception {
        ClientServiceProvider provider = ClientServiceProvider.loadService();
        ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(arguments[0])
            .enableSsl(arguments.length < 3 || Boolean.parseBoolean(arguments[2])).build();
        String topic = arguments[1];
        Semaphore window = new Semaphore(IN_FLIGHT);
        Semaphore consumed = new Semaphore(0);
        Producer producer = provider.newProducerBuilder().setClientConfiguration(config).setTopics(topic).build();
        provider.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(topic)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setMessageListener(message -> {
                consumed.release();
                return ConsumeResult.SUCCESS;
            }).build();
        Scanner input = new Scanner(System.in);
        while (input.hasNextInt()) {
            int count = input.nextInt();
            for (int i = 0; i < count; i++) {
                window.acquire();
                producer.sendAsync(provider.newMessageBuilder().setTopic(topic).setBody(new byte[1024]).build())
                    .whenComplete((receipt, error) -> {
                        if (error != null) {
                            error.printStackTrace();
                            Runtime.getRuntime().halt(1);
                        }
                        window.release();
                    });
            }
            consumed.acquire(count);
            System.out.println("consumed");
        }
    }
}
