import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.autoconfigure.RocketMQAutoConfiguration;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQPushConsumerLifecycleListener;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** A Spring Boot service with two listeners, and so two groups. It prints "handled GROUP BODY" for each message. */
public final class Shop {
  private Shop() {}

  /** Takes Spring's arguments, such as --rocketmq.name-server=HOST:PORT. */
  public static void main(String[] args) throws InterruptedException {
    new SpringApplicationBuilder(RocketMQAutoConfiguration.class, Payments.class, Refunds.class)
        .web(WebApplicationType.NONE)
        .run(args);
    Thread.currentThread().join();
  }

  abstract static class Listener implements RocketMQListener<String>, RocketMQPushConsumerLifecycleListener {
    private String group;

    @Override
    public void prepareStart(DefaultMQPushConsumer consumer) {
      group = consumer.getConsumerGroup();
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    }

    void handle(String body) {
      System.out.println("handled " + group + " " + body);
    }
  }

  /** Takes one tag of its topic. */
  @RocketMQMessageListener(topic = "payments", selectorExpression = "card", consumerGroup = "shop-pay")
  public static class Payments extends Listener implements RocketMQListener<String> {
    @Override
    public void onMessage(String body) {
      handle(body);
    }
  }

  /** Takes all messages of its topic. */
  @RocketMQMessageListener(topic = "refunds", consumerGroup = "shop-refund")
  public static class Refunds extends Listener implements RocketMQListener<String> {
    @Override
    public void onMessage(String body) {
      handle(body);
    }
  }
}
