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
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.PriorityComparator;
import org.apache.flink.runtime.state.heap.HeapPriorityQueue;
import org.apache.flink.util.CloseableIterator;

/**
 * A queue of timers with the behaviour of the heap backend, and how it differs from the last snapshot. A timer that fires before the next
 * snapshot is never serialized.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Timers implements KeyedBackend.Queue {
    private static final int INITIAL_CAPACITY = 128;

    private final KeyedBackend backend;
    private final Section section;
    private final InternalPriorityQueue queue = new HeapPriorityQueue(PriorityComparator.forPriorityComparableObjects(), INITIAL_CAPACITY);
    // Each timer of the queue is in one of these maps, as its own key.
    private final Map<Object, Object> stored = new HashMap<>();
    private Map<Object, Object> added = new HashMap<>();
    /** Those that the table still has. */
    private List<Object> removed = new ArrayList<>();

    Timers(KeyedBackend backend, String name, TypeSerializer serializer) throws IOException {
        this.backend = backend;
        section = new Section(backend.table, name, Header.Kind.TIMERS, false, serializer);
        section.open(backend, () -> true, (key, none) -> {
            if (stored.putIfAbsent(key[0], key[0]) == null) {
                queue.add(key[0]);
            }
        }, none -> {});
    }

    private int groupOf(Object timer) {
        return backend.groupOf(((Keyed) timer).getKey());
    }

    /** Deletes first, because a timer may have been removed and added again. */
    @Override
    public void writeChanges() throws IOException {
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
        Object own = added.remove(timer);
        if (own == null && (own = stored.remove(timer)) != null) {
            removed.add(own);
        }
        return own;
    }

    @Override
    public boolean add(Object timer) {
        return !stored.containsKey(timer) && added.putIfAbsent(timer, timer) == null && queue.add(timer);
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
