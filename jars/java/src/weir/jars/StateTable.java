package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.KeyGroupRange;

/**
 * The table in which Weir stores the keyed states and timers of one operator. The key of an entry is its key group, the name of its
 * state, and either HEADER, or ENTRY and the serialized key and namespace. A header has the snapshots of the state's serializers. Each
 * key group has its own, because the key groups of a subtask may have been written by different versions of a job.
 */
final class StateTable {
    static final int HEADER = 0, ENTRY = 1;
    /** The most keys in one read. */
    static final int BATCH = 256;

    /** visited counts the entries of all states in the key group. */
    record Scan(int visited, List<byte[]> keys) {}

    private final Wire wire;
    private final int index;
    private final DataOutputSerializer changes = Wire.buffer();

    StateTable(Wire wire, int index) {
        this.wire = wire;
        this.index = index;
    }

    /** Clears out, and writes the beginning of a key. */
    static DataOutputSerializer prefix(DataOutputSerializer out, int group, String state, int kind) throws IOException {
        out.clear();
        out.writeShort(group);
        out.writeUTF(state);
        out.writeByte(kind);
        return out;
    }

    static byte[] prefix(int group, String state, int kind) throws IOException {
        return prefix(Wire.buffer(), group, state, kind).getCopyOfBuffer();
    }

    void putHeader(int group, String state, List<TypeSerializerSnapshot<?>> snapshots) throws IOException {
        DataOutputSerializer header = Wire.buffer();
        for (TypeSerializerSnapshot<?> snapshot : snapshots) {
            TypeSerializerSnapshot.writeVersionedSnapshot(header, snapshot);
        }
        put(prefix(group, state, HEADER), header);
    }

    /** value is null to delete the entry. */
    void put(byte[] key, DataOutputSerializer value) throws IOException {
        if (changes.length() == 0) {
            changes.writeShort(index);
        }
        Wire.writeBytes(changes, key);
        changes.writeBoolean(value != null);
        if (value != null) {
            Wire.writeBytes(changes, value);
        }
        if (changes.length() >= Wire.FRAME_BYTES) {
            flush();
        }
    }

    void flush() throws IOException {
        if (changes.length() > 0) {
            wire.send(Protocol.REPLY_CHANGES, changes);
        }
    }

    /** Returns the values of the first keys, at least one. An entry that does not exist is null. */
    List<byte[]> get(List<byte[]> keys) throws IOException {
        List<byte[]> values = new ArrayList<>();
        for (DataInputDeserializer in = ask(Protocol.REPLY_GET, keys.subList(0, Math.min(BATCH, keys.size()))); in.available() > 0;) {
            values.add(in.readBoolean() ? Wire.readBytes(in) : null);
        }
        return values;
    }

    /** Returns the header of a state for each key group, or null where it was never declared. */
    List<byte[]> headers(KeyGroupRange groups, String state) throws IOException {
        List<byte[]> keys = new ArrayList<>(), headers = new ArrayList<>();
        for (int group : groups) {
            keys.add(prefix(group, state, HEADER));
        }
        while (headers.size() < keys.size()) {
            headers.addAll(get(keys.subList(headers.size(), keys.size())));
        }
        return headers;
    }

    Scan scan(int group, String state) throws IOException {
        DataInputDeserializer in = ask(Protocol.REPLY_SCAN, List.of(prefix(group, state, ENTRY)));
        Scan scan = new Scan(in.readInt(), new ArrayList<>());
        while (in.available() > 0) {
            scan.keys.add(Wire.readBytes(in));
        }
        return scan;
    }

    private DataInputDeserializer ask(int op, List<byte[]> keys) throws IOException {
        flush();
        changes.writeShort(index);
        for (byte[] key : keys) {
            Wire.writeBytes(changes, key);
        }
        wire.send(op, changes);
        return wire.answer();
    }
}
