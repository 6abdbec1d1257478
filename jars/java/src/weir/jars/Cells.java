package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.runtime.state.internal.InternalKvState;
import org.apache.flink.util.function.BiFunctionWithException;
import org.apache.flink.util.function.FunctionUtils;
import weir.jars.CellMap.Cell;

/**
 * One keyed state: a cache of its values by key and namespace, and which of them Weir does not have yet. It behaves in one of two ways.
 *
 * <p>Like Flink's heap backend, it caches the program's own objects, and compares keys with equals(). A mutable value that was read counts
 * as changed, because such programs may modify it without calling update().
 *
 * <p>Like RocksDB, it caches the bytes of all that is mutable, and compares keys by their bytes.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
abstract class Cells implements InternalKvState {
    /** The value of a cell whose key stays in the cache, while its value is only in the table. */
    private static final Object DROPPED = new Object();
    /** After so many bytes, no more values are fetched before their records. */
    private static final long FETCH_AHEAD_BYTES = 1 << 20;

    /** A key and a namespace, as the cache has them. */
    record Slot(Object key, Object namespace) {}

    StateDescriptor descriptor;
    KeyedBackend backend;
    private TypeSerializer namespaces;
    private Codec codec;
    /** Whether a function can change a cached value. */
    private boolean shared;
    private boolean packsValues;
    private boolean packsNamespaces;
    /** Whether equal keys may differ in their bytes, so that only the cache can find them. */
    private boolean keepsKeys;
    /** Whether no function can change the cache's keys and namespaces. */
    private boolean immutableKeys;
    private Section section;
    private Expiry expiry;
    /** How many stored entries are not cached. While there are none, a miss needs no request. */
    private long uncached;
    private CellMap cells = new CellMap();
    private final Forecast<Object> forecast = new Forecast<>();
    private Object namespace;

    void open(KeyedBackend owner, TypeSerializer namespaceSerializer, StateDescriptor declared) throws IOException {
        backend = owner;
        namespaces = namespaceSerializer;
        descriptor = declared;
        TypeSerializer values = declared.getSerializer();
        codec = Codec.of(values);
        boolean mutable = !values.isImmutableType() || declared.getType() == StateDescriptor.Type.LIST;
        shared = mutable && !owner.likeRocksDb;
        packsValues = mutable && owner.likeRocksDb;
        packsNamespaces = owner.likeRocksDb && !KeyTypes.isPlain(namespaces);
        keepsKeys = !owner.likeRocksDb && !(KeyTypes.equalsMatchesBytes(getKeySerializer()) && KeyTypes.equalsMatchesBytes(namespaces));
        immutableKeys = owner.likeRocksDb || KeyTypes.isPlain(getKeySerializer()) && KeyTypes.isPlain(namespaces);
        section = new Section(owner.table, declared.getName(), Header.Kind.valueOf(declared.getType().name()),
            this instanceof Expiry.Paged, owner.getKeySerializer(), namespaces, values);
        expiry = new Expiry(this, section, owner.getKeyGroupRange());
        section.open(owner, owner::hasRoom, (key, value) -> {
            Slot slot = slot(key[0], key[1]);
            add(slot.key, slot.namespace, parse(slot.key, value));
        }, key -> {
            if (keepsKeys) {
                Object[] parts = section.decodeKey(key);
                add(parts[0], parts[1], DROPPED);
            } else {
                uncached++;
            }
        });
    }

    final byte[] serialize(Object value) {
        return Packed.serialize(codec, value, backend.scratch);
    }

    final Object deserialize(byte[] bytes) {
        return Packed.deserialize(codec, bytes, 0);
    }

    /** Returns what the cache has for a value. */
    Object pack(Object value) {
        return packsValues ? new Packed(serialize(value), 0) : value;
    }

    Object unpack(Object cached) {
        return packsValues ? deserialize(((Packed) cached).bytes()) : cached;
    }

    /** Returns what the cache has for a value of the table. */
    Object parse(Object key, byte[] stored) throws IOException {
        return packsValues ? new Packed(stored, 0) : deserialize(stored);
    }

    private Object cacheNamespace(Object space) {
        return packsNamespaces ? new Packed(Packed.serialize(namespaces, space, backend.scratch), 0) : space;
    }

    private Cell add(Object key, Object space, Object stored) {
        Cell cell = cells.add(key, space);
        cell.value = stored;
        cell.stored = stored != null;
        return cell;
    }

    /** Returns null, or a cell without a value, if there is no entry. */
    private Cell find(Object key, Object space) {
        if (backend.sampling) {
            forecast.note(key, space);
        }
        Cell cell = cells.get(key, space);
        if (cell == null && uncached > 0) {
            cell = addFetched(key, space, fetch(key, space));
        } else if (cell != null && cell.value == DROPPED) {
            cell.value = fetch(cell.key, cell.namespace);
            if (cell.value == null) {
                throw new Refusal("a key of state \"" + descriptor.getName() + "\" was modified after it was stored: "
                    + "do not reuse objects of " + key.getClass().getName() + ", or set state.backend.type to rocksdb");
            }
        }
        return cell;
    }

    private Cell addFetched(Object key, Object space, Object stored) {
        uncached -= stored == null ? 0 : 1;
        return add(key, space, stored);
    }

    final boolean isLarge() {
        return uncached > 0 || cells.isLarge();
    }

    /** Prepares for the use of keys, which are in their form for the cache. */
    final void expect(List<Object> keys) throws IOException {
        long allowance = FETCH_AHEAD_BYTES;
        for (Object space : forecast.next()) {
            if (cells.isLarge()) {
                cells.preload(keys, space);
            }
            if (uncached > 0 && immutableKeys && allowance > 0) {
                allowance = fetchAhead(keys, space, allowance);
            }
        }
    }

    /** Returns how many bytes of the allowance are left. */
    private long fetchAhead(List<Object> keys, Object space, long allowance) throws IOException {
        List<Object> missing = new ArrayList<>();
        List<byte[]> asked = new ArrayList<>();
        for (Object key : keys) {
            if (cells.get(key, space) == null && backend.owns(key)) {
                missing.add(key);
                asked.add(section.key(backend.groupOf(key), key, space));
            }
        }
        long left = allowance;
        for (int done = 0; done < asked.size() && left > 0;) {
            for (byte[] stored : section.table.get(asked.subList(done, asked.size()))) {
                Object key = missing.get(done++);
                left -= stored == null ? 0 : stored.length;
                if (cells.get(key, space) == null) { // a key may be repeated
                    addFetched(key, space, stored == null ? null : parse(key, stored));
                }
            }
        }
        return left;
    }

    private Object fetch(Object key, Object space) {
        try {
            byte[] stored = section.get(backend.groupOf(key), key, space);
            return stored == null ? null : parse(key, stored);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Is cached() for an entry that was just read from the table. It adds nothing to the cache. */
    final Object current(Slot slot, byte[] stored) throws IOException {
        Cell cell = cells.get(slot.key, slot.namespace);
        return cell == null || cell.value == DROPPED ? parse(slot.key, stored) : cell.value;
    }

    final PageTree.Store pages(Object key) {
        return section.pages(backend.groupOf(key));
    }

    final Slot slot(Object key, Object space) {
        return new Slot(backend.cacheKey(key), cacheNamespace(space));
    }

    final Slot slot() {
        return slot(namespace);
    }

    final Slot slot(Object space) {
        return new Slot(backend.currentCacheKey(), cacheNamespace(space));
    }

    /** Returns null if there is no value. */
    final Object read() {
        Cell cell = find(backend.currentCacheKey(), cacheNamespace(namespace));
        if (cell == null || cell.value == null) {
            return null;
        } else if (shared) {
            cells.markChanged(cell);
        }
        return unpack(cell.value);
    }

    /** Returns a value as the cache has it, or null. A change to it must be stored. */
    final Object cached(Slot slot) {
        Cell cell = find(slot.key, slot.namespace);
        return cell == null ? null : cell.value;
    }

    /** null removes the value. */
    final void write(Object value) {
        store(backend.currentCacheKey(), cacheNamespace(namespace), value == null ? null : pack(value));
    }

    /** Is write after read has returned before. That has marked a shared value as changed already. */
    final void replace(Object before, Object value) {
        if (value != before || !shared) {
            write(value);
        }
    }

    final void store(Slot slot, Object cached) {
        store(slot.key, slot.namespace, cached);
    }

    /** Changes one entry of a tree, which is the value of the slot or becomes that. A value of null removes the entry. */
    final void store(Slot slot, PageTree tree, byte[] key, byte[] value) {
        if (tree.put(key, value)) {
            store(slot, tree.size() == 0 ? null : tree);
        }
    }

    private void store(Object key, Object space, Object value) {
        Cell cell = find(key, space);
        if (cell != null && cell.value != value && cell.value instanceof PageTree replaced) {
            replaced.clear();
        }
        if (value == null && (cell == null || !cell.stored)) {
            if (cell != null) {
                cells.remove(cell);
            }
            return;
        } else if (cell == null) {
            backend.groupOf(key); // refuses a key of another subtask now, and not at the next checkpoint
            cell = add(key, space, null);
        }
        cell.value = value;
        cells.markChanged(cell);
    }

    final void merge(Object target, Collection sources, BiFunctionWithException<Object, Object, Object, Exception> merge) throws Exception {
        Object before = namespace, merged = null;
        for (Object source : sources == null ? List.of() : sources) {
            namespace = source;
            Object value = read();
            write(null);
            merged = merged == null ? value : value == null ? merged : merge.apply(merged, value);
        }
        if (merged != null) {
            namespace = target;
            Object own = read();
            write(own == null ? merged : backend.likeRocksDb ? merge.apply(merged, own) : merge.apply(own, merged));
        }
        namespace = before;
    }

    /** Reports whether a value that is not null stands for none. */
    boolean isVacant(Object value) {
        return false;
    }

    final void writeChanges() throws IOException {
        List<Cell> changed = cells.takeChanged();
        for (int i = 0; i < changed.size(); i++) {
            Cell cell = cells.visit(changed, i);
            if (cell.value == null || isVacant(cell.value)) {
                cells.remove(cell);
                section.delete(backend.groupOf(cell.key), cell.key, cell.namespace);
            } else {
                section.put(backend.groupOf(cell.key), cell.key, cell.namespace, cell.value);
            }
            cell.stored = true;
        }
        if (!changed.isEmpty()) {
            section.writeHeaders(backend.getKeyGroupRange());
        }
    }

    final void dropCache() throws IOException {
        writeChanges();
        if (keepsKeys) {
            cells.stream().forEach(cell -> cell.value = DROPPED);
        } else {
            uncached += cells.stream().filter(cell -> cell.stored).count();
            cells = new CellMap();
        }
    }

    /** The state may change while the stream is consumed. */
    final Stream<Tuple2<Object, Object>> slots() throws IOException {
        if (uncached == 0) {
            return cells.stream().filter(c -> c.value != null).toList().stream()
                .map(c -> Tuple2.of(unpackKey(getKeySerializer(), c.key), unpackKey(namespaces, c.namespace)));
        }
        writeChanges();
        return StreamSupport.stream(backend.getKeyGroupRange().spliterator(), false)
            .flatMap(FunctionUtils.uncheckedFunction(group -> section.scan(group).keys().stream()))
            .map(FunctionUtils.uncheckedFunction(section::decodeKey)).map(parts -> Tuple2.of(parts[0], parts[1]));
    }

    static Object unpackKey(TypeSerializer serializer, Object cached) {
        return cached instanceof Packed packed ? Packed.deserialize(serializer, packed.bytes(), 0) : cached;
    }

    @Override
    public void clear() {
        write(null);
    }

    @Override
    public void setCurrentNamespace(Object next) {
        namespace = next;
    }

    @Override
    public TypeSerializer getKeySerializer() {
        return backend.getKeySerializer();
    }

    @Override
    public TypeSerializer getNamespaceSerializer() {
        return namespaces;
    }

    @Override
    public TypeSerializer getValueSerializer() {
        return codec.serializer;
    }

    @Override
    public byte[] getSerializedValue(byte[] slot, TypeSerializer keys, TypeSerializer spaces, TypeSerializer value) {
        throw Refusal.unsupported("queryable state");
    }

    @Override
    public StateIncrementalVisitor getStateIncrementalVisitor(int recommended) {
        return expiry.allow(recommended);
    }
}
