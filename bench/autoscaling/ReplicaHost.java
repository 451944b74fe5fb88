package gantry.wordcount;

import gantry.bench.ReplicaServer;
import java.io.IOException;
import java.io.PrintStream;
import org.apache.kafka.streams.KafkaStreams;

/** Hosts instances of the word-count example. */
public final class ReplicaHost {
  private ReplicaHost() {}

  /** Listens on the given loopback port. */
  public static void main(String[] args) throws IOException {
    ReplicaServer.listen(Integer.parseInt(args[0]),
        (environment, output) -> startStreams(new Settings(environment), output));
  }

  /** Returns what stops the instance. */
  private static Runnable startStreams(Settings settings, PrintStream output) {
    KafkaStreams streams = new KafkaStreams(WordCount.topology(settings), settings.streams());
    streams.setStateListener((state, previous) -> output.println("state " + state));
    streams.start();
    return () -> WordCount.close(streams, settings.leaveGroupOnClose());
  }
}
