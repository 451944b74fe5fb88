import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * A stock push consumer with its default 20 threads: NAMESRV NAME DIRECTORY CONNECTIONS [orderly|batch|pop|shared].
 *
 * <p>A message's body is its number and the milliseconds for which it needs a connection. When it has one, its number
 * and the Unix time in milliseconds are appended to the file "handled" in the directory. With "shared" and one
 * connection, all processes also take turns, as they would at one row of a database.
 */
public final class PoolConsumer {
    private static final int BATCH_SIZE = 4;

    private static FileChannel sharedRow;

    public static void main(String[] arguments) throws Exception {
        PrintStream handled = new PrintStream(new FileOutputStream(Path.of(arguments[2], "handled").toFile(), true));
        Semaphore connections = new Semaphore(Integer.parseInt(arguments[3]), true);
        String kind = arguments.length > 4 ? arguments[4] : "";
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[1]);
        consumer.setNamesrvAddr(arguments[0]);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(arguments[1], "*");
        consumer.setClientRebalance(!kind.equals("pop"));
        if (kind.equals("shared")) {
            sharedRow = new FileOutputStream(Path.of(arguments[2], "row").toFile()).getChannel();
        }
        if (kind.equals("batch")) {
            consumer.setConsumeMessageBatchMaxSize(BATCH_SIZE);
        }
        if (kind.equals("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                handle(messages, connections, handled);
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                handle(messages, connections, handled);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
        Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
    }

    // A batch is one call to the database, and takes as long as its first message.
    private static void handle(List<MessageExt> messages, Semaphore connections, PrintStream handled) {
        connections.acquireUninterruptibly();
        try (FileLock turn = sharedRow == null ? null : sharedRow.lock()) {
            for (MessageExt message : messages) {
                handled.print(words(message)[0] + " " + System.currentTimeMillis() + "\n");
            }
            Thread.sleep(Long.parseLong(words(messages.get(0))[1]));
        } catch (InterruptedException | IOException error) {
            throw new IllegalStateException(error);
        } finally {
            connections.release();
        }
    }

    private static String[] words(MessageExt message) {
        return new String(message.getBody(), StandardCharsets.UTF_8).split(" ");
    }
}
