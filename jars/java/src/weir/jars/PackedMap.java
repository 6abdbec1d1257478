package weir.jars;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.BooleanSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.internal.InternalMapState;

/** A MapState with the behaviour of RocksDB: entries are serialized, sorted by their keys' bytes, and may change in an iteration. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class PackedMap extends Cells implements InternalMapState {
    /** How many entries an iterator reads ahead, as RocksDB's does. It sees later changes only beyond them. */
    private static final int READ_AHEAD = 128;
    /** The first byte of a value says whether it is null. */
    private static final byte[] NULL = {1};

    /** It is written in the format of MapSerializer. */
    private record Content(TreeMap<byte[], byte[]> entries) implements Section.Serialized {
        Content() {
            this(new TreeMap<>(Arrays::compareUnsigned));
        }

        @Override
        public void writeTo(DataOutputSerializer out) throws IOException {
            out.writeInt(entries.size());
            for (Map.Entry<byte[], byte[]> entry : entries.entrySet()) {
                out.write(entry.getKey());
                out.write(entry.getValue());
            }
        }
    }

    private TypeSerializer keyType() {
        return ((MapSerializer) getValueSerializer()).getKeySerializer();
    }

    private TypeSerializer valueType() {
        return ((MapSerializer) getValueSerializer()).getValueSerializer();
    }

    private byte[] packKey(Object key) {
        return Packed.serialize(keyType(), key, backend.scratch);
    }

    private byte[] packValue(Object value) {
        if (value == null) {
            return NULL;
        }
        backend.scratch.clear();
        Packed.append(BooleanSerializer.INSTANCE, false, backend.scratch);
        Packed.append(valueType(), value, backend.scratch);
        return backend.scratch.getCopyOfBuffer();
    }

    private Object unpackValue(byte[] value) {
        return value == null || value[0] != 0 ? null : Packed.deserialize(valueType(), value, 1);
    }

    /** Only the cleanup of a TTL gets a whole map. It does not look at the keys, so they remain bytes. */
    @Override
    Object unpack(Object cached) {
        Map<byte[], Object> map = new HashMap<>();
        ((Content) cached).entries.forEach((key, value) -> map.put(key, unpackValue(value)));
        return map;
    }

    @Override
    Object pack(Object unpacked) {
        Content content = new Content();
        ((Map<byte[], Object>) unpacked).forEach((key, value) -> content.entries.put(key, packValue(value)));
        return content;
    }

    @Override
    Object parse(byte[] stored) throws IOException {
        Content content = new Content();
        DataInputDeserializer in = new DataInputDeserializer(stored);
        for (int n = in.readInt(); n > 0; n--) {
            int key = in.getPosition();
            keyType().deserialize(in);
            int value = in.getPosition();
            if (!in.readBoolean()) {
                valueType().deserialize(in);
            }
            content.entries.put(Arrays.copyOfRange(stored, key, value), Arrays.copyOfRange(stored, value, in.getPosition()));
        }
        return content;
    }

    /** Returns null if there is no such entry. */
    private byte[] lookUp(Object key) {
        return cached(slot()) instanceof Content content ? content.entries.get(packKey(key)) : null;
    }

    private void put(Slot slot, byte[] key, byte[] value) {
        Content content = cached(slot) instanceof Content existing ? existing : new Content();
        content.entries.put(key, value);
        store(slot, content);
    }

    private void remove(Slot slot, byte[] key) {
        if (cached(slot) instanceof Content content && content.entries.remove(key) != null) {
            store(slot, content.entries.isEmpty() ? null : content);
        }
    }

    @Override
    public Object get(Object key) {
        return unpackValue(lookUp(key));
    }

    @Override
    public boolean contains(Object key) {
        return lookUp(key) != null;
    }

    @Override
    public boolean isEmpty() {
        return !(cached(slot()) instanceof Content content) || content.entries.isEmpty();
    }

    @Override
    public void put(Object key, Object value) {
        put(slot(), packKey(key), packValue(value));
    }

    @Override
    public void putAll(Map entries) {
        if (entries != null) {
            entries.forEach(this::put);
        }
    }

    @Override
    public void remove(Object key) {
        remove(slot(), packKey(key));
    }

    @Override
    public Iterable entries() {
        return this::iterator;
    }

    @Override
    public Iterable keys() {
        Slot slot = slot();
        return () -> new Cursor(slot, Entry::getKey);
    }

    @Override
    public Iterable values() {
        Slot slot = slot();
        return () -> new Cursor(slot, Entry::getValue);
    }

    @Override
    public Iterator iterator() {
        return new Cursor(slot(), entry -> entry);
    }

    /** Keeps no reference to the map, which the cache may drop or the cleanup of a TTL may replace at any access. */
    private final class Cursor implements Iterator {
        private final Slot slot;
        private final Function<Entry, Object> view;
        private final Queue<Entry> ahead = new ArrayDeque<>();
        private boolean complete;
        private Entry last;

        Cursor(Slot slot, Function<Entry, Object> view) {
            this.slot = slot;
            this.view = view;
        }

        @Override
        public boolean hasNext() {
            if (ahead.isEmpty() && !complete) {
                Content content = cached(slot) instanceof Content existing ? existing : new Content();
                var rest = (last == null ? content.entries : content.entries.tailMap(last.packedKey, false)).entrySet().iterator();
                while (rest.hasNext() && ahead.size() < READ_AHEAD) {
                    ahead.add(new Entry(slot, rest.next()));
                }
                complete = !rest.hasNext();
            }
            return !ahead.isEmpty();
        }

        /** After the end it returns null, as RocksDB's does. Programs take the first entry of a map that may be empty in this way. */
        @Override
        public Object next() {
            if (!hasNext()) {
                return null;
            }
            last = ahead.remove();
            return view.apply(last);
        }

        @Override
        public void remove() {
            if (last == null || last.packedValue == null) {
                throw new IllegalStateException("remove() must follow next()");
            }
            PackedMap.this.remove(slot, last.packedKey);
            last.packedValue = null;
            last.value = null;
        }
    }

    private final class Entry implements Map.Entry {
        final Slot slot;
        final byte[] packedKey;
        /** Is null once the entry is removed. */
        byte[] packedValue;
        Object key;
        Object value;

        Entry(Slot slot, Map.Entry<byte[], byte[]> stored) {
            this.slot = slot;
            packedKey = stored.getKey();
            packedValue = stored.getValue();
        }

        @Override
        public Object getKey() {
            key = key == null ? Packed.deserialize(keyType(), packedKey, 0) : key;
            return key;
        }

        @Override
        public Object getValue() {
            value = value == null ? unpackValue(packedValue) : value;
            return value;
        }

        @Override
        public Object setValue(Object next) {
            if (packedValue == null) {
                throw new IllegalStateException("the entry was removed");
            }
            Object before = getValue();
            packedValue = packValue(next);
            value = next;
            put(slot, packedKey, packedValue);
            return before;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Map.Entry e && Objects.equals(getKey(), e.getKey()) && Objects.equals(getValue(), e.getValue());
        }

        @Override
        public int hashCode() {
            return Objects.hashCode(getKey()) ^ Objects.hashCode(getValue());
        }
    }
}
