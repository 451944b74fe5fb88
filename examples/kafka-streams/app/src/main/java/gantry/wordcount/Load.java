package gantry.wordcount;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;

/** The load generator: sends the keys word-0 to word-399 in rotation, at a rate that changes in phases. */
final class Load {
  private static final int WORDS = 400;
  private static final int BATCHES_PER_SECOND = 5;
  private static final Pattern PHASE = Pattern.compile("(\\d{1,6})x(\\d{1,6})s");

  /** A period of constant load. */
  record Phase(int recordsPerSecond, int seconds) {}

  private Load() {}

  /** Parses a profile such as "20x10s,600x25s": 20 records a second for 10 seconds, then 600 for 25. */
  static List<Phase> parse(String profile) {
    List<Phase> phases = new ArrayList<>();
    for (String text : profile.split(",", -1)) {
      Matcher match = PHASE.matcher(text.strip());
      if (!match.matches()) {
        throw new IllegalArgumentException("'" + text + "' is not a load phase: write RATExSECONDSs, as in 600x25s");
      }
      phases.add(new Phase(Integer.parseInt(match.group(1)), Integer.parseInt(match.group(2))));
    }
    return phases;
  }

  /** Returns once the broker has acknowledged every record. */
  static void send(Settings settings, List<Phase> phases) throws InterruptedException, ExecutionException {
    Properties properties = settings.client();
    long sent = 0;
    try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      for (Phase phase : phases) {
        long startNs = System.nanoTime();
        long sentBefore = sent;
        for (long batch = 1; batch <= phase.seconds() * BATCHES_PER_SECOND; batch++) {
          long due = sentBefore + batch * phase.recordsPerSecond() / BATCHES_PER_SECOND;
          sendBatch(producer, settings.inputTopic(), sent, due);
          sent = due;
          long nextNs = startNs + TimeUnit.SECONDS.toNanos(batch) / BATCHES_PER_SECOND;
          TimeUnit.NANOSECONDS.sleep(nextNs - System.nanoTime());
        }
      }
    }
    System.out.println("sent " + sent + " records");
  }

  private static void sendBatch(Producer<String, String> producer, String topic, long first, long end)
      throws InterruptedException, ExecutionException {
    List<Future<RecordMetadata>> results = new ArrayList<>();
    // Fails once if the broker is unavailable. Otherwise every send() would wait for its own timeout.
    producer.partitionsFor(topic);
    for (long number = first; number < end; number++) {
      results.add(producer.send(new ProducerRecord<>(topic, "word-" + number % WORDS, Long.toString(number))));
    }
    for (Future<RecordMetadata> result : results) {
      result.get();
    }
  }
}
