package gantry.wordcount;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * One thread of a replica, with a stock consumer that takes a fixed time for each record.
 *
 * <p>A replica has THREADS of them. They read TOPICS, sleep for RECORD_COST_MS, and append each record's value and the
 * time when its handling began to the file HANDLED. CONSUMER_GROUP_ID sets group.id, and so on. Without automatic
 * commits, they commit after each poll, as Spring does. With CHEAP_TOPIC, one more consumer of the same group reads
 * that topic at no cost, as a second listener would.
 */
final class PlainConsumer extends Thread {
  private static final String SETTING_PREFIX = "CONSUMER_";

  private final Map<String, String> environment;
  private volatile boolean stopping;

  private PlainConsumer(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Starts a replica, and returns what stops it after the current poll's records. */
  static Runnable start(Map<String, String> environment, PrintStream output) {
    List<PlainConsumer> threads = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(environment.get("THREADS")); i++) {
      threads.add(new PlainConsumer(environment));
    }
    if (environment.containsKey("CHEAP_TOPIC")) {
      Map<String, String> cheap = new HashMap<>(environment);
      cheap.putAll(Map.of("TOPICS", environment.get("CHEAP_TOPIC"), "RECORD_COST_MS", "0", "HANDLED", "/dev/null"));
      threads.add(new PlainConsumer(cheap));
    }
    threads.forEach(Thread::start);
    output.println("state RUNNING");
    return () -> {
      threads.forEach(thread -> thread.stopping = true);
      try {
        for (Thread thread : threads) {
          thread.join();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    };
  }

  private Properties settings() {
    Properties settings = new Properties();
    environment.forEach((name, value) -> {
      if (name.startsWith(SETTING_PREFIX)) {
        settings.put(name.substring(SETTING_PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '.'), value);
      }
    });
    return settings;
  }

  @Override
  public void run() {
    long costMs = Long.parseLong(environment.get("RECORD_COST_MS"));
    boolean commitsEachPoll = "false".equals(environment.get("CONSUMER_ENABLE_AUTO_COMMIT"));
    StringDeserializer text = new StringDeserializer();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings(), text, text);
        FileOutputStream handled = new FileOutputStream(environment.get("HANDLED"), true)) {
      consumer.subscribe(List.of(environment.get("TOPICS").split(",")));
      while (!stopping) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
        for (ConsumerRecord<String, String> record : records) {
          handled.write((record.value() + " " + System.currentTimeMillis() + "\n").getBytes());
          Thread.sleep(costMs);
        }
        if (commitsEachPoll && !records.isEmpty()) {
          commit(consumer);
        }
      }
    } catch (IOException | InterruptedException e) {
      e.printStackTrace();
    }
  }

  private static void commit(KafkaConsumer<String, String> consumer) {
    try {
      consumer.commitSync();
    } catch (RebalanceInProgressException | CommitFailedException e) {
      System.err.println("a commit failed, so its records may be delivered again: " + e.getMessage());
    }
  }
}
