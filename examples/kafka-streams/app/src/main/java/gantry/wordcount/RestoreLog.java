package gantry.wordcount;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.processor.StateRestoreListener;

/** Logs how much state an instance reads from the changelog when it takes over a partition. */
final class RestoreLog implements StateRestoreListener {
  @Override
  public void onRestoreStart(TopicPartition partition, String store, long startOffset, long endOffset) {
    System.out.println("restoring " + partition + " from offset " + startOffset + " to " + endOffset);
  }

  @Override
  public void onBatchRestored(TopicPartition partition, String store, long batchEndOffset, long records) {
    // Only the total is logged.
  }

  @Override
  public void onRestoreEnd(TopicPartition partition, String store, long records) {
    System.out.println("restored " + records + " records of " + partition);
  }

  @Override
  public void onRestoreSuspended(TopicPartition partition, String store, long records) {
    System.out.println("restored " + records + " records of " + partition + " before it moved again");
  }
}
