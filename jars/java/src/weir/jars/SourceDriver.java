package weir.jars;

import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;

/** Runs the source at the head of a chain. It is the target of the source's records, which it counts and passes on. */
abstract class SourceDriver implements Target {
    long read;
    /** Whether a request is waiting for the checkpoint lock. */
    volatile boolean lockWanted;
    private final Fanout output;
    private long watermark = Long.MIN_VALUE;

    SourceDriver(Operator head) {
        output = head.output;
    }

    abstract int poll(int most) throws Exception;

    void checkFailure() throws Exception {}

    /** Ends the reading, before the last watermark. */
    void drain() throws Exception {}

    /** Is called after the operators have finished. */
    void finished() throws Exception {}

    /** Is called with the last barrier, after which no record may be emitted. */
    void suspend() {}

    /** Is called before the operators are closed, without the checkpoint lock. */
    void close() throws Exception {}

    /** Keeps the session open while the source runs. Weir then kills the JVM, so that it does not read beside the next attempt. */
    void awaitEnd() throws InterruptedException {}

    @Override
    public void record(StreamRecord<Object> record) throws Exception {
        read++;
        output.collect(record);
    }

    @Override
    public void watermark(Watermark next) {
        if (next.getTimestamp() > watermark) {
            watermark = next.getTimestamp();
            output.emitWatermark(next);
        }
    }

    @Override
    public void status(WatermarkStatus status) {
        output.emitWatermarkStatus(status);
    }
}
