package gantry.bench;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Hosts stock RocketMQ push consumers with their default 20 threads.
 *
 * <p>A message's body is its number and the milliseconds of its own work. When its handling begins, its number and the
 * Unix time in milliseconds are appended to the file HANDLED. With DATABASE, the handler also calls reserve() there.
 */
public final class RocketmqHost {
  private static final AtomicInteger NEXT_PROCESS_ID = new AtomicInteger();

  private final Queue<Connection> idleConnections = new ConcurrentLinkedQueue<>();
  private final String database;
  private final PrintStream handled;
  private volatile boolean stopped;

  private RocketmqHost(Map<String, String> environment) throws IOException {
    database = environment.get("DATABASE");
    handled = new PrintStream(new FileOutputStream(environment.get("HANDLED"), true));
  }

  /** Listens on the given loopback port. */
  public static void main(String[] args) throws IOException {
    ReplicaServer.listen(Integer.parseInt(args[0]), RocketmqHost::start);
  }

  private static Runnable start(Map<String, String> environment, PrintStream output) throws Exception {
    RocketmqHost replica = new RocketmqHost(environment);
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(environment.get("GROUP"));
    consumer.setNamesrvAddr(environment.get("NAMESRV"));
    // The default name starts with the process ID, by which `gantry init` would take all groups for one workload.
    consumer.setInstanceName(NEXT_PROCESS_ID.incrementAndGet() + "#" + System.nanoTime());
    consumer.subscribe(environment.get("TOPIC"), "*");
    if (environment.containsKey("ORDERLY")) {
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> replica.handle(messages.get(0))
          ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) ->
          replica.handle(messages.get(0))
              ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    }
    consumer.start();
    output.println("state RUNNING");
    return () -> {
      consumer.shutdown();
      replica.stopped = true;
      replica.closeConnections();
    };
  }

  private boolean handle(MessageExt message) {
    // A real process would have ended, and the threads of this one must not go on with what it had fetched.
    if (stopped) {
      return false;
    }
    String[] words = new String(message.getBody(), StandardCharsets.UTF_8).split(" ");
    handled.print(words[0] + " " + System.currentTimeMillis() + "\n");
    try {
      Thread.sleep(Long.parseLong(words[1]));
      if (database != null && !stopped) {
        reserve(Integer.parseInt(words[0]));
      }
      return true;
    } catch (InterruptedException | SQLException e) {
      e.printStackTrace();
      return false;
    }
  }

  private void reserve(int number) throws SQLException {
    Connection idle = idleConnections.poll();
    Connection connection = idle != null ? idle : DriverManager.getConnection(database);
    try (PreparedStatement statement = connection.prepareStatement("SELECT reserve(?)")) {
      statement.setInt(1, number);
      statement.execute();
    } finally {
      idleConnections.add(connection);
      if (stopped) {
        closeConnections();
      }
    }
  }

  private void closeConnections() {
    for (Connection one = idleConnections.poll(); one != null; one = idleConnections.poll()) {
      try {
        one.close();
      } catch (SQLException e) {
        e.printStackTrace();
      }
    }
  }
}
