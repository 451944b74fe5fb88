package gantry.wordcount;

import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;

/** Delays each record like a call to another service, so four instances are faster than one even on a single core. */
final class SimulatedWork extends ContextualFixedKeyProcessor<String, String, String> {
  private final long costMs;
  private boolean started;

  SimulatedWork(long costMs) {
    this.costMs = costMs;
  }

  @Override
  public void process(FixedKeyRecord<String, String> record) {
    if (!started) {
      started = true;
      System.out.println("processing partition " + context().taskId().partition());
    }
    try {
      Thread.sleep(costMs);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
    context().forward(record);
  }
}
