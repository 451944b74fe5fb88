package gantry.wordcount;

import gantry.bench.ReplicaServer;
import java.io.IOException;

/** Hosts the Java replicas of the kind that their variable CLIENT names. */
public final class ClientHost {
  private ClientHost() {}

  /** Listens on the given loopback port. */
  public static void main(String[] args) throws IOException {
    ReplicaServer.listen(Integer.parseInt(args[0]), (environment, output) -> switch (environment.get("CLIENT")) {
      case "Spring" -> SpringConsumer.start(environment, output);
      case "Connect" -> ConnectWorker.start(environment, output);
      case "Streams" -> StreamsApplication.start(environment, output, false);
      case "Streams word count" -> StreamsApplication.start(environment, output, true);
      default -> PlainConsumer.start(environment, output);
    });
  }
}
