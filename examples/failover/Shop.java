import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Sends and receives each kind of message with Apache's client. The arguments are the name server and the kinds,
 * each of which is also a topic and a group. It prints "sent|failed|received KIND NUMBER TIME_MS", and stops
 * sending at a line of input.
 */
public final class Shop {
    private static final AtomicBoolean SENDING = new AtomicBoolean(true);

    /** Leaves every tenth transaction open until the broker asks for its outcome. */
    private static final class Transactions implements TransactionListener {
        @Override
        public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
            boolean open = message.getKeys().endsWith("0");
            return open ? LocalTransactionState.UNKNOW : LocalTransactionState.COMMIT_MESSAGE;
        }

        @Override
        public LocalTransactionState checkLocalTransaction(MessageExt message) {
            return LocalTransactionState.COMMIT_MESSAGE;
        }
    }

    public static void main(String[] args) throws Exception {
        TransactionMQProducer producer = new TransactionMQProducer("shop");
        producer.setNamesrvAddr(args[0]);
        producer.setTransactionListener(new Transactions());
        producer.start();
        for (String kind : args[1].split(",")) {
            consume(args[0], kind);
            new Thread(() -> produce(producer, kind)).start();
        }
        while (System.in.read() >= 0) {
            SENDING.set(false);
        }
        System.exit(0);
    }

    private static void produce(TransactionMQProducer producer, String kind) {
        for (int number = 0; SENDING.get(); number++) {
            Message message = new Message(kind, "", Integer.toString(number), "order".getBytes(StandardCharsets.UTF_8));
            if (kind.equals("timer")) {
                message.setDelayTimeSec(5);
            } else if (kind.equals("delay-level")) {
                message.setDelayTimeLevel(2);
            }
            try {
                Thread.sleep(100);
                SendResult result = kind.equals("transaction")
                        ? producer.sendMessageInTransaction(message, null) : producer.send(message);
                print(result.getSendStatus() == SendStatus.SEND_OK ? "sent" : "failed", kind, message);
            } catch (Exception rejected) {
                print("failed", kind, message);
            }
        }
    }

    /** A message of the kind pop-retry fails at its first delivery. */
    private static void consume(String nameServer, String kind) throws Exception {
        boolean pops = kind.equals("pop-retry");
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(kind);
        consumer.setNamesrvAddr(nameServer);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setClientRebalance(!pops);
        consumer.subscribe(kind, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            if (pops && messages.get(0).getReconsumeTimes() == 0) {
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
            print("received", kind, messages.get(0));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }

    private static void print(String what, String kind, Message message) {
        System.out.println(what + " " + kind + " " + message.getKeys() + " " + System.currentTimeMillis());
    }
}
