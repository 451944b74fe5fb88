package gantry.wordcount;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.streams.KafkaStreams;

/**
 * Runs replicas in one JVM, so that a small machine can hold a hundred of them.
 *
 * <p>Each connection is one replica. It sends NAME=VALUE lines and an empty line; one more line stops the replica. A
 * replica with TOPICS is a {@link PlainConsumer}, and any other is an instance of the word-count example.
 */
public final class ReplicaHost {
  /** Stands in for the start of a JVM. */
  private static final long START_UP_MS = 5_000;

  private ReplicaHost() {}

  /** Listens on the given loopback port. */
  public static void main(String[] args) throws IOException {
    try (ServerSocket server = new ServerSocket(Integer.parseInt(args[0]), 100, InetAddress.getLoopbackAddress())) {
      System.out.println("listening");
      while (true) {
        Socket socket = server.accept();
        new Thread(() -> serve(socket)).start();
      }
    }
  }

  private static void serve(Socket socket) {
    try (socket) {
      BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream()));
      PrintStream output = new PrintStream(socket.getOutputStream(), true);
      Map<String, String> environment = new HashMap<>();
      for (String line = input.readLine(); line != null && !line.isEmpty(); line = input.readLine()) {
        String[] parts = line.split("=", 2);
        environment.put(parts[0], parts[parts.length - 1]);
      }
      Thread.sleep(START_UP_MS);
      Runnable stop = environment.containsKey("TOPICS")
          ? PlainConsumer.start(environment, output) : startStreams(new Settings(environment), output);
      try {
        input.readLine();
      } finally {
        stop.run();
      }
    } catch (IOException | InterruptedException e) {
      e.printStackTrace();
    }
  }

  /** Returns what stops the instance. */
  private static Runnable startStreams(Settings settings, PrintStream output) {
    KafkaStreams streams = new KafkaStreams(WordCount.topology(settings), settings.streams());
    streams.setStateListener((state, previous) -> output.println("state " + state));
    streams.start();
    return () -> WordCount.close(streams, settings.leaveGroupOnClose());
  }
}
