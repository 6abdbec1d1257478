package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.runtime.state.InternalPriorityQueue;
import org.apache.flink.runtime.state.KeyGroupedInternalPriorityQueue;
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.PriorityComparator;
import org.apache.flink.runtime.state.heap.HeapPriorityQueue;
import org.apache.flink.streaming.api.operators.TimerSerializer;
import org.apache.flink.util.CloseableIterator;

/** A queue of timers, and how it differs from the last snapshot. A timer that fires before the next snapshot is never serialized. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Timers implements KeyGroupedInternalPriorityQueue {
    private static final int INITIAL_CAPACITY = 128;

    private final KeyedBackend backend;
    private final Section section;
    private final InternalPriorityQueue queue = new HeapPriorityQueue(PriorityComparator.forPriorityComparableObjects(), INITIAL_CAPACITY);
    /** Is null unless the queue copies its timers and compares their bytes, because RocksDB would differ from equals(). */
    private final TypeSerializer packer;
    // Each timer of the queue is in one of these maps, under its identity.
    private final Map<Object, Object> stored = new HashMap<>();
    private Map<Object, Object> added = new HashMap<>();
    /** The identities of those that the table still has. */
    private List<Object> removed = new ArrayList<>();

    Timers(KeyedBackend backend, String name, TypeSerializer serializer) throws IOException {
        this.backend = backend;
        boolean plain = serializer instanceof TimerSerializer timers && KeyTypes.isPlain(timers.getKeySerializer())
            && KeyTypes.isPlain(timers.getNamespaceSerializer());
        packer = backend.likeRocksDb && !plain ? serializer : null;
        section = new Section(backend.table, name, 1, serializer);
        section.open(backend, () -> true, (key, none) -> {
            if (stored.putIfAbsent(identity(key[0]), key[0]) == null) {
                queue.add(key[0]);
            }
        }, none -> {});
    }

    private Object identity(Object timer) {
        return packer == null ? timer : new Packed(Packed.serialize(packer, timer, backend.scratch), groupOf(timer));
    }

    /** Takes a timer or its identity. */
    private int groupOf(Object timer) {
        return timer instanceof Packed packed ? packed.group() : backend.groupOf(((Keyed) timer).getKey());
    }

    /** Deletes first, because a timer may have been removed and added again. */
    void writeChanges() throws IOException {
        for (Object timer : removed) {
            section.delete(groupOf(timer), timer);
        }
        for (Object timer : added.keySet()) {
            section.put(groupOf(timer), timer);
        }
        stored.putAll(added);
        added = new HashMap<>();
        removed = new ArrayList<>();
    }

    /** Returns the equal timer of the queue, or null. */
    private Object forget(Object timer) {
        Object identity = identity(timer), own = added.remove(identity);
        if (own == null && (own = stored.remove(identity)) != null) {
            removed.add(packer == null ? own : identity);
        }
        return own;
    }

    @Override
    public boolean add(Object timer) {
        Object identity = identity(timer), own = packer == null ? timer : packer.copy(timer);
        return !stored.containsKey(identity) && added.putIfAbsent(identity, own) == null && queue.add(own);
    }

    @Override
    public boolean remove(Object timer) {
        Object own = forget(timer);
        return own != null && queue.remove(own);
    }

    @Override
    public Object poll() {
        Object timer = queue.poll();
        if (timer != null) {
            forget(timer);
        }
        return timer;
    }

    @Override
    public Object peek() {
        return queue.peek();
    }

    @Override
    public boolean isEmpty() {
        return queue.isEmpty();
    }

    @Override
    public int size() {
        return queue.size();
    }

    @Override
    public void addAll(Collection timers) {
        if (timers != null) {
            timers.forEach(this::add);
        }
    }

    @Override
    public CloseableIterator iterator() {
        return queue.iterator();
    }

    @Override
    public Set getSubsetForKeyGroup(int group) {
        return Stream.concat(stored.values().stream(), added.values().stream())
            .filter(t -> groupOf(t) == group).collect(Collectors.toSet());
    }
}
