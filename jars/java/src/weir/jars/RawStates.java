package weir.jars;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.RoundRobinOperatorStateRepartitioner;
import org.apache.flink.runtime.checkpoint.StateObjectCollection;
import org.apache.flink.runtime.state.DefaultOperatorStateBackend;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.KeyGroupRangeOffsets;
import org.apache.flink.runtime.state.KeyGroupsStateHandle;
import org.apache.flink.runtime.state.KeyedStateHandle;
import org.apache.flink.runtime.state.OperatorStateHandle;
import org.apache.flink.runtime.state.OperatorStreamStateHandle;
import org.apache.flink.runtime.state.StreamStateHandle;

/**
 * The raw state of a chain's operators: the streams that they write in snapshotState. Each is stored as a further entry of
 * OperatorStates, which has one state with a reserved name. The offsets of a keyed one are those of its key groups.
 */
final class RawStates {
    private static final String OPERATOR = "\0raw operator";
    /** The first key group follows it. */
    private static final String KEYED = "\0raw keyed ";

    /** By operator ID and earlier subtask. */
    private final Map<String, List<List<OperatorStateHandle>>> partitions = new HashMap<>();
    /** By operator ID, only for the subtask's own key groups. */
    private final Map<String, List<KeyedStateHandle>> keyed = new HashMap<>();
    private final TaskInfo info;

    RawStates(TaskInfo info) {
        this.info = info;
    }

    /** Returns the entries for an operator's streams, of which each may be null. */
    static List<OperatorStateHandle> entries(OperatorStateHandle operator, KeyedStateHandle keyed) {
        List<OperatorStateHandle> entries = new ArrayList<>();
        if (operator != null) {
            entries.add(handle(OPERATOR, offsets(operator), operator.getDelegateStateHandle()));
        }
        if (keyed != null) {
            KeyGroupsStateHandle groups = (KeyGroupsStateHandle) keyed;
            int first = groups.getKeyGroupRange().getStartKeyGroup(), last = groups.getKeyGroupRange().getEndKeyGroup();
            long[] offsets = IntStream.rangeClosed(first, last).mapToLong(groups::getOffsetForKeyGroup).toArray();
            entries.add(handle(KEYED + first, offsets, groups.getDelegateStateHandle()));
        }
        return entries;
    }

    private static OperatorStateHandle handle(String name, long[] offsets, StreamStateHandle bytes) {
        var state = new OperatorStateHandle.StateMetaInfo(offsets, OperatorStateHandle.Mode.SPLIT_DISTRIBUTE);
        return new OperatorStreamStateHandle(new HashMap<>(Map.of(name, state)), bytes);
    }

    private static long[] offsets(OperatorStateHandle handle) {
        return handle.getStateNameToPartitionOffsets().values().iterator().next().getOffsets();
    }

    /** Reverses entries, and reports whether the entry is one of them. */
    static boolean addTo(OperatorSubtaskState.Builder state, OperatorStateHandle entry) {
        String name = entry.getStateNameToPartitionOffsets().keySet().stream().findFirst().orElse("");
        StreamStateHandle bytes = entry.getDelegateStateHandle();
        if (name.equals(OPERATOR)) {
            state.setRawOperatorState(handle(DefaultOperatorStateBackend.DEFAULT_OPERATOR_STATE_NAME, offsets(entry), bytes));
        } else if (name.startsWith(KEYED)) {
            int first = Integer.parseInt(name.substring(KEYED.length()));
            long[] offsets = offsets(entry);
            state.setRawKeyedState(new KeyGroupsStateHandle(new KeyGroupRangeOffsets(first, first + offsets.length - 1, offsets), bytes));
        } else {
            return false;
        }
        return true;
    }

    /** Takes an entry of an earlier subtask if it is raw state, and reports whether it is. */
    boolean take(String id, int subtask, int parallelism, OperatorStateHandle entry) {
        OperatorSubtaskState.Builder state = OperatorSubtaskState.builder();
        boolean raw = addTo(state, entry);
        add(id, subtask, parallelism, state.build());
        return raw;
    }

    void add(String id, int subtask, int parallelism, OperatorSubtaskState state) {
        if (state.getRawOperatorState().hasState()) {
            partitions.computeIfAbsent(id, k -> new ArrayList<>(Collections.nCopies(parallelism, List.of())))
                .set(subtask, List.copyOf(state.getRawOperatorState()));
        }
        for (KeyedStateHandle handle : state.getRawKeyedState()) {
            KeyedStateHandle own = handle.getIntersection(KeyGroupRangeAssignment.computeKeyGroupRangeForOperatorIndex(
                info.getMaxNumberOfParallelSubtasks(), info.getNumberOfParallelSubtasks(), info.getIndexOfThisSubtask()));
            if (own != null) {
                keyed.computeIfAbsent(id, k -> new ArrayList<>()).add(own);
            }
        }
    }

    boolean hasPartitions(String id) {
        return partitions.containsKey(id);
    }

    /** Moves the subtask's share of an operator's state, by Flink's rules. */
    void restore(String id, OperatorSubtaskState.Builder to) {
        List<List<OperatorStateHandle>> all = partitions.remove(id);
        if (all != null) {
            all = RoundRobinOperatorStateRepartitioner.INSTANCE.repartitionState(all, all.size(), info.getNumberOfParallelSubtasks());
            to.setRawOperatorState(new StateObjectCollection<>(all.get(info.getIndexOfThisSubtask())));
        }
        if (keyed.containsKey(id)) {
            to.setRawKeyedState(new StateObjectCollection<>(keyed.remove(id)));
        }
    }
}
