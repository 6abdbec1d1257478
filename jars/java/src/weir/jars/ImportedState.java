package weir.jars;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.CompositeKeySerializationUtils;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot;
import org.apache.flink.util.function.FunctionWithException;

/**
 * Writes the entries of one of Flink's keyed states into a StateTable. Values keep their bytes, because the serializer of an old type may
 * be unable to write them again.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class ImportedState {
    final String name;
    private final Header.Kind kind;
    private final TypeSerializer[] serializers;
    private final int groupBytes;
    private final StateTable table;
    private final DataOutputSerializer key = Wire.buffer();
    private final DataOutputSerializer value = Wire.buffer();
    /** The map whose entries are arriving, and its key in the table; null for none. */
    private PageTree map;
    private byte[] mapKey;

    /** Writes the headers of the key groups. */
    ImportedState(StateMetaInfoSnapshot meta, TypeSerializerSnapshot<?> keys, int groupBytes, StateTable table, KeyGroupRange groups)
        throws IOException {
        this.groupBytes = groupBytes;
        this.table = table;
        name = meta.getName();
        kind = switch (meta.getBackendStateType()) {
            case KEY_VALUE -> Header.Kind.valueOf(
                meta.getOption(StateMetaInfoSnapshot.CommonOptionsKeys.KEYED_STATE_TYPE).replace("FOLDING", "UNKNOWN"));
            case PRIORITY_QUEUE -> Header.Kind.TIMERS;
            default -> throw Refusal.unsupported("the asynchronous state \"" + name + "\" in Flink's savepoint");
        };
        var namespaces = meta.getTypeSerializerSnapshot(StateMetaInfoSnapshot.CommonSerializerKeys.NAMESPACE_SERIALIZER);
        var values = meta.getTypeSerializerSnapshot(StateMetaInfoSnapshot.CommonSerializerKeys.VALUE_SERIALIZER);
        Header header = new Header(kind, kind == Header.Kind.LIST || kind == Header.Kind.MAP,
            kind == Header.Kind.TIMERS ? List.of(values) : List.of(keys, namespaces, values));
        serializers = header.serializers();
        DataOutputSerializer serialized = header.serialize();
        for (int group : groups) {
            table.put(StateTable.prefix(group, name, StateTable.HEADER), serialized);
        }
    }

    /** Adds an entry of the heap backend: a timer, or a namespace, a key and a value. next returns the bytes of one of them. */
    void addObjects(int group, FunctionWithException<TypeSerializer<?>, byte[], IOException> next) throws IOException {
        byte[] namespace = kind == Header.Kind.TIMERS ? Packed.NOTHING : next.apply(serializers[1]);
        StateTable.prefix(key, group, name, StateTable.ENTRY).write(next.apply(serializers[0]));
        key.write(namespace);
        put(key.getCopyOfBuffer(), new Packed(kind == Header.Kind.TIMERS ? Packed.NOTHING : next.apply(serializers[2]), 0));
    }

    /**
     * Adds an entry of RocksDB. Its key is the key group and then a timer, or else the key, the namespace and, in a map, the entry's key.
     * The entries of one map must be adjacent, and endMap must follow the last call.
     */
    void addPair(int group, byte[] storedKey, byte[] storedValue) throws IOException {
        StateTable.prefix(key, group, name, StateTable.ENTRY);
        DataInputDeserializer in = new DataInputDeserializer(storedKey, groupBytes, storedKey.length - groupBytes);
        if (kind == Header.Kind.TIMERS) {
            key.write(storedKey, groupBytes, in.available());
        } else {
            boolean withLengths = CompositeKeySerializationUtils.isAmbiguousKeyPossible(serializers[0], serializers[1]);
            serializers[0].serialize(CompositeKeySerializationUtils.readKey(serializers[0], in, withLengths), key);
            serializers[1].serialize(CompositeKeySerializationUtils.readNamespace(serializers[1], in, withLengths), key);
        }
        switch (kind) {
            case MAP -> addToMap(group, Arrays.copyOfRange(storedKey, in.getPosition(), storedKey.length), storedValue);
            case LIST -> addList(group, storedValue);
            default -> put(key.getCopyOfBuffer(), new Packed(storedValue, 0));
        }
    }

    private void addToMap(int group, byte[] entryKey, byte[] entryValue) throws IOException {
        if (!Arrays.equals(key.getCopyOfBuffer(), mapKey)) {
            endMap();
            mapKey = key.getCopyOfBuffer();
            map = new PageTree(table.pages(group, name));
        }
        map.put(entryKey, entryValue[0] == 0 ? entryValue : PackedMap.NULL); // Flink writes more after the flag of a null
    }

    void endMap() throws IOException {
        put(mapKey, map);
        mapKey = null;
        map = null;
    }

    /** There is one byte between two elements. */
    private void addList(int group, byte[] stored) throws IOException {
        Section.Serialized list = null;
        for (DataInputDeserializer in = new DataInputDeserializer(stored); in.available() > 0; in.skipBytes(1)) {
            int from = in.getPosition();
            ((ListSerializer) serializers[2]).getElementSerializer().deserialize(in);
            int length = in.getPosition() - from;
            byte[] chunk = ByteBuffer.allocate(Integer.BYTES + length).putInt(1).put(stored, from, length).array();
            list = PackedList.append(list, chunk, () -> table.pages(group, name));
        }
        put(key.getCopyOfBuffer(), list);
    }

    /** Does nothing if content is null. */
    private void put(byte[] at, Section.Serialized content) throws IOException {
        if (content != null) {
            value.clear();
            content.writeTo(value);
            table.put(at, value);
        }
    }
}
