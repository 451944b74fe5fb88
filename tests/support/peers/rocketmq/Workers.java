import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.UtilAll;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;

/** Stock consumers that log the start and end of each message. support/workers.py describes the options. */
public final class Workers {
    private static final AtomicInteger RETRIED = new AtomicInteger();
    private static final Map<String, String> OPTIONS = new HashMap<>();

    public static void main(String[] arguments) throws Exception {
        for (String argument : arguments) {
            String[] pair = argument.substring(1).split("=", 2);
            OPTIONS.put(pair[0], pair[1]);
        }
        List<Runnable> shutdowns = new ArrayList<>();
        for (int i = 0; i < number("consumers", 1); i++) {
            shutdowns.add(isMode("lite") || isMode("assign") || isMode("seek") ? startLite(i) : startPush(i));
        }
        shutdowns.forEach(shutdown -> Runtime.getRuntime().addShutdownHook(new Thread(shutdown)));
        System.out.println("ready");
    }

    private static Runnable startPush(int index) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(signer());
        consumer.setConsumerGroup(OPTIONS.get("group"));
        consumer.setClientIP(OPTIONS.getOrDefault("ip", consumer.getClientIP()));
        consumer.setNamesrvAddr(OPTIONS.get("namesrv"));
        consumer.setConsumeThreadMin(number("threads", consumer.getConsumeThreadMin()));
        consumer.setConsumeThreadMax(Math.max(consumer.getConsumeThreadMin(), consumer.getConsumeThreadMax()));
        consumer.setConsumeMessageBatchMaxSize(number("batch", 1));
        consumer.setMaxReconsumeTimes(number("retries", consumer.getMaxReconsumeTimes()));
        consumer.setConsumeFromWhere(startPosition());
        consumer.setConsumeTimestamp(startTime());
        consumer.subscribe(OPTIONS.get("topic"), selector());
        if (OPTIONS.containsKey("also")) {
            consumer.subscribe(OPTIONS.get("also"), "*");
        }
        if (isMode("pop")) {
            // Reflection lets this file compile against RocketMQ 4.
            consumer.getClass().getMethod("setClientRebalance", boolean.class).invoke(consumer, false);
        }
        if (isMode("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
                processAll(index, messages)
                    ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                context.setDelayLevelWhenNextConsume(1);
                return processAll(index, messages)
                    ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER;
            });
        }
        consumer.start();
        if (isMode("suspend")) {
            new Thread(() -> {
                new Scanner(System.in).nextLine();
                consumer.suspend();
                System.out.println("suspended");
            }).start();
        }
        return consumer::shutdown;
    }

    private static Runnable startLite(int index) throws Exception {
        DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(OPTIONS.get("group"), signer());
        consumer.setClientIP(OPTIONS.getOrDefault("ip", consumer.getClientIP()));
        consumer.setNamesrvAddr(OPTIONS.get("namesrv"));
        consumer.setConsumeFromWhere(startPosition());
        consumer.setConsumeTimestamp(startTime());
        if (isMode("assign")) {
            consumer.start();
            consumer.assign(consumer.fetchMessageQueues(OPTIONS.get("topic")));
        } else {
            consumer.subscribe(OPTIONS.get("topic"), selector());
            consumer.start();
        }
        while (isMode("seek") && consumer.poll().isEmpty()) {
            System.out.println("waiting for the first message");
        }
        if (isMode("seek")) {
            for (MessageQueue queue : consumer.fetchMessageQueues(OPTIONS.get("topic"))) {
                consumer.seek(queue, 0);
            }
        }
        new Thread(() -> {
            while (consumer.isRunning()) {
                processAll(index, consumer.poll());
            }
        }).start();
        return consumer::shutdown;
    }

    private static boolean processAll(int index, List<MessageExt> messages) {
        if (messages.isEmpty()) {
            return true;
        }
        if (number("call_ms", 0) > 0 && messages.get(0).getTopic().equals(OPTIONS.get("topic"))) {
            return processInOneCall(index, messages);
        }
        boolean succeeded = true;
        for (MessageExt message : messages) {
            succeeded &= process(index, message);
        }
        return succeeded;
    }

    private static boolean processInOneCall(int index, List<MessageExt> messages) {
        System.out.println("call " + messages.size());
        messages.forEach(message -> log("start", index, message));
        try {
            Thread.sleep(number("call_ms", 0));
        } catch (InterruptedException e) {
            return false;
        }
        messages.forEach(message -> log("done", index, message));
        return true;
    }

    private static boolean process(int index, MessageExt message) {
        log("start", index, message);
        int workMs = number("work_ms", 0);
        int retryMs = number("retry_ms", 0);
        boolean isRetry = message.getReconsumeTimes() > 0;
        if (isRetry && RETRIED.incrementAndGet() % 19 == 1) {
            workMs += retryMs;
        }
        if (message.getKeys().matches(OPTIONS.getOrDefault("hang", ""))) {
            workMs = Integer.MAX_VALUE;
        }
        try {
            Thread.sleep(index == 0 ? number("first_work_ms", workMs) : workMs);
        } catch (InterruptedException e) {
            return false;
        }
        boolean succeeded = !message.getKeys().equals(OPTIONS.get("fail")) && (retryMs == 0 || isRetry);
        log(succeeded ? "done" : "failed", index, message);
        return succeeded;
    }

    private static void log(String kind, int index, MessageExt message) {
        System.out.println("event " + kind + " " + ProcessHandle.current().pid() + "/" + index + " "
            + message.getKeys() + " " + message.getTopic() + " " + message.getReconsumeTimes() + " "
            + message.getBornTimestamp() + " " + ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
    }

    private static ConsumeFromWhere startPosition() {
        String start = OPTIONS.getOrDefault("start", "last");
        if (start.equals("first")) {
            return ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET;
        }
        return start.equals("last")
            ? ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET : ConsumeFromWhere.CONSUME_FROM_TIMESTAMP;
    }

    private static String startTime() {
        boolean isUsed = startPosition() == ConsumeFromWhere.CONSUME_FROM_TIMESTAMP;
        return UtilAll.timeMillisToHumanString3(isUsed ? Long.parseLong(OPTIONS.get("start")) * 1000 : 0);
    }

    private static MessageSelector selector() {
        return OPTIONS.containsKey("sql")
            ? MessageSelector.bySql(OPTIONS.get("sql")) : MessageSelector.byTag(OPTIONS.getOrDefault("tag", "*"));
    }

    private static RPCHook signer() {
        String[] keys = OPTIONS.getOrDefault("user", "").split(":");
        return keys.length == 2 ? new AclClientRPCHook(new SessionCredentials(keys[0], keys[1])) : null;
    }

    private static boolean isMode(String mode) {
        return mode.equals(OPTIONS.get("mode"));
    }

    private static int number(String name, int fallback) {
        return OPTIONS.containsKey(name) ? Integer.parseInt(OPTIONS.get(name)) : fallback;
    }
}
