package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.util.function.BiConsumerWithException;

/**
 * The table in which Weir stores the keyed states and timers of one operator. The key of an entry is its key group, the name of its
 * state, and one of: HEADER; ENTRY and the serialized key and namespace, or timer; PAGE and the ID of a page of a PageTree. Each key group
 * has its own Header, because the key groups of a subtask may have been written by different versions of a job.
 */
final class StateTable {
    static final int HEADER = 0, ENTRY = 1, PAGE = 2;
    /** The most keys in one read. */
    static final int BATCH = 256;

    /** visited counts the entries of all states in the key group. */
    record Scan(int visited, List<byte[]> keys) {}

    private record Pages(StateTable table, int group, String state) implements PageTree.Store {
        private byte[] key(byte[] id) throws IOException {
            DataOutputSerializer key = prefix(Wire.buffer(), group, state, PAGE);
            key.write(id);
            return key.getCopyOfBuffer();
        }

        @Override
        public byte[] get(byte[] id) {
            try {
                byte[] page = table.get(List.of(key(id))).get(0);
                if (page == null) {
                    throw new Refusal("state \"" + state + "\" lacks a page in key group " + group + ": restore from another checkpoint");
                }
                return page;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void put(byte[] id, DataOutputSerializer page) {
            try {
                table.put(key(id), page);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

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

    PageTree.Store pages(int group, String state) {
        return new Pages(this, group, state);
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

    /** Passes each key with its value, or with null, to a visitor. */
    void forEach(List<byte[]> keys, BiConsumerWithException<byte[], byte[], IOException> visitor) throws IOException {
        for (int done = 0; done < keys.size();) {
            for (byte[] value : get(keys.subList(done, keys.size()))) {
                visitor.accept(keys.get(done++), value);
            }
        }
    }

    /** Returns for each key group the value, or null, whose key is only a prefix: a header, or the root of a tree of timers. */
    List<byte[]> ofGroups(KeyGroupRange groups, String state, int kind) throws IOException {
        List<byte[]> keys = new ArrayList<>(), values = new ArrayList<>();
        for (int group : groups) {
            keys.add(prefix(group, state, kind));
        }
        forEach(keys, (key, value) -> values.add(value));
        return values;
    }

    /** The prefix has at least the key group. */
    Scan scan(byte[] prefix) throws IOException {
        DataInputDeserializer in = ask(Protocol.REPLY_SCAN, List.of(prefix));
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
