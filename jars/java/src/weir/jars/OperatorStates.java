package weir.jars;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.PrioritizedOperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.RoundRobinOperatorStateRepartitioner;
import org.apache.flink.runtime.checkpoint.StateObjectCollection;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.OperatorStateHandle;
import org.apache.flink.runtime.state.OperatorStreamStateHandle;
import org.apache.flink.runtime.state.memory.ByteStreamStateHandle;

/**
 * The list, union and broadcast states of a chain, as Flink's backend writes them. A restored subtask gets those of all earlier
 * subtasks, whatever chain its operators were in, and takes its share by Flink's rules. operatorstate.go also reads this format.
 */
final class OperatorStates {
    /** The earlier parallelism of an operator, and those of its subtasks whose input had ended. */
    private record Ends(int parallelism, BitSet subtasks) {
        Ends(int parallelism) {
            this(parallelism, new BitSet());
        }

        boolean all() {
            return subtasks.cardinality() == parallelism;
        }

        boolean include(TaskInfo subtask) {
            return all() || parallelism == subtask.getNumberOfParallelSubtasks() && subtasks.get(subtask.getIndexOfThisSubtask());
        }
    }

    private final TaskInfo info;
    final long checkpoint;
    private final RawStates raw;
    private boolean concluded;
    /** Is null if the chain's head has left no state. */
    private Ends ofHead;
    /** By ID, for the operators with state. They may have been in different chains. */
    private final Map<String, Ends> ends = new HashMap<>();
    /** By operator ID and earlier subtask. */
    private final Map<String, List<List<OperatorStateHandle>>> handles = new HashMap<>();
    /** The names of the operators that have any state, keyed state included, by ID. */
    private final Map<String, String> stateful = new HashMap<>();
    /** The operator that starts as in a new job; null for none. */
    private OperatorID fresh;

    /** Reads the checkpoint's ID, which is 0 for none, and what earlier subtasks have written. */
    OperatorStates(TaskInfo info, DataInputDeserializer in) throws IOException {
        this.info = info;
        raw = new RawStates(info);
        checkpoint = in.readLong();
        for (int n = in.readInt(); n > 0; n--) {
            boolean head = in.readBoolean();
            DataInputDeserializer part = new DataInputDeserializer(Wire.readBytes(in));
            int subtask = part.readInt(), parallelism = part.readInt(), ending = part.readByte();
            concluded |= ending == Protocol.ENDING_CONCLUDED || ending == Protocol.ENDING_DRAINED;
            boolean ended = ending == Protocol.ENDING_ENDED || ending == Protocol.ENDING_CONCLUDED;
            if (head) {
                ofHead = ofHead == null ? new Ends(parallelism) : ofHead;
                ofHead.subtasks.set(subtask, ended);
            }
            while (part.available() > 0) {
                String id = Wire.readText(part);
                ends.computeIfAbsent(id, k -> new Ends(parallelism)).subtasks.set(subtask, ended);
                read(id, subtask, parallelism, part);
            }
        }
    }

    /** Takes the state of an operator from a savepoint of Flink. */
    void add(OperatorID id, OperatorState saved, boolean head) {
        List<List<OperatorStateHandle>> all = new ArrayList<>(Collections.nCopies(saved.getParallelism(), List.of()));
        saved.getSubtaskStates().forEach((subtask, state) -> all.set(subtask, List.copyOf(state.getManagedOperatorState())));
        handles.put(id.toHexString(), all);
        saved.getSubtaskStates().forEach((subtask, state) -> raw.add(id.toHexString(), subtask, saved.getParallelism(), state));
        if (head) {
            ofHead = new Ends(saved.getParallelism());
            ofHead.subtasks.set(0, saved.getParallelism(), saved.isFullyFinished());
        }
    }

    /**
     * Lets a source that has no state start as in a new job, because it would take empty state for its position. It was added to the
     * job, or Flink has dropped its state at its end. Other operators always get the checkpoint's ID, by which sinks name transactions.
     */
    void startFreshUnlessSaved(OperatorID source) {
        String id = source.toHexString();
        if (!raw.hasPartitions(id) && handles.getOrDefault(id, List.of()).stream().allMatch(List::isEmpty)) {
            fresh = source;
        }
    }

    boolean concluded() {
        return concluded;
    }

    /** Reports whether all earlier subtasks had reached the end of their input. */
    boolean allFinished() {
        return ofHead != null && ofHead.all();
    }

    /** Reports whether this subtask continues one that had reached the end of its input. */
    boolean finished() {
        return ofHead != null && ofHead.include(info);
    }

    /** Is finished() for one operator. It returns the given answer for an operator without state. */
    boolean finished(OperatorID id, boolean stateless) {
        Ends own = ends.get(id.toHexString());
        return own == null ? stateless : own.include(info);
    }

    /** Returns the snapshot of a subtask, given what {@link #write} has written for its operators. It is empty if it says nothing. */
    static DataOutputSerializer snapshot(TaskInfo info, int ending, DataOutputSerializer operators) throws IOException {
        DataOutputSerializer out = Wire.buffer();
        if (ending != Protocol.ENDING_NONE || operators.length() > 0) {
            out.writeInt(info.getIndexOfThisSubtask());
            out.writeInt(info.getNumberOfParallelSubtasks());
            out.writeByte(ending);
            out.write(operators.getSharedBuffer(), 0, operators.length());
        }
        return out;
    }

    /** Adds a stateful operator to a snapshot. handle is null if it has only keyed state. */
    static void write(DataOutputSerializer out, OperatorID id, String name, OperatorStateHandle handle) throws IOException {
        Wire.writeText(out, id.toHexString());
        Wire.writeText(out, name);
        out.writeBoolean(handle != null);
        if (handle == null) {
            return;
        }
        out.writeInt(handle.getStateNameToPartitionOffsets().size());
        for (var state : handle.getStateNameToPartitionOffsets().entrySet()) {
            Wire.writeText(out, state.getKey());
            Wire.writeText(out, state.getValue().getDistributionMode().name());
            out.writeInt(state.getValue().getOffsets().length);
            for (long offset : state.getValue().getOffsets()) {
                out.writeLong(offset);
            }
        }
        try (InputStream bytes = handle.openInputStream()) {
            Wire.writeBytes(out, bytes.readAllBytes());
        }
    }

    private void read(String id, int subtask, int parallelism, DataInputDeserializer in) throws IOException {
        stateful.put(id, Wire.readText(in));
        if (!in.readBoolean()) {
            return;
        }
        OperatorStateHandle handle = readHandle(in);
        if (!raw.take(id, subtask, parallelism, handle)) {
            handles.computeIfAbsent(id, k -> new ArrayList<>(Collections.nCopies(parallelism, List.of()))).set(subtask, List.of(handle));
        }
    }

    /** Reads the rest of an entry that has a handle. */
    static OperatorStateHandle readHandle(DataInputDeserializer in) throws IOException {
        Map<String, OperatorStateHandle.StateMetaInfo> states = new HashMap<>();
        for (int n = in.readInt(); n > 0; n--) {
            String name = Wire.readText(in);
            OperatorStateHandle.Mode mode = OperatorStateHandle.Mode.valueOf(Wire.readText(in));
            long[] offsets = new long[in.readInt()];
            for (int i = 0; i < offsets.length; i++) {
                offsets[i] = in.readLong();
            }
            states.put(name, new OperatorStateHandle.StateMetaInfo(offsets, mode));
        }
        return new OperatorStreamStateHandle(states, new ByteStreamStateHandle(UUID.randomUUID().toString(), Wire.readBytes(in)));
    }

    /** Refuses state that belongs to none of these operators. */
    void checkClaimed(Set<String> operators) {
        stateful.forEach((id, name) -> {
            if (!operators.contains(id)) {
                throw new Refusal("the checkpoint has state of operator \"" + name + "\" (" + id + "), which the job does not have: "
                    + "keep its uid, or drop the state with --allow-non-restored-state");
            }
        });
    }

    PrioritizedOperatorSubtaskState restored(OperatorID id) {
        if (checkpoint == 0 || id.equals(fresh)) {
            return PrioritizedOperatorSubtaskState.emptyNotRestored();
        }
        OperatorSubtaskState.Builder state = OperatorSubtaskState.builder();
        raw.restore(id.toHexString(), state);
        List<List<OperatorStateHandle>> all = handles.remove(id.toHexString());
        if (all != null) {
            all = RoundRobinOperatorStateRepartitioner.INSTANCE.repartitionState(all, all.size(), info.getNumberOfParallelSubtasks());
            state.setManagedOperatorState(new StateObjectCollection<>(all.get(info.getIndexOfThisSubtask())));
        }
        return new PrioritizedOperatorSubtaskState.Builder(state.build(), List.of(), checkpoint).build();
    }
}
