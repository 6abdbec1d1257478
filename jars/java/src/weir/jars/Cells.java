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
 * One keyed state: a cache of its values by key and namespace, and which of them Weir does not have yet. A mutable value that was read
 * counts as changed, because programs for Flink's heap backend may modify it without calling update().
 */
@SuppressWarnings({"unchecked", "rawtypes"})
abstract class Cells implements InternalKvState {
    StateDescriptor descriptor;
    KeyedBackend backend;
    private boolean keysChecked;
    private TypeSerializer namespaces;
    private TypeSerializer values;
    private boolean mutable;
    private Section section;
    private Expiry expiry;
    /** How many stored entries are not cached. While there are none, a miss needs no request. */
    private long uncached;
    private CellMap cells = new CellMap();
    private List<Cell> changed = new ArrayList<>();
    private Object namespace;

    void open(KeyedBackend owner, TypeSerializer namespaceSerializer, StateDescriptor declared) throws IOException {
        backend = owner;
        namespaces = namespaceSerializer;
        descriptor = declared;
        values = declared.getSerializer();
        mutable = !values.isImmutableType() || declared.getType() == StateDescriptor.Type.LIST;
        section = new Section(owner.table, declared.getName(), 2, owner.getKeySerializer(), namespaces, values);
        expiry = new Expiry(this, section, owner.getKeyGroupRange());
        uncached = section.open(owner, owner::hasRoom, parts -> add(parts[0], parts[1], parts[2]));
    }

    private Cell add(Object key, Object space, Object stored) {
        if (!keysChecked) {
            backend.checkEquals(getKeySerializer(), key, descriptor.getName());
            keysChecked = true;
        }
        Cell cell = cells.add(key, space);
        cell.value = stored;
        cell.stored = stored != null;
        return cell;
    }

    /** Returns null, or a cell without a value, if there is no entry. */
    private Cell find(Object key, Object space) {
        Cell cell = cells.get(key, space);
        if (cell != null || uncached == 0) {
            return cell;
        }
        try {
            cell = add(key, space, section.get(backend.groupOf(key), key, space));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        uncached -= cell.stored ? 1 : 0;
        return cell;
    }

    /** Returns the value of an entry that was just read from the table: the cached one, if there is one. */
    final Object current(Object key, Object space, Object stored) {
        Cell cell = cells.get(key, space);
        return cell == null ? stored : cell.value;
    }

    private Object key() {
        if (backend.getCurrentKey() == null) {
            throw new NullPointerException("No key set. This method should not be called outside of a keyed context.");
        }
        return backend.getCurrentKey();
    }

    private void touch(Cell cell) {
        if (cell.change < 0) {
            cell.change = changed.size();
            changed.add(cell);
        }
    }

    /** Returns null if there is no value. */
    final Object read() {
        Cell cell = find(key(), namespace);
        if (cell == null || cell.value == null) {
            return null;
        } else if (mutable) {
            touch(cell);
        }
        return cell.value;
    }

    /** null removes the value. */
    final void write(Object value) {
        write(key(), namespace, value);
    }

    /** Is write after read has returned before. That has marked a mutable value as changed already. */
    final void replace(Object before, Object value) {
        if (value != before || !mutable) {
            write(value);
        }
    }

    final void write(Object key, Object space, Object value) {
        Cell cell = find(key, space);
        if (value == null && (cell == null || !cell.stored)) {
            forget(cell);
            return;
        } else if (cell == null) {
            backend.groupOf(key); // refuses a key of another subtask now, and not at the next checkpoint
            cell = add(key, space, null);
        }
        cell.value = value;
        touch(cell);
    }

    /** Drops a cell that was never stored. It may be null. */
    private void forget(Cell cell) {
        if (cell == null) {
            return;
        }
        cells.remove(cell);
        if (cell.change >= 0) {
            Cell last = changed.get(changed.size() - 1);
            last.change = cell.change;
            changed.set(cell.change, last);
            changed.remove(changed.size() - 1);
        }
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
            write(read() == null ? merged : merge.apply(read(), merged));
        }
        namespace = before;
    }

    /** Reports whether a value that is not null stands for none. */
    boolean isVacant(Object value) {
        return false;
    }

    final void writeChanges() throws IOException {
        for (Cell cell : changed) {
            if (cell.value == null || isVacant(cell.value)) {
                cells.remove(cell);
                section.delete(backend.groupOf(cell.key), cell.key, cell.namespace);
            } else {
                section.put(backend.groupOf(cell.key), cell.key, cell.namespace, cell.value);
            }
            cell.stored = true;
            cell.change = -1;
        }
        if (!changed.isEmpty()) {
            section.writeHeaders(backend.getKeyGroupRange());
            changed = new ArrayList<>();
        }
    }

    final void dropCache() throws IOException {
        writeChanges();
        uncached += cells.stream().filter(cell -> cell.stored).count();
        cells = new CellMap();
    }

    /** The state may change while the stream is consumed. */
    final Stream<Tuple2<Object, Object>> slots() throws IOException {
        if (uncached == 0) {
            return cells.stream().filter(c -> c.value != null).map(c -> Tuple2.of(c.key, c.namespace)).toList().stream();
        }
        writeChanges();
        return StreamSupport.stream(backend.getKeyGroupRange().spliterator(), false)
            .flatMap(FunctionUtils.uncheckedFunction(group -> section.scan(group).keys().stream()))
            .map(FunctionUtils.uncheckedFunction(section::decodeKey)).map(parts -> Tuple2.of(parts[0], parts[1]));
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
        return values;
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
