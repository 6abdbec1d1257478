package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSchemaCompatibility;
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

    private final StateTable table;
    private final String name;
    private final int keyParts;
    private final int prefixBytes;
    private final TypeSerializer[] serializers;
    private final DataOutputSerializer scratch = Wire.buffer();
    private byte[] writtenHeader;

    Section(StateTable table, String name, int keyParts, TypeSerializer... serializers) throws IOException {
        this.table = table;
        this.name = name;
        this.keyParts = keyParts;
        this.serializers = serializers;
        prefixBytes = StateTable.prefix(0, name, StateTable.ENTRY).length;
    }

    /**
     * Rewrites the stored entries if the serializers have changed, and passes them to a consumer while it wants more. Of the others,
     * rest gets the keys.
     */
    void open(KeyedBackend backend, BooleanSupplier wanted, EntryConsumer to, ThrowingConsumer<byte[], IOException> rest)
        throws IOException {
        Iterator<byte[]> headers = table.headers(backend.getKeyGroupRange(), name).iterator();
        byte[] previous = null;
        TypeSerializer[] readers = serializers;
        for (int group : backend.getKeyGroupRange()) {
            byte[] header = headers.next();
            if (header == null) {
                continue;
            }
            readers = Arrays.equals(header, previous) ? readers : readers(header, backend.loader());
            previous = header;
            if (readers != serializers) {
                migrate(group, readers);
            }
            List<byte[]> keys = scan(group).keys();
            int done = 0;
            while (done < keys.size() && wanted.getAsBoolean()) {
                done += read(keys.subList(done, keys.size()), to);
            }
            for (byte[] key : keys.subList(done, keys.size())) {
                rest.accept(key);
            }
        }
        writeHeaders(backend.getKeyGroupRange());
    }

    /** Is called after entries were written, because the serializer of a POJO adds the subclasses that it has seen to its snapshot. */
    void writeHeaders(KeyGroupRange groups) throws IOException {
        scratch.clear();
        for (TypeSerializer serializer : serializers) {
            TypeSerializerSnapshot.writeVersionedSnapshot(scratch, serializer.snapshotConfiguration());
        }
        byte[] header = scratch.getCopyOfBuffer();
        if (!Arrays.equals(header, writtenHeader)) {
            writtenHeader = header;
            for (int group : groups) {
                table.put(StateTable.prefix(group, name, StateTable.HEADER), scratch);
            }
        }
    }

    /** Returns the serializers that read entries with this header: the array of the current ones if nothing has changed. */
    private TypeSerializer[] readers(byte[] header, ClassLoader loader) throws IOException {
        DataInputDeserializer in = new DataInputDeserializer(header);
        TypeSerializer[] readers = serializers.clone();
        boolean same = true;
        for (int i = 0; i < serializers.length; i++) {
            int at = in.getPosition();
            TypeSerializerSnapshot old = TypeSerializerSnapshot.readVersionedSnapshot(in, loader);
            TypeSerializerSchemaCompatibility fit = serializers[i].snapshotConfiguration().resolveSchemaCompatibility(old);
            if (i >= keyParts && fit.isIncompatible() && Release.migratesTtl(old, serializers[i].snapshotConfiguration())) {
                DataInputDeserializer again = new DataInputDeserializer(header, at, header.length - at); // that check has modified old
                readers[i] = TypeSerializerSnapshot.readVersionedSnapshot(again, loader).restoreSerializer();
            } else if (fit.isCompatibleWithReconfiguredSerializer()) {
                readers[i] = fit.getReconfiguredSerializer();
            } else if (fit.isCompatibleAfterMigration() && i >= keyParts) {
                readers[i] = old.restoreSerializer();
            } else if (!fit.isCompatibleAsIs()) {
                throw new Refusal("cannot restore state \"" + name + "\": the type of its " + (i < keyParts ? "keys" : "values")
                    + " has changed incompatibly");
            }
            same &= fit.isCompatibleAsIs();
        }
        return same ? serializers : readers;
    }

    /** An entry whose key changes is written last, because its new key may be the old one of another. */
    private void migrate(int group, TypeSerializer[] readers) throws IOException {
        List<byte[]> keys = scan(group).keys();
        List<Object[]> moved = new ArrayList<>();
        for (int done = 0; done < keys.size();) {
            for (byte[] value : table.get(keys.subList(done, keys.size()))) {
                byte[] key = keys.get(done++);
                Object[] parts = decode(readers, key, value);
                if (readers.length > keyParts) {
                    parts[keyParts] = Expiry.convert(parts[keyParts], readers[keyParts], serializers[keyParts]);
                }
                if (Arrays.equals(key, key(group, parts))) {
                    put(group, parts);
                } else {
                    table.put(key, null);
                    moved.add(parts);
                }
            }
        }
        for (Object[] parts : moved) {
            put(group, parts);
        }
    }

    StateTable.Scan scan(int group) throws IOException {
        return table.scan(group, name);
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
        return decode(serializers, key, null);
    }

    private Object[] decode(TypeSerializer[] readers, byte[] key, byte[] value) throws IOException {
        DataInputDeserializer in = new DataInputDeserializer(key, prefixBytes, key.length - prefixBytes);
        Object[] parts = new Object[value == null ? keyParts : readers.length];
        for (int i = 0; i < parts.length; i++) {
            parts[i] = readers[i].deserialize(i < keyParts ? in : new DataInputDeserializer(value));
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
            serializers[index].serialize(part, scratch);
        }
    }

    private byte[] key(int group, Object... parts) throws IOException {
        StateTable.prefix(scratch, group, name, StateTable.ENTRY);
        for (int i = 0; i < keyParts; i++) {
            write(i, parts[i]);
        }
        return scratch.getCopyOfBuffer();
    }
}
