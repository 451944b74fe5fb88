import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** The consumers of failing.py, with the Java client. */
public final class Failing {
    private Failing() {
    }

    private static void start(ClientConfiguration config, boolean mayFail, String group, String topic)
        throws ClientException {
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        ClientServiceProvider.loadService().newPushConsumerBuilder().setClientConfiguration(config)
            .setConsumerGroup(group).setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .setMessageListener(message -> {
                String[] body = StandardCharsets.UTF_8.decode(message.getBody()).toString().split(" ");
                System.out.println(String.join(" ", "call", group, body[0], "" + message.getDeliveryAttempt(),
                    "" + System.currentTimeMillis()));
                boolean fails = mayFail && calls.merge(body[0], 1, Integer::sum) <= Integer.parseInt(body[1]);
                return fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
            }).build();
    }

    public static void main(String[] arguments) throws Exception {
        ClientConfiguration config =
            ClientConfiguration.newBuilder().setEndpoints(arguments[0]).enableSsl(false).build();
        for (int i = 2; i < arguments.length; i += 2) {
            start(config, arguments[1].equals("fail"), arguments[i], arguments[i + 1]);
        }
        Thread.currentThread().join();
    }
}
