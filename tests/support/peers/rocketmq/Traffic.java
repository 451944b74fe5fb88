import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/**
 * A producer and a push consumer of the stock remoting client, which carry on after errors.
 * Arguments: NAMESRV TOPIC GROUP. The input and output are those of rocketmq-grpc/traffic.py.
 */
public final class Traffic {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[2]);
    consumer.setNamesrvAddr(arguments[0]);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      messages.forEach(message -> System.out.println("got " + message.getKeys()));
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();

    DefaultMQProducer producer = new DefaultMQProducer("shop");
    producer.setNamesrvAddr(arguments[0]);
    producer.start();
    for (int number = 0; System.in.available() == 0; number++) {
      String key = "remoting-" + number;
      try {
        producer.send(new Message(topic, "", key, new byte[1]));
        System.out.println("sent " + key);
      } catch (Exception error) {
        System.out.println("failed to send: " + error);
      }
      Thread.sleep(50);
    }
    System.out.println("stopped");
  }
}
