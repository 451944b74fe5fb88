import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.LitePushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;

/** The same as lite.py, with the Java client. */
public final class Lite {
    private Lite() {
    }

    public static void main(String[] arguments) throws Exception {
        ClientServiceProvider provider = ClientServiceProvider.loadService();
        ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(arguments[0]).build();
        String parent = arguments[1];
        String priorities = arguments[2];
        Producer producer = provider.newProducerBuilder().setClientConfiguration(config).setTopics(parent, priorities)
            .build();
        LitePushConsumer consumer = provider.newLitePushConsumerBuilder().setClientConfiguration(config)
            .setConsumerGroup(parent).bindTopic(parent).setMessageListener(message -> {
                CharSequence body = StandardCharsets.UTF_8.decode(message.getBody());
                String line = message.getLiteTopic().orElse("") + " " + body;
                System.out.println("got " + line);
                boolean fails = line.equals("s0 2") && message.getDeliveryAttempt() == 1;
                return fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
            }).build();
        for (int lite = 0; lite < 5; lite++) {
            if (lite < 4) {
                consumer.subscribeLite("s" + lite);
            }
            for (int i = 0; i < 3; i++) {
                producer.send(provider.newMessageBuilder().setTopic(parent).setLiteTopic("s" + lite)
                    .setBody(("" + i).getBytes(StandardCharsets.UTF_8)).build());
            }
        }
        producer.send(provider.newMessageBuilder().setTopic(priorities).setPriority(5).setBody(new byte[1]).build());
        provider.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(priorities)
            .setSubscriptionExpressions(Map.of(priorities, FilterExpression.SUB_ALL)).setMessageListener(message -> {
                System.out.println("got priority " + message.getPriority().orElse(-1));
                return ConsumeResult.SUCCESS;
            }).build();
        Thread.sleep(Long.MAX_VALUE);
    }
}
