package gantry.wordcount;

import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;

/** Runs one command of the `word-count` script, which documents them. */
public final class Main {
  private Main() {}

  /** Exits with 2 for bad input and with 1 if Kafka fails. */
  public static void main(String[] args) throws InterruptedException {
    try {
      Settings settings = new Settings(System.getenv());
      switch (args.length == 0 ? "" : args[0]) {
        case "app" -> WordCount.run(settings);
        case "create-topics" -> Topics.create(settings);
        case "counts" -> Topics.printCounts(settings);
        case "load" -> Load.send(settings, Load.parse(args.length == 2 ? args[1] : ""));
        default -> throw new IllegalArgumentException("expected app, create-topics, counts or load");
      }
    } catch (IllegalArgumentException e) {
      System.err.println("word-count: " + e.getMessage());
      System.exit(2);
    } catch (KafkaException | ExecutionException e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        System.err.println("word-count: " + cause.getMessage());
      }
      System.exit(1);
    }
  }
}
