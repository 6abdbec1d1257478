package weir.jars;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.BooleanSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.runtime.state.internal.InternalMapState;

/**
 * A MapState with the behaviour of RocksDB: entries are serialized, sorted by their keys' bytes, and may change in an iteration. Each map
 * is a PageTree. One that is stored in the format of MapSerializer stays so until it changes.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class PackedMap extends Cells implements InternalMapState, Expiry.Paged {
    /** How many entries an iterator reads ahead, as RocksDB's does. It sees later changes only beyond them. */
    private static final int READ_AHEAD = 128;
    /** The first byte of a value says whether it is null. */
    static final byte[] NULL = {1};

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

    @Override
    public int partSize() {
        return PageTree.BATCH;
    }

    /** The cleanup does not look at the keys, so they remain arrays, which are compared by identity. */
    @Override
    public Object unpackPart(List<PageTree.Item> part) {
        Map<byte[], Object> map = new HashMap<>();
        part.forEach(item -> map.put(item.key(), unpackValue(item.value())));
        return map;
    }

    @Override
    public void retain(Slot slot, List<PageTree.Item> part, Object rest) {
        for (PageTree.Item item : part) {
            if (rest == null || !((Map) rest).containsKey(item.key())) {
                remove(slot, item.key());
            }
        }
    }

    @Override
    Object parse(Object key, byte[] stored) throws IOException {
        return PageTree.isRoot(stored) ? new PageTree(pages(key), stored) : new PageTree(pages(key), split(getValueSerializer(), stored));
    }

    /** Returns the entries of what a MapSerializer has written. */
    static SortedMap<byte[], byte[]> split(TypeSerializer serializer, byte[] map) throws IOException {
        SortedMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
        DataInputDeserializer in = new DataInputDeserializer(map);
        for (int n = in.readInt(); n > 0; n--) {
            int key = in.getPosition();
            ((MapSerializer) serializer).getKeySerializer().deserialize(in);
            int value = in.getPosition();
            if (!in.readBoolean()) {
                ((MapSerializer) serializer).getValueSerializer().deserialize(in);
            }
            entries.put(Arrays.copyOfRange(map, key, value), Arrays.copyOfRange(map, value, in.getPosition()));
        }
        return entries;
    }

    /** Returns null if there is no such entry. */
    private byte[] lookUp(Object key) {
        return cached(slot()) instanceof PageTree tree ? tree.get(packKey(key)) : null;
    }

    private void put(Slot slot, byte[] key, byte[] value) {
        store(slot, cached(slot) instanceof PageTree tree ? tree : new PageTree(pages(slot.key())), key, value);
    }

    private void remove(Slot slot, byte[] key) {
        if (cached(slot) instanceof PageTree tree) {
            store(slot, tree, key, null);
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
        return !(cached(slot()) instanceof PageTree tree) || tree.size() == 0;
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
                List<PageTree.Item> next = cached(slot) instanceof PageTree tree
                    ? tree.after(last == null ? null : last.packedKey, READ_AHEAD + 1) : List.of();
                complete = next.size() <= READ_AHEAD;
                for (PageTree.Item item : complete ? next : next.subList(0, READ_AHEAD)) {
                    ahead.add(new Entry(slot, item));
                }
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

        Entry(Slot slot, PageTree.Item stored) {
            this.slot = slot;
            packedKey = stored.key();
            packedValue = stored.value();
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
