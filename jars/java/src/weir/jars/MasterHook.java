package weir.jars;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.MasterState;
import org.apache.flink.runtime.checkpoint.MasterTriggerRestoreHook;
import org.apache.flink.runtime.checkpoint.hooks.MasterHooks;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.operators.coordination.OperatorEvent;
import org.apache.flink.streaming.api.checkpoint.WithMasterCheckpointHook;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.UdfStreamOperatorFactory;
import org.apache.flink.util.FlinkException;
import org.apache.flink.util.concurrent.FutureUtils;
import org.apache.flink.util.function.FunctionUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the hook of a WithMasterCheckpointHook as the coordinator of its operator, so that it is triggered before the sources. As on
 * Flink, state belongs to a hook's identifier, and only the first hook with an identifier is called.
 */
final class MasterHook implements OperatorCoordinator {
    /** Is part of the Graph, so its names must not change. */
    record Factory(OperatorID id, WithMasterCheckpointHook<?> function) implements OperatorCoordinator.Provider {
        @Override
        public OperatorID getOperatorId() {
            return id;
        }

        @Override
        public OperatorCoordinator create(Context context) {
            return new MasterHook(function.createMasterTriggerRestoreHook());
        }
    }

    /** Begins the state. If the hook has any, its identifier, its bytes and their version follow. */
    private static final byte[] MAGIC = "\0master hook".getBytes(StandardCharsets.US_ASCII);
    private static final Logger LOG = LoggerFactory.getLogger(MasterHooks.class);

    private final MasterTriggerRestoreHook<?> hook;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private boolean first;

    MasterHook(MasterTriggerRestoreHook<?> hook) {
        this.hook = hook;
    }

    /** Returns null for an operator without a hook. */
    static WithMasterCheckpointHook<?> of(StreamNode node) {
        return node.getOperatorFactory() instanceof UdfStreamOperatorFactory<?> udf
            && udf.getUserFunction() instanceof WithMasterCheckpointHook<?> function ? function : null;
    }

    /** Reports whether the state of a coordinator is that of a hook. */
    static boolean isState(byte[] saved) {
        return Arrays.equals(Arrays.copyOf(saved, MAGIC.length), MAGIC);
    }

    /** Returns what the state of any coordinator has for hooks. */
    static List<MasterState> states(byte[] saved) throws IOException {
        if (!isState(saved) || saved.length == MAGIC.length) {
            return List.of();
        }
        DataInputDeserializer in = new DataInputDeserializer(saved, MAGIC.length, saved.length - MAGIC.length);
        return List.of(new MasterState(Wire.readText(in), Wire.readBytes(in), in.readInt()));
    }

    /** Resets and restores all hooks of a job. */
    static void restore(List<MasterHook> all, List<MasterState> states, Protocol.StartRequest start, boolean dropUnclaimed)
        throws FlinkException {
        Map<String, MasterTriggerRestoreHook<?>> hooks = new LinkedHashMap<>();
        all.forEach(one -> one.first = hooks.putIfAbsent(one.hook.getIdentifier(), one.hook) == null);
        if (!dropUnclaimed) {
            checkClaimed(states, hooks.keySet());
        }
        if (start.fresh()) {
            MasterHooks.reset(hooks.values(), LOG);
        }
        if (start.checkpoint() != 0) {
            MasterHooks.restoreMasterHooks(hooks, states, start.checkpoint(), true, LOG);
        }
    }

    static void checkClaimed(List<MasterState> states, Set<String> identifiers) {
        for (MasterState state : states) {
            if (!identifiers.contains(state.name())) {
                throw new Refusal("the savepoint has state of the master hook \"" + state.name() + "\", which the job does not have: "
                    + "keep its identifier, or drop the state with --allow-non-restored-state");
            }
        }
    }

    @Override
    public void checkpointCoordinator(long checkpoint, CompletableFuture<byte[]> result) {
        CompletableFuture<MasterState> state = !first ? CompletableFuture.completedFuture(null)
            : MasterHooks.triggerHook(hook, checkpoint, System.currentTimeMillis(), threads);
        FutureUtils.forward(state.thenApply(FunctionUtils.uncheckedFunction(MasterHook::encode)), result);
    }

    private static byte[] encode(MasterState state) throws IOException {
        DataOutputSerializer out = Wire.buffer();
        out.write(MAGIC);
        if (state != null) {
            Wire.writeText(out, state.name());
            Wire.writeBytes(out, state.bytes());
            out.writeInt(state.version());
        }
        return out.getCopyOfBuffer();
    }

    @Override
    public void close() {
        threads.shutdownNow();
        MasterHooks.close(first ? List.of(hook) : List.of(), LOG);
    }

    // A hook has no part in the following.

    @Override
    public void start() {}

    @Override
    public void resetToCheckpoint(long checkpoint, byte[] state) {}

    @Override
    public void notifyCheckpointComplete(long checkpoint) {}

    @Override
    public void handleEventFromOperator(int subtask, int attempt, OperatorEvent event) {}

    @Override
    public void subtaskReset(int subtask, long checkpoint) {}

    @Override
    public void executionAttemptFailed(int subtask, int attempt, Throwable reason) {}

    @Override
    public void executionAttemptReady(int subtask, int attempt, SubtaskGateway gateway) {}
}
