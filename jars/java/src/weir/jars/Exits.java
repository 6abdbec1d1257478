package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.plugable.SerializationDelegate;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.partitioner.ConfigurableStreamPartitioner;
import org.apache.flink.streaming.runtime.partitioner.StreamPartitioner;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;

/** Sends what leaves a chain to Weir: the records of each exit as bytes, and the smallest watermark of the exits. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Exits {
    /** How many have left so far. */
    long records;
    private final Wire wire;
    private final DataOutputSerializer out = Wire.buffer();
    private final List<Clock> clocks = new ArrayList<>();
    private long sentTime = Long.MIN_VALUE;
    private boolean sentIdle;
    /** Whether Weir has sent the end of the input. Other chains still take records, but SQL operators do not. */
    private boolean ended;
    /** Whether Weir has sent the last barrier, which records must not follow. */
    private boolean sealed;

    Exits(Wire wire) {
        this.wire = wire;
    }

    /** Returns a target that takes only watermarks. */
    Target clock() {
        return new Clock();
    }

    /** consumers is the parallelism of the vertex that the link leads to. */
    Target exit(Graph.Link link, Codec codec, int consumers) {
        StreamPartitioner partitioner = link.partitioner();
        int channels = partitioner instanceof ConfigurableStreamPartitioner ? link.groups() : consumers;
        if (partitioner instanceof ConfigurableStreamPartitioner keys) { // with a channel for each key group
            keys.configure(channels);
        }
        if (partitioner != null) {
            partitioner.setup(channels);
        }
        SerializationDelegate routed = new SerializationDelegate(null);
        boolean toQuery = link.groups() == 0;
        return new Clock() {
            @Override
            public void record(StreamRecord record) throws IOException {
                if (sealed) {
                    throw Refusal.unsupported("an operator that emits records to another chain after the job's last checkpoint");
                } else if (ended && toQuery) {
                    throw Refusal.unsupported("an operator that emits records to a table after the end of its input");
                }
                routed.setInstance(record);
                int group = partitioner == null ? 0 : partitioner.selectChannel(routed);
                if (group < 0 || group >= channels) {
                    throw new IndexOutOfBoundsException("the partitioner has chosen partition " + group + " of " + channels);
                }
                int start = out.length();
                try {
                    out.writeByte(Protocol.ELEMENT_RECORD);
                    out.writeInt(link.exit() << Short.SIZE | group);
                    write(out, record, codec);
                } catch (IOException | RuntimeException | Error e) { // a function may catch it, and emit more
                    out.setPosition(start);
                    throw e;
                }
                records++;
                if (out.length() >= Wire.FRAME_BYTES) {
                    flush();
                }
            }
        };
    }

    /** Writes the time and the bytes of a record. */
    static void write(DataOutputSerializer out, StreamRecord record, Codec codec) throws IOException {
        out.writeLong(record.getTimestamp());
        out.writeInt(0);
        int start = out.length();
        out.writeBoolean(record.hasTimestamp());
        codec.write(record.getValue(), out);
        out.writeIntUnsafe(out.length() - start, start - Integer.BYTES);
    }

    /** Reads what {@link #write} has written. */
    static StreamRecord read(DataInputDeserializer in, Codec codec) throws IOException {
        long time = in.readLong();
        int end = in.readInt() + in.getPosition();
        StreamRecord record = in.readBoolean() ? new StreamRecord(codec.read(in), time) : new StreamRecord(codec.read(in));
        if (in.getPosition() != end) {
            throw new Refusal(codec.serializer.getClass().getName() + " does not read exactly the bytes that it has written");
        }
        return record;
    }

    void end() {
        ended = true;
    }

    void seal() {
        sealed = true;
    }

    void flush() throws IOException {
        if (out.length() > 0) {
            wire.send(Protocol.REPLY_OUTPUT, out);
        }
    }

    /** Is flush at the end of a request. */
    void flushWithReply() throws IOException {
        if (out.length() > 0) {
            wire.sendWithNext(Protocol.REPLY_OUTPUT, out);
        }
    }

    private void sendWatermark() throws IOException {
        boolean idle = true;
        long ofAll = Long.MAX_VALUE, ofActive = Long.MAX_VALUE;
        for (Clock clock : clocks) {
            idle &= clock.idle;
            ofAll = Math.min(ofAll, clock.time);
            ofActive = clock.idle ? ofActive : Math.min(ofActive, clock.time);
        }
        long time = Math.max(sentTime, idle ? ofAll : ofActive);
        if (time > sentTime || idle != sentIdle) {
            out.writeByte(Protocol.ELEMENT_WATERMARK);
            out.writeLong(sentTime = time);
            out.writeBoolean(sentIdle = idle);
        }
    }

    private class Clock implements Target {
        long time = Long.MIN_VALUE;
        boolean idle;

        Clock() {
            clocks.add(this);
        }

        @Override
        public void record(StreamRecord record) throws IOException {}

        @Override
        public void watermark(Watermark watermark) throws IOException {
            time = watermark.getTimestamp();
            sendWatermark();
        }

        @Override
        public void status(WatermarkStatus status) throws IOException {
            idle = status.isIdle();
            sendWatermark();
        }
    }
}
