package gantry.wordcount;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** Appends a record's value and the time to the file HANDLED, and then waits for RECORD_COST_MS. */
final class Handler implements AutoCloseable {
  private final PrintStream handled;
  private final long costNs;

  Handler(Map<String, String> environment) throws FileNotFoundException {
    handled = new PrintStream(new FileOutputStream(environment.get("HANDLED"), true));
    costNs = Long.parseLong(environment.get("RECORD_COST_MS")) * 1_000_000;
  }

  void handle(Object value) {
    handled.writeBytes((value + " " + System.currentTimeMillis() + "\n").getBytes());
    for (long end = System.nanoTime() + costNs; System.nanoTime() < end; ) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  @Override
  public void close() {
    handled.close();
  }
}
