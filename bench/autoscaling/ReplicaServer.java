package gantry.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs replicas in one JVM, so that a small machine can hold a hundred of them.
 *
 * <p>Each connection is one replica. It sends NAME=VALUE lines and an empty line; one more line stops the replica.
 */
public final class ReplicaServer {
  /** Stands in for the start of a JVM. */
  private static final long START_UP_MS = 5_000;

  /** Starts one replica, and returns what stops it. */
  public interface Starter {
    Runnable start(Map<String, String> environment, PrintStream output) throws Exception;
  }

  private ReplicaServer() {}

  /** Listens on the given loopback port. */
  public static void listen(int port, Starter starter) throws IOException {
    try (ServerSocket server = new ServerSocket(port, 100, InetAddress.getLoopbackAddress())) {
      System.out.println("listening");
      while (true) {
        Socket socket = server.accept();
        new Thread(() -> serve(socket, starter)).start();
      }
    }
  }

  private static void serve(Socket socket, Starter starter) {
    try (socket) {
      BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream()));
      PrintStream output = new PrintStream(socket.getOutputStream(), true);
      Map<String, String> environment = new HashMap<>();
      for (String line = input.readLine(); line != null && !line.isEmpty(); line = input.readLine()) {
        String[] parts = line.split("=", 2);
        environment.put(parts[0], parts[parts.length - 1]);
      }
      Thread.sleep(START_UP_MS);
      Runnable stop = starter.start(environment, output);
      try {
        input.readLine();
      } finally {
        stop.run();
      }
    } catch (Exception e) {
      e.printStackTrace();
    }
  }
}
