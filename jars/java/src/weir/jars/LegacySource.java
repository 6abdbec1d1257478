package weir.jars;

import org.apache.flink.streaming.api.operators.StreamSource;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.ExceptionUtils;

/**
 * Runs a SourceFunction on a thread of its own. It emits under the checkpoint lock, which each request holds too. Its output waits in
 * the chain's Exits for the next request, and the thread waits when they are full.
 */
final class LegacySource extends SourceDriver {
    /** How long close() waits for a function that ignores both cancel() and an interrupt, in milliseconds. */
    private static final long CANCEL_MILLIS = 5000;

    private final StreamSource<Object, ?> source;
    private final Object lock;
    private final Wire wire;
    /** A function without a position can give up the lock after any record. Otherwise one that sleeps with it starves all requests. */
    private final boolean yields;
    private final Thread thread = new Thread(this::run, "Legacy Source Thread - " + Thread.currentThread().getName());

    // The lock guards these.
    private boolean ended;
    private boolean suspended;
    private Throwable failure;

    @SuppressWarnings("unchecked")
    LegacySource(Operator head, Wire wire, Object lock) {
        super(head);
        source = (StreamSource<Object, ?>) head.operator;
        this.wire = wire;
        this.lock = lock;
        yields = !JobSettings.isCheckpointed(source.getUserFunction());
    }

    private void run() {
        Fanout output = new Fanout();
        output.add(null, this, null);
        Throwable thrown = null;
        try {
            source.run(lock, output, null);
        } catch (Throwable e) {
            thrown = e;
        }
        synchronized (lock) {
            failure = failure == null ? thrown : failure;
            ended = true;
            lock.notifyAll();
        }
        wire.wake();
    }

    @Override
    int poll(int most) throws Exception {
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
        checkFailure();
        return ended ? Protocol.POLL_ENDED : Protocol.POLL_IDLE;
    }

    /** A record that has failed in the chain fails the job before the next snapshot, whatever the function does with the exception. */
    @Override
    void checkFailure() throws Exception {
        if (failure != null) {
            ExceptionUtils.rethrowException(failure);
        }
    }

    @Override
    public void record(StreamRecord<Object> record) throws Exception {
        while (suspended) {
            lock.wait();
        }
        wire.wakeSoon();
        try {
            super.record(record);
        } catch (Exception | Error e) {
            failure = failure == null ? e : failure;
            throw e;
        }
        while (yields && lockWanted) {
            lock.wait();
        }
    }

    @Override
    public void watermark(Watermark next) {
        if (!suspended) {
            super.watermark(next);
            wire.wakeSoon();
        }
    }

    @Override
    public void status(WatermarkStatus status) {
        super.status(status);
        wire.wakeSoon();
    }

    @Override
    void drain() throws Exception {
        if (thread.isAlive() && !ended) {
            source.stop();
            while (!ended) {
                lock.wait();
            }
        }
    }

    @Override
    void suspend() {
        suspended = true;
    }

    @Override
    void awaitEnd() throws InterruptedException {
        thread.join();
    }

    @Override
    void close() throws InterruptedException {
        if (thread.isAlive()) {
            try {
                source.cancel();
            } finally {
                thread.interrupt();
                thread.join(CANCEL_MILLIS);
            }
        }
    }
}
