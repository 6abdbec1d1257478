package weir.jars;

import java.util.concurrent.CompletableFuture;
import org.apache.flink.streaming.api.operators.SourceOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.io.DataInputStatus;
import org.apache.flink.streaming.runtime.streamrecord.LatencyMarker;
import org.apache.flink.streaming.runtime.streamrecord.RecordAttributes;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;

/** Polls a SourceOperator. */
final class Reader extends SourceDriver implements Release.SourceOutput {
    /** How long a poll of slow operators may keep a barrier waiting, in nanoseconds. The clock is read after so many records. */
    private static final long POLL_NANOS = 50_000_000, CLOCK_RECORDS = 8;

    private final SourceOperator<Object, ?> source;
    private final Wire wire;
    private CompletableFuture<?> awaited;
    private boolean ended;

    @SuppressWarnings("unchecked")
    Reader(Operator head, Wire wire) {
        super(head);
        source = (SourceOperator<Object, ?>) head.operator;
        this.wire = wire;
    }

    @Override
    int poll(int most) throws Exception {
        long begun = System.nanoTime();
        DataInputStatus status;
        int turns = 0;
        do {
            status = source.emitNext(this);
        } while (status == DataInputStatus.MORE_AVAILABLE && ++turns < most
            && (turns % CLOCK_RECORDS != 0 || System.nanoTime() - begun < POLL_NANOS));
        if (status != DataInputStatus.NOTHING_AVAILABLE) {
            ended = status != DataInputStatus.MORE_AVAILABLE;
            return ended ? Protocol.POLL_ENDED : Protocol.POLL_MORE;
        }
        CompletableFuture<?> available = source.getAvailableFuture();
        if (available.isDone()) {
            return Protocol.POLL_MORE;
        } else if (available != awaited) { // a silent source would collect a callback for each poll
            awaited = available;
            available.whenComplete((result, failure) -> wire.wake());
        }
        return Protocol.POLL_IDLE;
    }

    /** One more poll takes the reader out of its group for watermark alignment. */
    @Override
    void finished() throws Exception {
        if (ended) {
            source.emitNext(this);
        }
    }

    @Override
    public void emitRecord(StreamRecord<Object> record) throws Exception {
        record(record);
    }

    @Override
    public void emitWatermark(Watermark next) {
        watermark(next);
    }

    @Override
    public void emitWatermarkStatus(WatermarkStatus status) {
        status(status);
    }

    @Override
    public void emitLatencyMarker(LatencyMarker marker) {}

    @Override
    public void emitRecordAttributes(RecordAttributes attributes) {}
}
