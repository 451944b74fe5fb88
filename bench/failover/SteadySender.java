import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

/**
 * Producers with default settings that each send ten messages a second. An argument is NAME,NAMESRV,TOPIC,KIND. The
 * kind is sync, async, or selector, which sends to the first queue and waits for each result. It prints
 * "sent|failed NAME NUMBER TIME_MS" for each message, whose key is NAME/NUMBER.
 */
public final class SteadySender {
    private static final int INTERVAL_MS = 100;
    private static final ExecutorService POOL = Executors.newCachedThreadPool();

    private SteadySender() {
    }

    public static void main(String[] args) throws Exception {
        for (String argument : args) {
            String[] parts = argument.split(",");
            DefaultMQProducer producer = new DefaultMQProducer("steady");
            producer.setInstanceName(parts[0]);
            producer.setNamesrvAddr(parts[1]);
            producer.start();
            new Thread(() -> produce(producer, parts[0], parts[2], parts[3])).start();
        }
    }

    private static void produce(DefaultMQProducer producer, String name, String topic, String kind) {
        for (int number = 0; true; number++) {
            try {
                Thread.sleep(INTERVAL_MS);
            } catch (InterruptedException stopped) {
                return;
            }
            Message message = new Message(topic, "", name + "/" + number, "order".getBytes(StandardCharsets.UTF_8));
            if (kind.equals("selector")) {
                send(producer, message, kind);
            } else {
                POOL.execute(() -> send(producer, message, kind));
            }
        }
    }

    private static void send(DefaultMQProducer producer, Message message, String kind) {
        SendCallback report = new SendCallback() {
            @Override
            public void onSuccess(SendResult result) {
                print(result.getSendStatus() == SendStatus.SEND_OK ? "sent" : "failed", message);
            }

            @Override
            public void onException(Throwable error) {
                print("failed", message);
            }
        };
        try {
            if (kind.equals("async")) {
                producer.send(message, report);
            } else if (kind.equals("selector")) {
                report.onSuccess(producer.send(message, (queues, sent, key) -> queues.get(0), 0));
            } else {
                report.onSuccess(producer.send(message));
            }
        } catch (Exception error) {
            report.onException(error);
        }
    }

    private static void print(String result, Message message) {
        System.out.println(result + " " + message.getKeys().replace('/', ' ') + " " + System.currentTimeMillis());
    }
}
