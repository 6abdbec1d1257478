package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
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
        credit -= REQUEST_COST;
        try {
            if (done < keys.size()) {
                done += section.read(keys.subList(done, keys.size()), (key, stored) -> {
                    Object value = cells.current(key[0], key[1], stored);
                    credit -= value instanceof Map map ? map.size() : value instanceof List list ? list.size() : 0;
                    if (value != null) {
                        entries.add(new StateEntry.SimpleStateEntry(key[0], key[1], value));
                    }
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

    @Override
    public void remove(StateEntry entry) {
        update(entry, null);
    }

    /** Flink offers a copy of a map even if nothing in it has expired. */
    @Override
    public void update(StateEntry entry, Object value) {
        if (!(value instanceof Map rest && rest.size() == ((Map) entry.getState()).size())) {
            cells.write(entry.getKey(), entry.getNamespace(), value);
        }
    }
}
