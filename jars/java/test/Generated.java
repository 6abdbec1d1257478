import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.flink.api.common.functions.AbstractRichFunction;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.minicluster.MiniClusterJobClient;
import org.apache.flink.runtime.minicluster.MiniClusterJobClient.JobFinalizationBehavior;
import org.apache.flink.runtime.rpc.RpcSystem;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.util.Reference;

/**
 * Runs stages of jobs that consist of many RandomPrograms. Each argument is a stage, with these lines: a directory, the first seed, the
 * number of programs, their Behaviour, the event to pause at, what to do then, and settings. Each line of output begins with its seed.
 */
public class Generated {
    private static final long EVENTS = 900;
    /** The clusters of all stages share it, because loading its classes takes seconds. */
    private static RpcSystem rpc;

    /** Waits for a checkpoint halfway and at its limit, so that incremental ones build on each other. */
    static class Events implements Legacy.Source<Long>, CheckpointedFunction, CheckpointListener {
        private final File paused;
        private final long limit;
        private volatile boolean running = true;
        private ListState<Long> saved;
        private long next;
        private long awaited;
        private volatile boolean completed;

        Events(File paused, long limit) {
            this.paused = paused;
            this.limit = limit;
        }

        @Override
        public void run(SourceContext<Long> ctx) throws Exception {
            for (long until : List.of((next + limit) / 2, limit)) {
                while (next < until) {
                    synchronized (ctx.getCheckpointLock()) {
                        ctx.collectWithTimestamp(next, 10 * (next ^ 5));
                        if (++next % 16 == 0) {
                            ctx.emitWatermark(new Watermark(10 * next - 1));
                        }
                        awaited = Long.MAX_VALUE;
                        completed = limit == EVENTS;
                    }
                }
                while (running && !completed) {
                    Thread.sleep(20);
                }
            }
            paused.createNewFile();
            while (running && limit < EVENTS) {
                Thread.sleep(20);
            }
        }

        @Override
        public void cancel() {
            running = false;
        }

        @Override
        public void initializeState(FunctionInitializationContext context) throws Exception {
            saved = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("next", Long.class));
            saved.get().forEach(n -> next = n);
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws Exception {
            saved.update(List.of(next));
            awaited = Math.min(awaited, context.getCheckpointId());
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            completed |= checkpoint >= awaited;
        }
    }

    /** On Weir it also reports a shortage of heap now and then, which drops all caches. */
    static class Lines extends AbstractRichFunction implements Legacy.Sink<String>, CheckpointedFunction {
        private static final AtomicInteger WRITTEN = new AtomicInteger();

        private final String dir;
        private final long seed;
        private transient Writer file;

        Lines(String dir, long seed) {
            this.dir = dir;
            this.seed = seed;
        }

        @Override
        public void initializeState(FunctionInitializationContext context) throws IOException {
            file = Files.newBufferedWriter(Files.createTempFile(Files.createDirectories(Path.of(dir, "out")), "", ""));
        }

        @Override
        public void invoke(String line, Context context) throws Exception {
            file.write("seed " + seed + ": " + line + "\n");
            if (WRITTEN.incrementAndGet() % 2000 == 0 && ClassLoader.getSystemResource("weir/jars/Heap.class") != null) {
                Field shortages = Class.forName("weir.jars.Heap").getDeclaredField("shortages");
                shortages.setAccessible(true);
                shortages.setInt(null, shortages.getInt(null) + 1);
            }
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws IOException {
            file.flush();
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
            }
        }
    }

    public static void main(String[] stages) throws Exception {
        for (String stage : stages) {
            run(stage.split("\n"));
        }
        if (rpc != null) {
            rpc.close();
        }
    }

    private static void run(String[] args) throws Exception {
        String dir = args[0], ending = args[5];
        Configuration settings = Oracle.settings();
        Stream.of(args).skip(6).forEach(setting -> settings.setString(setting.split("=")[0], setting.split("=")[1]));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        if (!ending.equals("finish")) {
            env.enableCheckpointing(1000).getCheckpointConfig().setMinPauseBetweenCheckpoints(1000);
        }
        Files.createDirectories(Path.of(dir)); // the source may pause before any sink has started
        File paused = new File(dir, "at" + args[4]);
        DataStream<Long> events = env.addSource(new Events(paused, Long.parseLong(args[4]))).uid("events");
        for (long first = Long.parseLong(args[1]), seed = first; seed < first + Long.parseLong(args[2]); seed++) {
            RandomProgram.of(seed, events, RandomState.Behaviour.valueOf(args[3])).uid("seed " + seed).name("seed " + seed)
                .addSink(new Lines(dir, seed)).uid("sink " + seed);
        }
        if (ending.equals("detach")) {
            env.executeAsync("generated");
            return;
        }
        rpc = rpc == null ? RpcSystem.load() : rpc;
        settings.setString("rest.bind-port", "0");
        var size = new MiniClusterConfiguration.Builder().setConfiguration(settings).setNumSlotsPerTaskManager(env.getParallelism());
        // The cluster of execute() shuts down with its job, possibly before it has answered a cancellation or a stop.
        try (MiniCluster cluster = new MiniCluster(size.build(), () -> Reference.borrowed(rpc))) {
            cluster.start();
            var id = cluster.submitJob(env.getStreamGraph().getJobGraph()).get().getJobID();
            end(new MiniClusterJobClient(id, cluster, Generated.class.getClassLoader(), JobFinalizationBehavior.NOTHING), ending, paused);
        }
    }

    private static void end(JobClient job, String ending, File paused) throws Exception {
        var result = job.getJobExecutionResult();
        while (!result.isDone() && !paused.exists()) {
            Thread.sleep(50);
        }
        if (result.isDone() || ending.equals("finish")) {
            result.get();
        } else if (ending.equals("cancel")) {
            job.cancel().get();
            result.exceptionally(cancelled -> null).get();
        } else {
            job.stopWithSavepoint(false, "file://" + paused.getParent() + "/flink/job", SavepointFormatType.valueOf(ending)).get();
            result.get();
        }
    }
}
