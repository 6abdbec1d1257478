import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.apache.flink.api.common.functions.AbstractRichFunction;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.runtime.checkpoint.MasterTriggerRestoreHook;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.CoordinationRequest;
import org.apache.flink.runtime.operators.coordination.CoordinationRequestHandler;
import org.apache.flink.runtime.operators.coordination.CoordinationResponse;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.operators.coordination.OperatorEvent;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.StateInitializationContext;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.ListCheckpointed;
import org.apache.flink.streaming.api.checkpoint.WithMasterCheckpointHook;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.CoordinatedOperatorFactory;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperatorFactory;
import org.apache.flink.streaming.api.operators.SimpleOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamingRuntimeContext;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.ExceptionUtils;
import org.apache.flink.util.Preconditions;
import org.apache.flink.util.SerializedValue;
import org.apache.flink.util.concurrent.FutureUtils;

/**
 * Uses requests to a coordinator, a global aggregate, a master hook, raw state and three inputs, and writes what they have added up to.
 * The first argument is a directory. The job reads half of its numbers and prints a savepoint, unless the second argument is one. It
 * then resumes at another parallelism. If the directory has the file "fail", the coordinator fails once while a subtask waits for it.
 */
public class Masters {
    private static final long NUMBERS = 400;

    private static void write(String dir, String line) throws IOException {
        Files.writeString(Files.createTempFile(Files.createDirectories(Path.of(dir, "out")), "", ""), line + "\n");
    }

    /** Its state is the ID of its checkpoint, for which it also leaves a file. */
    record Hook(String dir) implements MasterTriggerRestoreHook<String>, SimpleVersionedSerializer<String> {
        @Override
        public String getIdentifier() {
            return "hook";
        }

        @Override
        public CompletableFuture<String> triggerCheckpoint(long checkpoint, long time, Executor executor) {
            return FutureUtils.supplyAsync(() -> Files.writeString(Path.of(dir, "" + checkpoint), "").getFileName().toString(), executor);
        }

        @Override
        public void restoreCheckpoint(long checkpoint, String state) throws IOException {
            Path file = Files.createDirectories(Path.of(dir, "out")).resolve("hook " + state.equals(checkpoint + " of version 7"));
            Files.writeString(file, file.getFileName() + "\n");
        }

        @Override
        public SimpleVersionedSerializer<String> createCheckpointDataSerializer() {
            return this;
        }

        @Override
        public int getVersion() {
            return 7;
        }

        @Override
        public byte[] serialize(String state) {
            return state.getBytes();
        }

        @Override
        public String deserialize(int version, byte[] state) {
            return new String(state) + " of version " + version;
        }
    }

    static class Greatest implements AggregateFunction<Long, Long, String> {
        @Override
        public Long createAccumulator() {
            return -1L;
        }

        @Override
        public Long add(Long n, Long greatest) {
            return merge(n, greatest);
        }

        @Override
        public Long merge(Long a, Long b) {
            return Math.max(a, b);
        }

        @Override
        public String getResult(Long greatest) {
            return "the greatest is " + greatest;
        }

        static String update(RuntimeContext context, long n) throws IOException {
            return ((StreamingRuntimeContext) context).getGlobalAggregateManager().updateGlobalAggregate("greatest", n, new Greatest());
        }
    }

    /** Updates the aggregate on its own thread, with and without the checkpoint lock. */
    static class Numbers extends AbstractRichFunction
        implements Legacy.Source<Long>, ListCheckpointed<Long>, WithMasterCheckpointHook<String> {
        private final String dir;
        private final long end;
        private long next;
        private volatile boolean cancelled;

        Numbers(String dir, long end) {
            this.dir = dir;
            this.end = end;
        }

        @Override
        public void run(SourceContext<Long> context) throws Exception {
            while (next < end && !cancelled) {
                synchronized (context.getCheckpointLock()) {
                    Greatest.update(getRuntimeContext(), next);
                    context.collect(next++);
                }
                Thread.sleep(10);
            }
            Files.writeString(Path.of(dir, "read"), Greatest.update(getRuntimeContext(), 0));
            while (end < NUMBERS && !cancelled) {
                Thread.sleep(20);
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
        }

        @Override
        public List<Long> snapshotState(long checkpoint, long time) throws IOException {
            if (!new File(dir, "" + checkpoint).exists()) {
                write(dir, "the source was ahead of the hook");
            }
            Greatest.update(getRuntimeContext(), 0);
            return List.of(next);
        }

        @Override
        public void restoreState(List<Long> state) {
            next = state.get(0);
        }

        @Override
        public MasterTriggerRestoreHook<String> createMasterTriggerRestoreHook() {
            return new Hook(dir);
        }
    }

    record Note(long n) implements CoordinationRequest, CoordinationResponse, OperatorEvent {}

    /** As that of Flink CDC, it answers a request for a number when an operator downstream has reported the number. */
    record Registry(OperatorID getOperatorId, String dir) implements OperatorCoordinator.Provider {
        @Override
        public OperatorCoordinator create(OperatorCoordinator.Context context) {
            Map<Object, CompletableFuture<Object>> reported = new HashMap<>(Map.of(new Note(-1), CompletableFuture.completedFuture(null),
                new Note(-2), CompletableFuture.failedFuture(new Sides.Refused("not this one"))));
            Class<?>[] types = {OperatorCoordinator.class, CoordinationRequestHandler.class};
            return (OperatorCoordinator) Proxy.newProxyInstance(getClass().getClassLoader(), types, (self, method, args) -> {
                Object last = args == null ? null : args[args.length - 1];
                if (last instanceof Note note && note.n == NUMBERS - 50 && new File(dir, "fail").delete()) {
                    context.failJob(new IOException("failing once"));
                    return new CompletableFuture<>();
                }
                return switch (method.getName()) {
                    case "checkpointCoordinator" -> ((CompletableFuture<byte[]>) last).complete(new byte[0]);
                    case "handleEventFromOperator" -> reported.computeIfAbsent(last, n -> new CompletableFuture<>()).complete(last);
                    case "handleCoordinationRequest" -> reported.computeIfAbsent(last, n -> new CompletableFuture<>()).thenApply(n -> last);
                    default -> method.getReturnType() == boolean.class ? false : null;
                };
            });
        }
    }

    /** Waits for its coordinator in each of its callbacks. */
    static class Asks extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        /** All subtasks run in one JVM. */
        static volatile OperatorID id;
        final String dir;

        Asks(String dir) {
            this.dir = dir;
        }

        private void ask(long n) throws Exception {
            var gateway = getContainingTask().getEnvironment().getOperatorCoordinatorEventGateway();
            Preconditions.checkState(gateway.sendRequestToCoordinator(id, new SerializedValue<>(new Note(n))).get().equals(new Note(n)));
        }

        @Override
        public void open() throws Exception {
            id = getOperatorID();
            ask(-1);
        }

        @Override
        public void processElement(StreamRecord<Long> record) throws Exception {
            output.collect(record);
            if (record.getValue() % 10 == 0) {
                ask(record.getValue());
            }
        }

        @Override
        public void snapshotState(StateSnapshotContext context) throws Exception {
            ask(-1);
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) throws Exception {
            ask(-1);
        }

        @Override
        public void finish() throws Exception {
            try {
                ask(-2);
            } catch (ExecutionException e) {
                write(dir, "refused: " + ExceptionUtils.findThrowableWithMessage(e, "not this one").isPresent());
            }
            write(dir, Greatest.update(getRuntimeContext(), 0));
        }
    }

    static class AsksFactory extends SimpleOperatorFactory<Long>
        implements CoordinatedOperatorFactory<Long>, OneInputStreamOperatorFactory<Long, Long> {
        AsksFactory(String dir) {
            super(new Asks(dir));
        }

        @Override
        public OperatorCoordinator.Provider getCoordinatorProvider(String name, OperatorID id) {
            return new Registry(id, ((Asks) getOperator()).dir);
        }
    }

    /** Keeps the sums of its key groups in raw keyed state, and every tenth number as a partition of raw operator state. */
    static class Raw extends AbstractStreamOperator<String> implements OneInputStreamOperator<Long, String> {
        private final Map<Integer, Long> sums = new TreeMap<>();
        private final List<Long> tenths = new ArrayList<>();

        @Override
        protected boolean isUsingCustomRawKeyedState() {
            return true;
        }

        @Override
        public void initializeState(StateInitializationContext context) throws IOException {
            for (var group : context.getRawKeyedStateInputs()) {
                sums.put(group.getKeyGroupId(), new DataInputStream(group.getStream()).readLong());
            }
            for (var partition : context.getRawOperatorStateInputs()) {
                tenths.add(new DataInputStream(partition.getStream()).readLong());
            }
        }

        @Override
        public void processElement(StreamRecord<Long> record) throws IOException {
            sums.merge(KeyGroupRangeAssignment.assignToKeyGroup(getCurrentKey(), 8), record.getValue(), Long::sum);
            if (record.getValue() % 10 == 0) {
                tenths.add(record.getValue());
                getContainingTask().getEnvironment().getOperatorCoordinatorEventGateway()
                    .sendOperatorEventToCoordinator(Asks.id, new SerializedValue<>(new Note(record.getValue())));
            }
        }

        @Override
        public void snapshotState(StateSnapshotContext context) throws Exception {
            for (var sum : sums.entrySet()) {
                context.getRawKeyedOperatorStateOutput().startNewKeyGroup(sum.getKey());
                new DataOutputStream(context.getRawKeyedOperatorStateOutput()).writeLong(sum.getValue());
            }
            for (long n : tenths) {
                context.getRawOperatorStateOutput().startNewPartition();
                new DataOutputStream(context.getRawOperatorStateOutput()).writeLong(n);
            }
        }

        @Override
        public void finish() {
            output.collect(new StreamRecord<>("raw sums " + sums));
            tenths.forEach(n -> output.collect(new StreamRecord<>("raw partition " + n)));
        }
    }

    private static JobClient start(String dir, String savepoint) throws Exception {
        Configuration settings = Oracle.settings();
        settings.setString("restart-strategy.type", savepoint != null && new File(dir, "fail").exists() ? "fixed-delay" : "none");
        if (savepoint != null) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, savepoint);
        }
        var env = StreamExecutionEnvironment.getExecutionEnvironment(settings).setMaxParallelism(8).enableCheckpointing(200);
        env.setParallelism(savepoint == null ? 2 : 3).setBufferTimeout(5);
        var numbers = env.addSource(new Numbers(dir, savepoint == null ? NUMBERS / 2 : NUMBERS)).uid("numbers").rebalance()
            .transform("asks", Types.LONG, new AsksFactory(dir)).uid("asks").setParallelism(1);
        numbers.keyBy(n -> n % 11).transform("raw", Types.STRING, new Raw()).uid("raw").union(Inputs.weighted(numbers).uid("weighted"))
            .filter(line -> {
                write(dir, line);
                return false;
            });
        return env.executeAsync();
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0], savepoint = args.length > 1 ? args[1] : null;
        if (savepoint == null) {
            JobClient job = start(dir, null);
            var result = job.getJobExecutionResult();
            while (!new File(dir, "read").exists()) {
                result.getNow(null); // throws the job's failure
                Thread.sleep(50);
            }
            savepoint = Resumed.stop(job, dir);
            result.get();
            System.out.println("savepoint=" + savepoint);
        }
        start(dir, savepoint).getJobExecutionResult().get();
    }
}
