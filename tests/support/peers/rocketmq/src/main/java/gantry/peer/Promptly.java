package gantry.peer;

import java.lang.management.LockInfo;
import java.lang.management.ManagementFactory;

/**
 * Closes a client without the wait of up to 3 s for its NettyEventExecutor, which notices the end only when its poll of
 * the event queue returns. An interrupt wakes it.
 *
 * Only the executor for which the shutdown waits is interrupted. That of a running client may be sending a heartbeat. An
 * interrupt would then close the connection, and the client would repeat the sends that are in flight.
 */
final class Promptly {
    interface Work { void run() throws Exception; }

    static void run(Work shutdown) throws Exception {
        long caller = Thread.currentThread().getId();
        Thread waker = new Thread(() -> {
            try {
                while (true) {
                    Thread.sleep(50);
                    // Thread.join waits on the monitor of the thread that it joins.
                    LockInfo awaited = ManagementFactory.getThreadMXBean().getThreadInfo(caller).getLockInfo();
                    if (awaited == null) continue;
                    Thread.getAllStackTraces().keySet().stream()
                        .filter(t -> t.getName().equals("NettyEventExecutor") && System.identityHashCode(t) == awaited.getIdentityHashCode())
                        .forEach(Thread::interrupt);
                }
            } catch (InterruptedException e) {
                // the shutdown is over
            }
        }, "promptly");
        waker.start();
        try {
            shutdown.run();
        } finally {
            waker.interrupt();
            waker.join();
        }
    }
}
