package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.PriorityComparable;
import org.apache.flink.runtime.state.heap.AbstractHeapPriorityQueueElement;
import org.apache.flink.runtime.state.heap.HeapPriorityQueue;
import org.apache.flink.util.CloseableIterator;

/** A queue of timers with the behaviour of RocksDB. Each key group has a PageTree of serialized timers, which begin with their time. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class PackedTimers implements KeyedBackend.Queue {
    private static final class Group extends AbstractHeapPriorityQueueElement {
        PageTree tree;
        /** The first timer and its bytes; both null if there is none. */
        PriorityComparable first;
        byte[] firstBytes;
        boolean changed;
    }

    private final KeyedBackend backend;
    private final TypeSerializer serializer;
    private final Section section;
    private final int firstGroup;
    private final List<Group> groups = new ArrayList<>();
    /** All groups by their first timers, the empty ones last. */
    private final HeapPriorityQueue<Group> due = new HeapPriorityQueue<>((a, b) -> a.first == null || b.first == null
        ? Boolean.compare(a.first == null, b.first == null) : a.first.comparePriorityTo(b.first), 1);

    PackedTimers(KeyedBackend backend, String name, TypeSerializer serializer) throws IOException {
        this.backend = backend;
        this.serializer = serializer;
        firstGroup = backend.getKeyGroupRange().getStartKeyGroup();
        section = new Section(backend.table, name, Header.Kind.TIMERS, true, serializer);
        section.migrate(backend);
        for (byte[] root : backend.table.ofGroups(backend.getKeyGroupRange(), name, StateTable.ENTRY)) {
            Group group = new Group();
            PageTree.Store pages = section.pages(firstGroup + groups.size());
            group.tree = root == null ? new PageTree(pages) : new PageTree(pages, root);
            groups.add(group);
            due.add(group);
            findFirst(group);
        }
    }

    private Object unpack(byte[] timer) {
        return Packed.deserialize(serializer, timer, 0);
    }

    private void findFirst(Group group) {
        group.firstBytes = group.tree.size() == 0 ? null : group.tree.after(null, 1).get(0).key();
        group.first = group.firstBytes == null ? null : (PriorityComparable) unpack(group.firstBytes);
        due.adjustModifiedElement(group);
    }

    private boolean change(Object timer, byte[] value) {
        Group group = groups.get(backend.groupOf(((Keyed) timer).getKey()) - firstGroup);
        return change(group, Packed.serialize(serializer, timer, backend.scratch), value);
    }

    /** value is null to remove the timer. Reports whether the head of the queue has changed. */
    private boolean change(Group group, byte[] timer, byte[] value) {
        Object head = peek();
        if (group.tree.put(timer, value)) {
            group.changed = true;
            if (group.first == null || Arrays.compareUnsigned(timer, group.firstBytes) <= 0) {
                findFirst(group);
            }
        }
        return head != peek();
    }

    @Override
    public void writeChanges() throws IOException {
        for (int i = 0; i < groups.size(); i++) {
            if (groups.get(i).changed) {
                section.putTimers(firstGroup + i, groups.get(i).tree);
                groups.get(i).changed = false;
            }
        }
    }

    @Override
    public void dropCache() {
        groups.forEach(group -> group.tree.dropCache());
    }

    @Override
    public boolean add(Object timer) {
        return change(timer, Packed.NOTHING);
    }

    @Override
    public boolean remove(Object timer) {
        return change(timer, null);
    }

    @Override
    public Object poll() {
        Object timer = peek();
        if (timer != null) {
            change(due.peek(), due.peek().firstBytes, null);
        }
        return timer;
    }

    @Override
    public Object peek() {
        return due.peek().first;
    }

    @Override
    public boolean isEmpty() {
        return peek() == null;
    }

    @Override
    public int size() {
        return (int) Math.min(Integer.MAX_VALUE, groups.stream().mapToLong(group -> group.tree.size()).sum());
    }

    @Override
    public void addAll(Collection timers) {
        if (timers != null) {
            timers.forEach(this::add);
        }
    }

    @Override
    public CloseableIterator iterator() {
        return CloseableIterator.adapterForIterator(new Iterator<Object>() {
            private int group;
            private byte[] last;
            private Iterator<PageTree.Item> ahead = List.<PageTree.Item>of().iterator();

            @Override
            public boolean hasNext() {
                while (!ahead.hasNext() && group < groups.size()) {
                    ahead = groups.get(group).tree.after(last, PageTree.BATCH).iterator();
                    group += ahead.hasNext() ? 0 : 1;
                    last = null;
                }
                return ahead.hasNext();
            }

            @Override
            public Object next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                last = ahead.next().key();
                return unpack(last);
            }
        });
    }

    @Override
    public Set getSubsetForKeyGroup(int group) {
        Set<Object> timers = new HashSet<>();
        groups.get(group - firstGroup).tree.forEach(timer -> timers.add(unpack(timer.key())));
        return timers;
    }
}
