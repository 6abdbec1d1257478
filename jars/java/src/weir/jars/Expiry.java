package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.StateEntry;
import org.apache.flink.runtime.state.internal.InternalKvState;
import org.apache.flink.runtime.state.ttl.TtlStateFactory;
import org.apache.flink.runtime.state.ttl.TtlValue;

/**
 * Lets the cleanup of a TTL walk through the stored entries of a state, again and again. Flink asks for a visitor at each access to the
 * state. Most get an empty one, so that entries are read in batches.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Expiry implements InternalKvState.StateIncrementalVisitor {
    /** What a request to Weir costs, in entries. */
    private static final int REQUEST_COST = 256;
    /** How many keys Weir scans for the cost of one entry. */
    private static final int SCANNED_PER_ENTRY = 8;

    /** A state whose values may be trees. The cleanup gets those in parts, each as if it were a whole list or map. */
    interface Paged {
        /** Returns how many entries of a tree make a part. */
        int partSize();

        Object unpackPart(List<PageTree.Item> part);

        /** Replaces a part by what the cleanup has left of it, which is null for nothing. */
        void retain(Cells.Slot slot, List<PageTree.Item> part, Object rest);
    }

    /** part is null for a whole value. */
    private record Visit(Cells.Slot slot, List<PageTree.Item> part, Object value) implements StateEntry {
        @Override
        public Object getKey() {
            return slot.key();
        }

        @Override
        public Object getNamespace() {
            return slot.namespace();
        }

        @Override
        public Object getState() {
            return value;
        }
    }

    /** A tree that was visited up to a key. */
    private record Unfinished(Cells.Slot slot, byte[] key) {}

    private final Deque<Unfinished> unfinished = new ArrayDeque<>();
    private final Cells cells;
    private final Section section;
    private final KeyGroupRange groups;
    private int nextGroup;
    private List<byte[]> keys = List.of();
    private int done;
    /** The entries that may be visited now. */
    private long credit;

    Expiry(Cells cells, Section section, KeyGroupRange groups) {
        this.cells = cells;
        this.section = section;
        this.groups = groups;
    }

    /** Weir has neither full snapshots nor a compaction filter, so the incremental cleanup takes their place. */
    static void replaceCleanups(StateDescriptor descriptor) {
        StateTtlConfig ttl = descriptor.getTtlConfig();
        var cleanups = ttl.getCleanupStrategies();
        if (ttl.isEnabled() && cleanups.getIncrementalCleanupStrategy() == null
            && (cleanups.inFullSnapshot() || cleanups.inRocksdbCompactFilter())) {
            descriptor.enableTimeToLive(StateTtlConfig.newBuilder(ttl.getTimeToLive()).setUpdateType(ttl.getUpdateType())
                .setStateVisibility(ttl.getStateVisibility()).build());
        }
    }

    /** Adds or removes the timestamps of a TTL if only one of two serializers has them. New ones say that the value was just written. */
    static Object convert(Object value, TypeSerializer from, TypeSerializer to) {
        boolean had = TtlStateFactory.TtlSerializer.isTtlStateSerializer(from);
        if (had == TtlStateFactory.TtlSerializer.isTtlStateSerializer(to)) {
            return value;
        }
        long now = System.currentTimeMillis();
        UnaryOperator<Object> one = v -> had ? ((TtlValue) v).getUserValue() : new TtlValue(v, now);
        TypeSerializer timed = had ? from : to;
        if (timed instanceof ListSerializer) {
            ((List) value).replaceAll(one);
        } else if (timed instanceof MapSerializer) {
            ((Map) value).replaceAll((key, v) -> one.apply(v));
        } else {
            return one.apply(value);
        }
        return value;
    }

    Expiry allow(int entries) {
        credit += entries;
        return this;
    }

    @Override
    public boolean hasNext() {
        return credit > 0;
    }

    @Override
    public Collection nextEntries() {
        List<StateEntry> entries = new ArrayList<>();
        if (!unfinished.isEmpty()) {
            Unfinished next = unfinished.pop();
            visit(next.slot, cells.cached(next.slot), next.key, entries);
            return entries;
        }
        credit -= REQUEST_COST;
        try {
            if (done < keys.size()) {
                done += section.read(keys.subList(done, keys.size()), (key, stored) -> {
                    Cells.Slot slot = cells.slot(key[0], key[1]);
                    visit(slot, cells.current(slot, stored), null, entries);
                });
            } else {
                StateTable.Scan scan = section.scan(groups.getKeyGroupId(nextGroup));
                nextGroup = (nextGroup + 1) % groups.getNumberOfKeyGroups();
                keys = scan.keys();
                done = 0;
                credit -= scan.visited() / SCANNED_PER_ENTRY;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entries;
    }

    /** Adds a cached value, if there is one. Of a tree it adds the part after a key, or the first for null. */
    private void visit(Cells.Slot slot, Object cached, byte[] after, List<StateEntry> to) {
        Visit visit;
        if (cached instanceof PageTree tree && cells instanceof Paged paged) {
            List<PageTree.Item> part = tree.after(after, paged.partSize());
            if (part.size() == paged.partSize()) {
                unfinished.push(new Unfinished(slot, part.get(part.size() - 1).key()));
            }
            visit = part.isEmpty() ? null : new Visit(slot, part, paged.unpackPart(part));
        } else {
            visit = cached == null ? null : new Visit(slot, null, cells.unpack(cached));
        }
        if (visit != null) {
            credit -= visit.value instanceof Map map ? map.size() : visit.value instanceof List list ? list.size() : 0;
            to.add(visit);
        }
    }

    @Override
    public void remove(StateEntry entry) {
        update(entry, null);
    }

    /** Flink offers a copy of a map even if nothing in it has expired. */
    @Override
    public void update(StateEntry entry, Object value) {
        Visit visit = (Visit) entry;
        if (visit.part != null) {
            ((Paged) cells).retain(visit.slot, visit.part, value);
        } else if (!(value instanceof Map rest && rest.size() == ((Map) visit.value).size())) {
            cells.store(visit.slot, value == null ? null : cells.pack(value));
        }
    }
}
