package gantry.peer;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * {"do":"ask","namesrv","topic","responder_namesrv","pause_ms":50}: request-reply until it is stopped. Whoever answers comes by the other name server.
 * Each reply is a "delivered"; "errors" has each request without one in a second.
 */
final class Ask {
    static void run(Scenario scenario) throws Exception {
        Options o = scenario.options;
        String responder_namesrv = o.text("responder_namesrv");
        DefaultMQProducer replier = producer("replier", responder_namesrv, 30_000);
        DefaultMQPushConsumer responder = new DefaultMQPushConsumer("responder");
        responder.setNamesrvAddr(responder_namesrv);
        responder.subscribe(scenario.topic(), "*");
        responder.setMessageListener((MessageListenerConcurrently) (messages, context) -> {
            try {
                for (MessageExt m : messages) replier.send(MessageUtil.createReplyMessage(m, m.getBody()));
            } catch (Exception e) {
                scenario.error(e);
            }
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        responder.start();
        // a client's first replies are lost until the broker has heard its heartbeat
        DefaultMQProducer producer = producer("asker", scenario.namesrv(), o.number("heartbeat_ms", 1000));
        AtomicInteger replies = new AtomicInteger(), under_way = new AtomicInteger();
        for (int i = 0; !scenario.over(); ++i) {
            String text = "k" + i;
            boolean registered = replies.get() > 0; // Decided now: an early request can time out after the first reply.
            under_way.incrementAndGet();
            producer.request(new Message(scenario.topic(), text.getBytes(StandardCharsets.UTF_8)), new RequestCallback() {
                @Override public void onSuccess(Message reply) {
                    if (reply == null) return; // Client 5.3.3 also calls this when the broker has stored the request.
                    under_way.decrementAndGet();
                    scenario.event("delivered", replies.incrementAndGet(), text);
                }
                @Override public void onException(Throwable e) {
                    under_way.decrementAndGet();
                    if (registered) scenario.error(text + ": " + e);
                }
            }, 1000);
            Thread.sleep(o.number("pause_ms", 50));
        }
        while (under_way.get() > 0 && scenario.remaining_ms() > 0) Thread.sleep(10);
        Promptly.run(producer::shutdown);
        Promptly.run(responder::shutdown);
        Promptly.run(replier::shutdown);
    }

    private static DefaultMQProducer producer(String group, String namesrv, int heartbeat_ms) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer(group);
        producer.setNamesrvAddr(namesrv);
        producer.setHeartbeatBrokerInterval(heartbeat_ms);
        producer.start();
        return producer;
    }
}
