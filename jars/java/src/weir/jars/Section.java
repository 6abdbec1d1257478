package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.util.function.ThrowingConsumer;

/** The entries of one state in a StateTable. They consist of parts: first those of the key, and then, except for timers, the value. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Section {
    /** A part that has the bytes which its serializer would write. */
    interface Serialized {
        void writeTo(DataOutputSerializer out) throws IOException;
    }

    /** Takes the parts of an entry's key, and the bytes of its value. */
    interface EntryConsumer {
        void accept(Object[] key, byte[] value) throws IOException;
    }

    final StateTable table;
    final String name;
    final Header.Kind kind;
    final boolean paged;
    final int prefixBytes;
    final TypeSerializer[] serializers;
    private final Codec[] codecs;
    /** Begins the keys of key group 0. */
    private final byte[] prefix;
    private final int keyParts;
    private final DataOutputSerializer scratch = Wire.buffer();
    private byte[] writtenHeader;

    Section(StateTable table, String name, Header.Kind kind, boolean paged, TypeSerializer... serializers) throws IOException {
        this.table = table;
        this.name = name;
        this.kind = kind;
        this.paged = paged;
        this.serializers = serializers;
        keyParts = kind == Header.Kind.TIMERS ? 1 : 2;
        codecs = Arrays.stream(serializers).map(Codec::of).toArray(Codec[]::new);
        prefix = StateTable.prefix(0, name, StateTable.ENTRY);
        prefixBytes = prefix.length;
    }

    /** Brings the stored entries into the form of this section. Returns the key groups that may have any. */
    List<Integer> migrate(KeyedBackend backend) throws IOException {
        Iterator<byte[]> headers = table.ofGroups(backend.getKeyGroupRange(), name, StateTable.HEADER).iterator();
        List<Integer> restored = new ArrayList<>();
        byte[] previous = null;
        Migration migration = null;
        for (int group : backend.getKeyGroupRange()) {
            byte[] header = headers.next();
            if (header != null) {
                migration = Arrays.equals(header, previous) ? migration : new Migration(header, this, backend.loader());
                previous = header;
                migration.apply(group);
                restored.add(group);
            }
        }
        writeHeaders(backend.getKeyGroupRange());
        return restored;
    }

    /** Migrates the stored entries, and passes them to a consumer while it wants more. Of the others, rest gets the keys. */
    void open(KeyedBackend backend, BooleanSupplier wanted, EntryConsumer to, ThrowingConsumer<byte[], IOException> rest)
        throws IOException {
        for (int group : migrate(backend)) {
            List<byte[]> keys = scan(group).keys();
            int done = 0;
            while (done < keys.size() && wanted.getAsBoolean()) {
                done += read(keys.subList(done, keys.size()), to);
            }
            for (byte[] key : keys.subList(done, keys.size())) {
                rest.accept(key);
            }
        }
    }

    /** Is called after entries were written, because the serializer of a POJO adds the subclasses that it has seen to its snapshot. */
    void writeHeaders(KeyGroupRange groups) throws IOException {
        List<TypeSerializerSnapshot<?>> snapshots = new ArrayList<>();
        for (TypeSerializer serializer : serializers) {
            snapshots.add(serializer.snapshotConfiguration());
        }
        DataOutputSerializer header = new Header(kind, paged, snapshots).serialize();
        if (!Arrays.equals(header.getCopyOfBuffer(), writtenHeader)) {
            writtenHeader = header.getCopyOfBuffer();
            for (int group : groups) {
                table.put(StateTable.prefix(group, name, StateTable.HEADER), header);
            }
        }
    }

    PageTree.Store pages(int group) {
        return table.pages(group, name);
    }

    /** Stores the tree with all timers of a key group. */
    void putTimers(int group, PageTree timers) throws IOException {
        scratch.clear();
        timers.writeTo(scratch);
        table.put(StateTable.prefix(group, name, StateTable.ENTRY), timers.size() == 0 ? null : scratch);
    }

    StateTable.Scan scan(int group) throws IOException {
        return table.scan(StateTable.prefix(group, name, StateTable.ENTRY));
    }

    /** Reads the entries of the first keys, as far as they exist, and returns the number of those keys. */
    int read(List<byte[]> keys, EntryConsumer to) throws IOException {
        List<byte[]> values = table.get(keys);
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i) != null) {
                to.accept(decodeKey(keys.get(i)), values.get(i));
            }
        }
        return values.size();
    }

    Object[] decodeKey(byte[] key) throws IOException {
        DataInputDeserializer in = new DataInputDeserializer(key, prefixBytes, key.length - prefixBytes);
        Object[] parts = new Object[keyParts];
        for (int i = 0; i < parts.length; i++) {
            parts[i] = serializers[i].deserialize(in);
        }
        return parts;
    }

    /** Returns null if there is no entry. */
    byte[] get(int group, Object... parts) throws IOException {
        return table.get(List.of(key(group, parts))).get(0);
    }

    void put(int group, Object... parts) throws IOException {
        byte[] key = key(group, parts);
        scratch.clear();
        if (serializers.length > keyParts) {
            write(keyParts, parts[keyParts]);
        }
        table.put(key, scratch);
    }

    void delete(int group, Object... parts) throws IOException {
        table.put(key(group, parts), null);
    }

    private void write(int index, Object part) throws IOException {
        if (part instanceof Serialized bytes) {
            bytes.writeTo(scratch);
        } else {
            codecs[index].write(part, scratch);
        }
    }

    byte[] key(int group, Object... parts) throws IOException {
        scratch.clear();
        scratch.writeShort(group);
        scratch.write(prefix, Short.BYTES, prefixBytes - Short.BYTES);
        for (int i = 0; i < keyParts; i++) {
            write(i, parts[i]);
        }
        return scratch.getCopyOfBuffer();
    }
}
