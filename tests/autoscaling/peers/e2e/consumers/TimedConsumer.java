import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;

/** A stock push consumer: NAMESRV NAME DIRECTORY. harness/timed_workload.py describes the directory's files. */
public final class TimedConsumer {
    // One message is handled at a time, as with a single database connection. A hung message does not hold it.
    private static final Semaphore CONNECTION = new Semaphore(1, true);

    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[2]);
        PrintStream handled = new PrintStream(new FileOutputStream(directory.resolve("handled").toFile(), true));
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[1]);
        consumer.setNamesrvAddr(arguments[0]);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(arguments[1], "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            try {
                String body = new String(messages.get(0).getBody(), StandardCharsets.UTF_8);
                handle(body, directory);
                handled.print(body + " " + System.currentTimeMillis() + "\n");
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            } catch (IOException | InterruptedException error) {
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
        });
        consumer.start();
        Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
    }

    private static void handle(String body, Path directory) throws IOException, InterruptedException {
        while (Files.exists(directory.resolve("blocked-" + body))) {
            Thread.sleep(500);
        }
        CONNECTION.acquire();
        try {
            Thread.sleep(Long.parseLong(Files.readString(directory.resolve("cost_ms"))));
        } finally {
            CONNECTION.release();
        }
    }
}
