// Code generated from protocol.go by "make jars-runner". DO NOT EDIT.
package weir.jars;

import java.io.IOException;
import java.util.List;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** The constants and messages that protocol.go declares and explains. */
final class Protocol {
    private Protocol() {}

    static final int CALL_AWAIT = 1;
    static final int CALL_CANCEL = 3;
    static final int CALL_COORDINATOR = 6;
    static final int CALL_SQL = 5;
    static final int CALL_SAVEPOINT = 4;
    static final int CALL_STATE = 2;
    static final int CALL_SUBMIT = 0;
    static final int COORDINATE_ENDED = 2;
    static final int COORDINATE_EVENT = 0;
    static final int COORDINATE_SNAPSHOT = 1;
    static final int ELEMENT_INPUT_WATERMARK = 2;
    static final int ELEMENT_RECORD = 0;
    static final int ELEMENT_WATERMARK = 1;
    static final int ENDING_CONCLUDED = 2;
    static final int ENDING_DRAINED = 3;
    static final int ENDING_ENDED = 1;
    static final int ENDING_NONE = 0;
    static final int EVENT_ACCUMULATORS = 2;
    static final int EVENT_COLLECT = 3;
    static final int EVENT_HELLO = 0;
    static final int EVENT_OPERATOR = 1;
    static final int EVENT_REQUEST = 4;
    static final int EVENT_RESPONSE = 5;
    static final int EXPORT_ENTRY = 1;
    static final int EXPORT_METADATA = 2;
    static final int EXPORT_TABLE = 0;
    static final int HEADER_BYTES = 5;
    static final int METRIC_COUNTER = 0;
    static final int METRIC_GAUGE = 1;
    static final int METRIC_LATE = 2;
    static final int METRIC_METER = 3;
    static final int OP_ABORTED = 17;
    static final int OP_ANSWER = 2;
    static final int OP_CLOSE = 12;
    static final int OP_COMPLETED = 11;
    static final int OP_COORDINATE = 4;
    static final int OP_END_INPUT = 16;
    static final int OP_EVENT = 7;
    static final int OP_EXPORT = 14;
    static final int OP_FINISH = 9;
    static final int OP_FULL = 15;
    static final int OP_INPUT = 6;
    static final int OP_LISTEN = 18;
    static final int OP_LOOKUP = 13;
    static final int OP_MAIN = 1;
    static final int OP_OPEN = 5;
    static final int OP_POLL = 8;
    static final int OP_RESPOND = 19;
    static final int OP_SNAPSHOT = 10;
    static final int OP_START = 3;
    static final int POLL_ENDED = 2;
    static final int POLL_IDLE = 1;
    static final int POLL_MORE = 0;
    static final int REPLY_BLOCKED = 9;
    static final int REPLY_CHANGES = 4;
    static final int REPLY_DONE = 1;
    static final int REPLY_EVENT = 7;
    static final int REPLY_FAILED = 2;
    static final int REPLY_GET = 5;
    static final int REPLY_METRICS = 8;
    static final int REPLY_OUTPUT = 3;
    static final int REPLY_PAUSED = 10;
    static final int REPLY_SCAN = 6;
    static final int REPLY_WAKE = 11;
    static final int SOCKET_BYTES = 524288;

    record CheckpointEnd(long checkpoint, boolean completed) {
        static CheckpointEnd read(DataInputDeserializer in) throws IOException {
            return new CheckpointEnd(
                in.readLong(),
                in.readBoolean());
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeLong(checkpoint);
            out.writeBoolean(completed);
        }
    }

    record Envelope(int vertex, int subtask, byte[] event) {
        static Envelope read(DataInputDeserializer in) throws IOException {
            return new Envelope(
                in.readInt(),
                in.readInt(),
                Wire.readBytes(in));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeInt(vertex);
            out.writeInt(subtask);
            Wire.writeBytes(out, event);
        }
    }

    record ExportedJob(long checkpoint, List<ExportedOperator> operators) {
        static ExportedJob read(DataInputDeserializer in) throws IOException {
            return new ExportedJob(
                in.readLong(),
                Wire.readList(in, () -> ExportedOperator.read(in)));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeLong(checkpoint);
            Wire.writeList(out, operators, e -> e.write(out));
        }
    }

    record ExportedOperator(String onWeir, String onFlink, int parallelism, int groups, boolean finished, List<byte[]> coordinator) {
        static ExportedOperator read(DataInputDeserializer in) throws IOException {
            return new ExportedOperator(
                Wire.readText(in),
                Wire.readText(in),
                in.readInt(),
                in.readInt(),
                in.readBoolean(),
                Wire.readList(in, () -> Wire.readBytes(in)));
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, onWeir);
            Wire.writeText(out, onFlink);
            out.writeInt(parallelism);
            out.writeInt(groups);
            out.writeBoolean(finished);
            Wire.writeList(out, coordinator, e -> Wire.writeBytes(out, e));
        }
    }

    record ExportedTable(String operator, int subtask, int parallelism, int groups) {
        static ExportedTable read(DataInputDeserializer in) throws IOException {
            return new ExportedTable(
                Wire.readText(in),
                in.readInt(),
                in.readInt(),
                in.readInt());
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, operator);
            out.writeInt(subtask);
            out.writeInt(parallelism);
            out.writeInt(groups);
        }
    }

    record Failure(boolean permanent, boolean outage, String message) {
        static Failure read(DataInputDeserializer in) throws IOException {
            return new Failure(
                in.readBoolean(),
                in.readBoolean(),
                Wire.readText(in));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeBoolean(permanent);
            out.writeBoolean(outage);
            Wire.writeText(out, message);
        }
    }

    record FilePart(String name, byte[] bytes, boolean last) {
        static FilePart read(DataInputDeserializer in) throws IOException {
            return new FilePart(
                Wire.readText(in),
                Wire.readBytes(in),
                in.readBoolean());
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, name);
            Wire.writeBytes(out, bytes);
            out.writeBoolean(last);
        }
    }

    record LookupRequest(int query, int number, Place place) {
        static LookupRequest read(DataInputDeserializer in) throws IOException {
            return new LookupRequest(
                in.readInt(),
                in.readInt(),
                Place.read(in));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeInt(query);
            out.writeInt(number);
            place.write(out);
        }
    }

    record MainRequest(String mainClass, String dir, boolean detached, boolean check, List<String> arguments, List<Setting> settings) {
        static MainRequest read(DataInputDeserializer in) throws IOException {
            return new MainRequest(
                Wire.readText(in),
                Wire.readText(in),
                in.readBoolean(),
                in.readBoolean(),
                Wire.readList(in, () -> Wire.readText(in)),
                Wire.readList(in, () -> Setting.read(in)));
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, mainClass);
            Wire.writeText(out, dir);
            out.writeBoolean(detached);
            out.writeBoolean(check);
            Wire.writeList(out, arguments, e -> Wire.writeText(out, e));
            Wire.writeList(out, settings, e -> e.write(out));
        }
    }

    record MetricReport(int kind, String name, long value) {
        static MetricReport read(DataInputDeserializer in) throws IOException {
            return new MetricReport(
                in.readInt(),
                Wire.readText(in),
                in.readLong());
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeInt(kind);
            Wire.writeText(out, name);
            out.writeLong(value);
        }
    }

    record OpenReply(boolean wantsFull, boolean separateInputs) {
        static OpenReply read(DataInputDeserializer in) throws IOException {
            return new OpenReply(
                in.readBoolean(),
                in.readBoolean());
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeBoolean(wantsFull);
            out.writeBoolean(separateInputs);
        }
    }

    record OpenRequest(int vertex, Place place, boolean batch, boolean dropUnclaimed, boolean fresh, List<Integer> parallelism) {
        static OpenRequest read(DataInputDeserializer in) throws IOException {
            return new OpenRequest(
                in.readInt(),
                Place.read(in),
                in.readBoolean(),
                in.readBoolean(),
                in.readBoolean(),
                Wire.readList(in, () -> in.readInt()));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeInt(vertex);
            place.write(out);
            out.writeBoolean(batch);
            out.writeBoolean(dropUnclaimed);
            out.writeBoolean(fresh);
            Wire.writeList(out, parallelism, e -> out.writeInt(e));
        }
    }

    record Place(String task, int maxParallelism, int subtask, int parallelism, int attempt) {
        static Place read(DataInputDeserializer in) throws IOException {
            return new Place(
                Wire.readText(in),
                in.readInt(),
                in.readInt(),
                in.readInt(),
                in.readInt());
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, task);
            out.writeInt(maxParallelism);
            out.writeInt(subtask);
            out.writeInt(parallelism);
            out.writeInt(attempt);
        }
    }

    record Setting(String key, String value) {
        static Setting read(DataInputDeserializer in) throws IOException {
            return new Setting(
                Wire.readText(in),
                Wire.readText(in));
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeText(out, key);
            Wire.writeText(out, value);
        }
    }

    record SnapshotReply(byte[] operatorState, long position) {
        static SnapshotReply read(DataInputDeserializer in) throws IOException {
            return new SnapshotReply(
                Wire.readBytes(in),
                in.readLong());
        }

        void write(DataOutputSerializer out) throws IOException {
            Wire.writeBytes(out, operatorState);
            out.writeLong(position);
        }
    }

    record SnapshotRequest(long checkpoint, boolean last) {
        static SnapshotRequest read(DataInputDeserializer in) throws IOException {
            return new SnapshotRequest(
                in.readLong(),
                in.readBoolean());
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeLong(checkpoint);
            out.writeBoolean(last);
        }
    }

    record StartRequest(boolean fresh, List<Integer> parallelism, byte[] states, long checkpoint) {
        static StartRequest read(DataInputDeserializer in) throws IOException {
            return new StartRequest(
                in.readBoolean(),
                Wire.readList(in, () -> in.readInt()),
                Wire.readBytes(in),
                in.readLong());
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeBoolean(fresh);
            Wire.writeList(out, parallelism, e -> out.writeInt(e));
            Wire.writeBytes(out, states);
            out.writeLong(checkpoint);
        }
    }

    record Ticketed(long ticket, byte[] content) {
        static Ticketed read(DataInputDeserializer in) throws IOException {
            return new Ticketed(
                in.readLong(),
                Wire.readBytes(in));
        }

        void write(DataOutputSerializer out) throws IOException {
            out.writeLong(ticket);
            Wire.writeBytes(out, content);
        }
    }
}
