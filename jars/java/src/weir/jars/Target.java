package weir.jars;

import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.function.ThrowingConsumer;

/** Where a stream goes: an input of an operator, or an exit of the chain. */
interface Target {
    void record(StreamRecord<Object> record) throws Exception;

    /** Returns the shortest way to what record does. */
    default ThrowingConsumer<StreamRecord<Object>, Exception> processor() {
        return this::record;
    }

    void watermark(Watermark watermark) throws Exception;

    void status(WatermarkStatus status) throws Exception;
}
