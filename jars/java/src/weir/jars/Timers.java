package weir.jars;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.runtime.state.KeyGroupedInternalPriorityQueue;
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.heap.HeapPriorityQueueSetFactory;
import org.apache.flink.util.CloseableIterator;

/** A queue of timers, and how it differs from the last snapshot. A timer that fires before the next snapshot is never serialized. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Timers implements KeyGroupedInternalPriorityQueue {
    private static final int INITIAL_CAPACITY = 128;

    private final KeyedBackend backend;
    private final Section section;
    private final KeyGroupedInternalPriorityQueue queue;
    /** True for a timer that was added, and false for one that was removed. */
    private Map<Object, Boolean> changes = new HashMap<>();

    Timers(KeyedBackend backend, String name, TypeSerializer serializer) throws IOException {
        this.backend = backend;
        section = new Section(backend.table, name, 1, serializer);
        queue = new HeapPriorityQueueSetFactory(backend.getKeyGroupRange(), backend.groups(), INITIAL_CAPACITY).create(name, serializer);
        section.open(backend, () -> true, parts -> queue.add(parts[0]));
    }

    /** A change cancels the opposite one. */
    private void note(Object timer, boolean added) {
        if (changes.remove(timer) == null) {
            changes.put(timer, added);
        }
    }

    void writeChanges() throws IOException {
        for (var change : changes.entrySet()) {
            int group = backend.groupOf(((Keyed) change.getKey()).getKey());
            if (change.getValue()) {
                section.put(group, change.getKey());
            } else {
                section.delete(group, change.getKey());
            }
        }
        changes = new HashMap<>();
    }

    @Override
    public boolean add(Object timer) {
        int before = queue.size();
        boolean headChanged = queue.add(timer);
        if (queue.size() != before) {
            note(timer, true);
        }
        return headChanged;
    }

    @Override
    public boolean remove(Object timer) {
        int before = queue.size();
        boolean headChanged = queue.remove(timer);
        if (queue.size() != before) {
            note(timer, false);
        }
        return headChanged;
    }

    @Override
    public Object poll() {
        Object timer = queue.poll();
        if (timer != null) {
            note(timer, false);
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
        return queue.getSubsetForKeyGroup(group);
    }
}
