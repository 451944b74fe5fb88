import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Makes the admin calls behind rocketmq-dashboard's pages, over the VIP channel as the dashboard does by default. The
 * dashboard itself is in no package registry.
 *
 * <p>Arguments: NAMESRV NAME. It creates a topic and a group of that name.
 */
public final class Dashboard {
  private static final long TIMEOUT_MS = 30_000;

  private Dashboard() {}

  public static void main(String[] arguments) {
    try {
      System.setProperty("com.rocketmq.sendMessageWithVIPChannel", "true");
      run(arguments[0], arguments[1]);
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private static void run(String nameServer, String name) throws Exception {
    DefaultMQAdminExt admin = new DefaultMQAdminExt(TIMEOUT_MS);
    admin.setNamesrvAddr(nameServer);
    admin.start();
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(name);
    boolean hasStatus = true;
    boolean hasGroup = true;
    for (BrokerData broker : admin.examineBrokerClusterInfo().getBrokerAddrTable().values()) {
      String address = broker.selectBrokerAddr();
      hasStatus &= admin.fetchBrokerRuntimeStats(address).getTable().containsKey("brokerVersionDesc");
      admin.createAndUpdateTopicConfig(address, new TopicConfig(name, 1, 1, 6));
      admin.createAndUpdateSubscriptionGroupConfig(address, group);
      hasGroup &= admin.getAllSubscriptionGroup(address, TIMEOUT_MS).getSubscriptionGroupTable().containsKey(name);
    }
    System.out.println("cluster " + hasStatus);
    System.out.println("group " + hasGroup);

    DefaultMQProducer producer = new DefaultMQProducer(name);
    producer.setNamesrvAddr(nameServer);
    producer.setSendMsgTimeout((int) TIMEOUT_MS);
    producer.start();
    producer.send(new Message(name, "x".getBytes(StandardCharsets.UTF_8)));
    System.out.println("topic " + admin.fetchAllTopicList().getTopicList().contains(name));
    while (admin.examineTopicStats(name).getOffsetTable().values().stream().noneMatch(it -> it.getMaxOffset() > 0)) {
      Thread.sleep(100);
    }
    admin.resetOffsetByTimestampOld(name, name, 0, true);
    System.out.println("lag " + admin.examineConsumeStats(name, name).computeTotalDiff());
  }
}
