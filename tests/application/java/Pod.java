import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * A process of the application, with stock clients. It reads commands from standard input, as lines of NAME=VALUE
 * words, and prints the entries that ledger.py describes. usage: Pod NAME FAILURES_DIRECTORY
 * The clients sign their requests if the environment has ACCESS_KEY and SECRET_KEY.
 */
public final class Pod {
    private static final String ACCESS_KEY = System.getenv("ACCESS_KEY");
    private static final String SECRET_KEY = System.getenv("SECRET_KEY");
    private static final AclClientRPCHook SIGNER =
        ACCESS_KEY == null ? null : new AclClientRPCHook(new SessionCredentials(ACCESS_KEY, SECRET_KEY));
    private static String name;
    private static File failures;

    public static void main(String[] arguments) {
        name = arguments[0];
        failures = new File(arguments[1]);
        orExit(Pod::serve).run();
        System.exit(0);
    }

    private static void serve() throws Exception {
        Map<String, Producer> producers = new HashMap<>();
        Map<String, AutoCloseable> consumers = new HashMap<>();
        for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
            Map<String, String> command = new HashMap<>();
            for (String word : input.nextLine().split(" ")) {
                String[] pair = word.split("=", 2);
                command.put(pair[0], pair[1]);
            }
            switch (command.get("do")) {
                case "send":
                    producers.get(command.get("producer")).enqueue(command);
                    continue;
                case "produce":
                    producers.put(command.get("producer"), new Producer(command));
                    break;
                case "consume":
                    consumers.put(command.get("group"), new Consumer(command).start());
                    break;
                case "close":
                    closeAll(consumers);
                    break;
                default:
                    throw new IllegalArgumentException("unknown command: " + command);
            }
            System.out.println("ok");
        }
    }

    private static void closeAll(Map<String, AutoCloseable> consumers) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        consumers.values().forEach(consumer -> threads.add(new Thread(orExit(consumer::close))));
        consumers.clear();
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private interface Task {
        void run() throws Exception;
    }

    private static Runnable orExit(Task task) {
        return () -> {
            try {
                task.run();
            } catch (Exception | LinkageError error) {
                error.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        };
    }

    private static void log(String kind, String fields) {
        System.out.println("ledger " + System.currentTimeMillis() + " " + kind + " " + fields);
    }

    /** Covers what the application reads from a message. The Go pod computes the same value. */
    private static long digest(String tag, Map<String, String> properties, ByteBuffer body) {
        CRC32 sum = new CRC32();
        sum.update((tag + properties.get("fails") + properties.get("work_ms")).getBytes(StandardCharsets.UTF_8));
        sum.update(body);
        return sum.getValue();
    }

    private static ClientConfiguration grpcSettings(Map<String, String> command) {
        var settings = ClientConfiguration.newBuilder().setEndpoints(command.get("grpc"))
            .setNamespace(command.getOrDefault("namespace", "")).enableSsl(Boolean.getBoolean("tls.enable"));
        if (ACCESS_KEY != null) {
            settings.setCredentialProvider(new StaticSessionCredentialsProvider(ACCESS_KEY, SECRET_KEY));
        }
        return settings.build();
    }

    private static final class Producer implements TransactionListener {
        private static final int LEVEL_OF_5_S = 2;
        private final TransactionMQProducer client;
        private final Map<String, ExecutorService> threadOfTopic = new HashMap<>();
        private final org.apache.rocketmq.client.apis.producer.Producer grpcClient;
        private List<MessageQueue> pinnedQueues;

        Producer(Map<String, String> command) throws Exception {
            grpcClient = !command.containsKey("grpc") ? null : ClientServiceProvider.loadService().newProducerBuilder()
                .setClientConfiguration(grpcSettings(command)).build();
            client = new TransactionMQProducer(command.get("producer"), SIGNER);
            client.setNamesrvAddr(command.get("namesrv"));
            client.setTransactionListener(this);
            if (command.containsKey("route_interval_ms")) {
                client.setPollNameServerInterval(Integer.parseInt(command.get("route_interval_ms")));
            }
            client.start();
        }

        void enqueue(Map<String, String> command) {
            threadOfTopic.computeIfAbsent(command.get("topic"), topic -> Executors.newSingleThreadExecutor())
                .execute(() -> sendAndLog(command));
        }

        private void sendAndLog(Map<String, String> command) {
            byte[] body = new byte[Integer.parseInt(command.get("size"))];
            new Random(command.get("key").hashCode()).nextBytes(body);
            Message message = new Message(command.get("topic"), command.get("tag"), command.get("key"), body);
            for (String property : List.of("fails", "work_ms", "style")) {
                message.putUserProperty(property, command.get(property));
            }
            StringBuilder fields = new StringBuilder();
            command.forEach((field, value) -> fields.append(field + "=" + value + " "));
            log("send", fields + "digest=" + digest(message.getTags(), message.getProperties(), ByteBuffer.wrap(body)));
            String error;
            try {
                if (command.get("style").equals("fifo")) {
                    sendFifo(message, command.get("shard"));
                    log("acknowledged", "key=" + message.getKeys() + " queue=" + command.get("shard"));
                    return;
                }
                if (command.get("style").equals("oneway")) { // The application takes it for stored.
                    client.sendOneway(message);
                    log("acknowledged", "key=" + message.getKeys() + " queue=0");
                    return;
                }
                SendResult result = send(message, command);
                if (result.getSendStatus() == SendStatus.SEND_OK) {
                    // Two brokers have equal queue IDs, so the key stands for a pinned message's queue.
                    boolean isPinned = command.get("style").equals("pinned");
                    Object queue = isPinned ? command.get("shard") : result.getMessageQueue().getQueueId();
                    log("acknowledged",
                        "key=" + message.getKeys() + " queue=" + queue + " offset=" + result.getQueueOffset());
                    return;
                }
                error = result.getSendStatus().toString();
            } catch (Exception failure) {
                error = (failure.getCause() == null ? failure : failure.getCause()).toString();
            }
            log("rejected", "key=" + message.getKeys() + " error=" + error.split("\n")[0].replaceAll("\\s", "_"));
        }

        private void sendFifo(Message message, String shard) throws ClientException {
            var builder = ClientServiceProvider.loadService().newMessageBuilder().setTopic(message.getTopic())
                .setTag(message.getTags()).setKeys(message.getKeys()).setBody(message.getBody())
                .setMessageGroup("key-" + shard);
            for (String property : List.of("fails", "work_ms")) {
                builder.addProperty(property, message.getUserProperty(property));
            }
            grpcClient.send(builder.build());
        }

        private SendResult send(Message message, Map<String, String> command) throws Exception {
            switch (command.get("style")) {
                case "plain":
                    return client.send(message);
                case "ordered":
                    int shard = Integer.parseInt(command.get("shard"));
                    return client.send(message, (queues, unused, none) -> queues.get(shard % queues.size()), null);
                case "pinned": // Unlike a selector, it keeps its queue while that is missing from the route.
                    if (pinnedQueues == null) {
                        pinnedQueues = client.fetchPublishMessageQueues(message.getTopic());
                    }
                    return client.send(message, pinnedQueues.get(Integer.parseInt(command.get("shard"))));
                case "level":
                    message.setDelayTimeLevel(LEVEL_OF_5_S);
                    return client.send(message);
                case "timer":
                    message.setDelayTimeSec(Long.parseLong(command.get("delay_s")));
                    return client.send(message);
                default:
                    return client.sendMessageInTransaction(message, null);
            }
        }

        @Override
        public LocalTransactionState executeLocalTransaction(Message message, Object unused) {
            boolean isLate = message.getUserProperty("style").equals("commit-at-check");
            return isLate ? LocalTransactionState.UNKNOW : decide(message);
        }

        @Override
        public LocalTransactionState checkLocalTransaction(MessageExt message) {
            return decide(message);
        }

        private static LocalTransactionState decide(Message message) {
            String style = message.getUserProperty("style");
            if (style.startsWith("commit")) {
                log("commit", "key=" + message.getKeys());
                return LocalTransactionState.COMMIT_MESSAGE;
            }
            return style.equals("rollback") ? LocalTransactionState.ROLLBACK_MESSAGE : LocalTransactionState.UNKNOW;
        }
    }

    private static final class Consumer {
        private static final AtomicLong CALLS = new AtomicLong();
        private static final int TO_DEAD_LETTERS = -1;
        private static final int JOB_MS = 5000;
        private final Map<String, String> options;
        private final String group;
        private final String client;

        Consumer(Map<String, String> command) {
            options = command;
            group = command.get("group");
            client = command.get("client");
        }

        AutoCloseable start() throws Exception {
            switch (client) {
                case "lite":
                case "job":
                    return startPolling();
                case "grpc":
                case "fifo":
                    return options.containsKey("namespace") ? startGrpcUnlessRejected() : startGrpc();
                default:
                    return startPush();
            }
        }

        private AutoCloseable startPush() throws Exception {
            DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, SIGNER);
            consumer.setNamesrvAddr(options.get("namesrv"));
            consumer.subscribe(options.get("topic"), options.get("tag"));
            consumer.setClientRebalance(!client.equals("pop"));
            if (client.equals("orderly")) {
                consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
                    handle(messages.get(0)).equals("done")
                        ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
            } else {
                consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                    String outcome = handle(messages.get(0));
                    if (outcome.equals("given-up")) {
                        context.setDelayLevelWhenNextConsume(TO_DEAD_LETTERS);
                    }
                    return outcome.equals("done")
                        ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER;
                });
            }
            consumer.start();
            return consumer::shutdown;
        }

        private AutoCloseable startGrpcUnlessRejected() throws Exception {
            try {
                return startGrpc();
            } catch (IllegalStateException failure) {
                for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
                    if (String.valueOf(cause.getMessage()).contains("--grpc-namespaces")) {
                        return () -> { };
                    }
                }
                throw failure;
            }
        }

        private AutoCloseable startGrpc() throws Exception {
            return ClientServiceProvider.loadService().newPushConsumerBuilder()
                .setClientConfiguration(grpcSettings(options))
                .setConsumerGroup(options.getOrDefault("client_group", group))
                .setSubscriptionExpressions(Map.of(options.get("topic"), new FilterExpression(options.get("tag"))))
                .setMessageListener(message -> {
                    long digest = digest(message.getTag().orElse(""), message.getProperties(), message.getBody());
                    String outcome = handle(String.join(",", message.getKeys()), message.getTopic(),
                        message.getDeliveryAttempt() - 1, message.getProperties(), digest);
                    return outcome.equals("done") ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
                }).build();
        }

        /** A job is a consumer that polls for a few seconds, and whose successor starts a few seconds later. */
        private AutoCloseable startPolling() {
            AtomicBoolean isOpen = new AtomicBoolean(true);
            Thread thread = new Thread(orExit(() -> {
                if (client.equals("lite")) {
                    pollWhile(isOpen::get);
                }
                while (isOpen.get()) {
                    long end = System.currentTimeMillis() + JOB_MS;
                    pollWhile(() -> System.currentTimeMillis() < end);
                    Thread.sleep(isOpen.get() ? JOB_MS : 0);
                }
            }));
            thread.start();
            return () -> {
                isOpen.set(false);
                thread.join();
            };
        }

        private void pollWhile(BooleanSupplier condition) throws Exception {
            DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group, SIGNER);
            consumer.setNamesrvAddr(options.get("namesrv"));
            consumer.setAutoCommit(false);
            consumer.subscribe(options.get("topic"), options.get("tag"));
            consumer.start();
            while (condition.getAsBoolean()) {
                for (MessageExt polled : consumer.poll(1000)) {
                    handle(polled);
                    var queue = new MessageQueue(polled.getTopic(), polled.getBrokerName(), polled.getQueueId());
                    consumer.commit(Map.of(queue, polled.getQueueOffset() + 1), true);
                }
            }
            consumer.shutdown();
        }

        private String handle(MessageExt message) {
            long digest = digest(message.getTags(), message.getProperties(), ByteBuffer.wrap(message.getBody()));
            return handle(message.getKeys(), message.getTopic(), message.getReconsumeTimes(), message.getProperties(),
                digest);
        }

        private String handle(String key, String topic, int retries, Map<String, String> properties, long digest) {
            String call = "call=" + name + "/" + CALLS.incrementAndGet();
            log("start", call + " group=" + group + " key=" + key + " topic=" + topic + " retries=" + retries
                + " digest=" + digest);
            String outcome;
            try {
                Thread.sleep(Long.parseLong(properties.get("work_ms")));
                outcome = outcome(key, properties.get("fails"));
            } catch (InterruptedException | IOException error) {
                outcome = "failed";
            }
            log("end", call + " outcome=" + outcome);
            return outcome;
        }

        /** All pods share the directory of failures, so a message fails once wherever it is delivered. */
        private String outcome(String key, String fails) throws IOException {
            if (fails.equals("never") || client.equals("lite") || client.equals("job")) {
                return "done";
            }
            if (new File(failures, group + "." + key).createNewFile()) {
                return "failed";
            }
            if (fails.equals("once")) {
                return "done";
            }
            // The default retries take hours, and only a push consumer's handler can cut them short.
            return client.equals("push") ? "given-up" : "failed";
        }
    }
}
