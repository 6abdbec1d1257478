import java.util.List;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** With a directory as its argument, it prints a savepoint in which a collection has ended. Without, it has a further source. */
public class Extended {
    /** Reports how it was started, as a source or as a sink. */
    static class Added implements Legacy.Source<String>, Legacy.Sink<String>, CheckpointedFunction {
        private boolean restored;

        @Override
        public void initializeState(FunctionInitializationContext context) {
            restored = context.isRestored();
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) {}

        @Override
        public void run(SourceContext<String> ctx) {
            ctx.collect("source restored: " + restored);
        }

        @Override
        public void invoke(String line, Context context) {
            System.out.println(line + ", sink restored: " + restored);
        }

        @Override
        public void cancel() {}
    }

    static class Closing extends RichMapFunction<String, String> {
        static volatile boolean closed;

        @Override
        public String map(String line) {
            return line;
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings());
        env.setParallelism(1).enableCheckpointing(500).fromCollection(List.of("element")).uid("collection").map(new Closing()).print();
        if (args.length == 0) {
            env.addSource(new Added()).uid("source").addSink(new Added()).uid("sink");
            env.execute();
            return;
        }
        env.addSource(new Calls.Endless()).filter(n -> false);
        JobClient job = env.executeAsync();
        while (!Closing.closed) {
            Thread.sleep(100);
        }
        System.out.println("savepoint=" + Resumed.stop(job, args[0]));
    }
}
