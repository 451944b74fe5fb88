import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** A push consumer at its default settings that always succeeds. usage: Push ENDPOINT TOPIC GROUP MILLISECONDS */
public final class Push {
    private Push() {
    }

    public static void main(String[] arguments) throws Exception {
        ClientConfiguration config =
            ClientConfiguration.newBuilder().setEndpoints(arguments[0]).enableSsl(false).build();
        ClientServiceProvider.loadService().newPushConsumerBuilder().setClientConfiguration(config)
            .setConsumerGroup(arguments[2]).setSubscriptionExpressions(Map.of(arguments[1], FilterExpression.SUB_ALL))
            .setMessageListener(message -> {
                String body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
                System.out.println("began " + body);
                try {
                    Thread.sleep(Long.parseLong(arguments[3]));
                } catch (InterruptedException interrupted) {
                    return ConsumeResult.FAILURE;
                }
                System.out.println("ended " + body);
                return ConsumeResult.SUCCESS;
            }).build();
        Thread.currentThread().join();
    }
}
