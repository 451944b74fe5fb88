import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.remoting.netty.NettyRequestProcessor;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.apache.rocketmq.tools.command.CommandUtil;

/**
 * Makes the client calls of a distributed RocketMQ Connect worker in its file quick start, with a 4.9 client as Connect
 * does. Connect itself is in no package registry.
 *
 * <p>Arguments: NAMESRV TOPIC LINES runs a worker with the source and the sink. NAMESRV TOPIC sink runs only the sink,
 * until it is stopped.
 */
public final class ConnectWorker {
  private static final int NOTIFY_CONSUMER_IDS_CHANGED = 40;

  private final String nameServer;
  private final String topic;
  private final DefaultMQAdminExt admin = new DefaultMQAdminExt(30_000);
  private final Semaphore changes = new Semaphore(0);

  private ConnectWorker(String nameServer, String topic) {
    this.nameServer = nameServer;
    this.topic = topic;
  }

  public static void main(String[] arguments) {
    try {
      ConnectWorker worker = new ConnectWorker(arguments[0], arguments[1]);
      if (arguments[2].equals("sink")) {
        worker.sink(Integer.MAX_VALUE);
      } else {
        worker.run(Integer.parseInt(arguments[2]));
      }
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private void run(int lines) throws Exception {
    admin.setNamesrvAddr(nameServer);
    admin.start();
    for (String name : List.of(topic + "-cluster", topic + "-config", topic)) {
      create(name, name.equals(topic) ? 8 : 1);
    }
    MQClientInstance first = join();
    awaitWorkers(first, 1);
    changes.drainPermits();
    join();
    System.out.println("notified " + changes.tryAcquire(100, TimeUnit.SECONDS));
    awaitWorkers(first, 2);

    DefaultMQProducer producer = new DefaultMQProducer(topic + "-source");
    producer.setNamesrvAddr(nameServer);
    producer.setSendMsgTimeout(30_000);
    producer.start();
    producer.send(new Message(topic + "-config", "connector".getBytes(StandardCharsets.UTF_8)));
    readConfig();
    for (int line = 0; line < lines; line++) {
      producer.send(new Message(topic, ("line " + line).getBytes(StandardCharsets.UTF_8)));
    }
    sink(lines);
  }

  /** Creates a topic, and a group of the same name. */
  private void create(String name, int queues) throws Exception {
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(name);
    for (String cluster : admin.examineBrokerClusterInfo().getClusterAddrTable().keySet()) {
      for (String address : CommandUtil.fetchMasterAddrByClusterName(admin, cluster)) {
        admin.getAllSubscriptionGroup(address, 30_000);
        admin.createAndUpdateSubscriptionGroupConfig(address, group);
        admin.createAndUpdateTopicConfig(address, new TopicConfig(name, queues, queues, 6));
      }
    }
  }

  /** Workers find each other as members of a group that subscribes to nothing. */
  @SuppressWarnings("deprecation")
  private MQClientInstance join() throws Exception {
    DefaultMQPullConsumer member = new DefaultMQPullConsumer(topic + "-cluster");
    member.setNamesrvAddr(nameServer);
    member.setInstanceName(UUID.randomUUID().toString());
    member.setHeartbeatBrokerInterval(1000);
    member.start();
    MQClientInstance client = member.getDefaultMQPullConsumerImpl().getRebalanceImpl().getmQClientFactory();
    NettyRequestProcessor listener =
        new NettyRequestProcessor() {
          @Override
          public RemotingCommand processRequest(io.netty.channel.ChannelHandlerContext context, RemotingCommand it) {
            changes.release();
            return null;
          }

          @Override
          public boolean rejectRequest() {
            return false;
          }
        };
    client.getMQClientAPIImpl().getRemotingClient().registerProcessor(NOTIFY_CONSUMER_IDS_CHANGED, listener, null);
    client.updateTopicRouteInfoFromNameServer(topic + "-cluster");
    return client;
  }

  private void awaitWorkers(MQClientInstance client, int count) throws Exception {
    for (int attempt = 0; attempt < 300; attempt++) {
      List<String> workers = client.findConsumerIdList(topic + "-cluster", topic + "-cluster");
      if (workers != null && workers.size() == count) {
        System.out.println("workers " + count);
        return;
      }
      Thread.sleep(200);
    }
    throw new IllegalStateException("the group never had " + count + " workers");
  }

  private DefaultLitePullConsumer consumer(String group) {
    DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group);
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(UUID.randomUUID().toString());
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setHeartbeatBrokerInterval(1000);
    consumer.setAutoCommit(false);
    return consumer;
  }

  /** Workers share their connectors through a topic that each of them reads from its start. */
  private void readConfig() throws Exception {
    DefaultLitePullConsumer log = consumer(topic + "-config");
    log.start();
    List<MessageQueue> queues = new ArrayList<>(admin.examineTopicStats(topic + "-config").getOffsetTable().keySet());
    log.assign(queues);
    List<MessageExt> read = log.poll(100_000);
    log.commitSync();
    System.out.println("connectors " + read.size());
  }

  private void sink(int lines) throws Exception {
    DefaultLitePullConsumer sink = consumer(topic);
    sink.subscribe(topic, "*");
    sink.start();
    for (int written = 0; written < lines; ) {
      for (MessageExt message : sink.poll(1000)) {
        System.out.println(new String(message.getBody(), StandardCharsets.UTF_8));
        MessageQueue queue = new MessageQueue(topic, message.getBrokerName(), message.getQueueId());
        sink.getOffsetStore().updateOffset(queue, message.getQueueOffset() + 1, true);
        written++;
      }
    }
    sink.shutdown();
  }
}
