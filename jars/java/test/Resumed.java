import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.AbstractRichFunction;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * One stage of a job that is stopped and resumed. The arguments are a directory, the number of the event to stop at, and settings. It
 * prints its savepoint, unless it reaches the last event.
 */
public class Resumed {
    private static final long EVENTS = 3000;

    static class Events implements Legacy.Source<Long>, CheckpointedFunction, CheckpointListener {
        private final String dir;
        private final long limit;
        private volatile boolean running = true;
        private ListState<Long> saved;
        private long next;
        /** The first checkpoint after Once was closed. When a later one is complete, Flink knows that Once has finished. */
        private long afterClose = Long.MAX_VALUE;
        private boolean settled;

        Events(String dir, long limit) {
            this.dir = dir;
            this.limit = limit;
        }

        @Override
        public void run(SourceContext<Long> ctx) throws Exception {
            for (; running && next < EVENTS; Thread.sleep(next < limit ? 2 : 50)) {
                synchronized (ctx.getCheckpointLock()) {
                    if (next == limit - 10 && new File(dir, "fail").delete()) {
                        throw new IOException("on purpose");
                    } else if (next < limit) {
                        ctx.collect(next++);
                    } else if (settled) {
                        new File(dir, "at" + limit).createNewFile();
                    }
                }
            }
        }

        @Override
        public void cancel() {
            running = false;
        }

        @Override
        public void initializeState(FunctionInitializationContext context) throws Exception {
            saved = context.getOperatorStateStore().getUnionListState(new ListStateDescriptor<>("next", Long.class));
            saved.get().forEach(n -> next = n);
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws Exception {
            saved.update(List.of(next));
            if (new File(dir, "closed").exists()) {
                afterClose = Math.min(afterClose, context.getCheckpointId());
            }
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            settled |= checkpoint > afterClose;
        }
    }

    /** Keeps no position, so only its end keeps it from running again. Flink records that end once it is closed. */
    static class Once extends AbstractRichFunction implements Legacy.Source<String> {
        private final File closed;

        Once(File closed) {
            this.closed = closed;
        }

        @Override
        public void close() throws IOException {
            closed.createNewFile();
        }

        @Override
        public void run(SourceContext<String> ctx) {
            ctx.collect("once");
        }

        @Override
        public void cancel() {}
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0];
        long limit = Long.parseLong(args[1]);
        File closed = new File(dir, "closed");
        Configuration settings = Oracle.settings();
        Stream.of(args).skip(2).forEach(setting -> settings.setString(setting.split("=")[0], setting.split("=")[1]));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings).enableCheckpointing(1000);
        DataStream<Long> events = env.addSource(new Events(dir, limit));
        DataStream<String> lines = env.fromSource(Pipelines.lines(dir + "/in"), WatermarkStrategy.noWatermarks(), "lines").map(line -> {
            Thread.sleep(limit < EVENTS ? 100 : 0);
            return line;
        }).uid("slow");
        var times = WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((n, t) -> 10 * n);
        Stateful.of(events.assignTimestampsAndWatermarks(times))
            .union(lines, env.addSource(new Once(closed)), events.map(n -> "branch " + n).setParallelism(1))
            .sinkTo(Pipelines.files(dir + "/out").build());
        JobClient job = env.executeAsync("resumed");
        var result = job.getJobExecutionResult();
        while (!result.isDone() && (!new File(dir, "at" + limit).exists() || new File(dir, "hold").exists())) {
            Thread.sleep(100);
        }
        if (!result.isDone()) {
            System.out.println("savepoint=" + stop(job, dir));
        }
        result.get();
    }

    /** Flink refuses a savepoint while a task is starting or finishing. */
    static String stop(JobClient job, String dir) throws Exception {
        for (int attempt = 1;; attempt++) {
            try {
                return job.stopWithSavepoint(false, "file://" + dir, SavepointFormatType.CANONICAL).get();
            } catch (ExecutionException e) {
                if (attempt == 30) {
                    throw e;
                }
                Thread.sleep(1000);
            }
        }
    }
}
