package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.runtime.state.InternalPriorityQueue;
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.PriorityComparator;
import org.apache.flink.runtime.state.heap.HeapPriorityQueue;
import org.apache.flink.streaming.api.operators.TimerHeapInternalTimer;
import org.apache.flink.util.CloseableIterator;
import weir.jars.CellMap.Cell;

/**
 * A queue of timers with the behaviour of the heap backend, and how it differs from the last snapshot. A timer that fires before the next
 * snapshot is never serialized.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Timers implements KeyedBackend.Queue {
    private static final int INITIAL_CAPACITY = 128;

    /** A timer without its key. */
    private record Due(long time, Object namespace) {}

    private final KeyedBackend backend;
    private final Section section;
    private final InternalPriorityQueue queue = new HeapPriorityQueue(PriorityComparator.forPriorityComparableObjects(), INITIAL_CAPACITY);
    /** Has each timer of the queue as a key. */
    private final CellMap cells = new CellMap();
    private final Forecast<Due> forecast = new Forecast<>();
    /** Those that the table still has. */
    private List<Cell> removed = new ArrayList<>();

    Timers(KeyedBackend backend, String name, TypeSerializer serializer) throws IOException {
        this.backend = backend;
        section = new Section(backend.table, name, Header.Kind.TIMERS, false, serializer);
        section.open(backend, () -> true, (key, none) -> {
            if (cells.get(key[0], null) == null) {
                cells.add(key[0], null).stored = true;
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
        for (int i = 0; i < removed.size(); i++) {
            Object timer = visit(removed, i).key;
            section.delete(groupOf(timer), timer);
        }
        List<Cell> added = cells.takeChanged();
        for (int i = 0; i < added.size(); i++) {
            Cell cell = visit(added, i);
            section.put(groupOf(cell.key), cell.key);
            cell.stored = true;
        }
        removed = new ArrayList<>();
    }

    /** Is CellMap.visit, which also preloads what the timers refer to. */
    private Cell visit(List<Cell> list, int index) {
        Cell cell = cells.visit(list, index);
        if (index % CellMap.PRELOADED == 0) {
            list.subList(index, Math.min(index + CellMap.PRELOADED, list.size())).forEach(this::preload);
        }
        return cell;
    }

    private void preload(Cell cell) {
        if (cell != null && cell.key instanceof TimerHeapInternalTimer timer) {
            cells.preload(timer.getKey());
            cells.preload(timer.getNamespace());
        }
    }

    /** Returns the equal timer of the queue, or null. */
    private Object forget(Object timer) {
        Cell cell = cells.get(timer, null);
        if (cell == null) {
            return null;
        }
        cells.remove(cell);
        if (cell.stored) {
            removed.add(cell);
        }
        return cell.key;
    }

    @Override
    public void expect(List<Object> keys) {
        for (Due due : forecast.next()) {
            List<Object> expected = new ArrayList<>(keys.size());
            for (Object key : keys) {
                expected.add(new TimerHeapInternalTimer(due.time, key, due.namespace));
            }
            for (Cell cell : cells.preload(expected, null)) {
                preload(cell);
            }
        }
    }

    @Override
    public boolean add(Object timer) {
        if (backend.sampling && cells.isLarge() && timer instanceof TimerHeapInternalTimer added) {
            forecast.note(added.getKey(), new Due(added.getTimestamp(), added.getNamespace()));
        }
        if (cells.get(timer, null) != null) {
            return false;
        }
        cells.markChanged(cells.add(timer, null));
        return queue.add(timer);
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
        return cells.stream().map(cell -> cell.key).filter(t -> groupOf(t) == group).collect(Collectors.toSet());
    }
}
