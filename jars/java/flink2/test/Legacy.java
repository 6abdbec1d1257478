import java.util.Map;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.legacy.SinkFunction;
import org.apache.flink.streaming.api.functions.source.legacy.ParallelSourceFunction;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.StreamingRuntimeContext;

/** What Flink 2 has moved or added. */
class Legacy {
    interface Source<T> extends SourceFunction<T> {}

    interface ParallelSource<T> extends ParallelSourceFunction<T> {}

    interface Sink<T> extends SinkFunction<T> {}

    interface NewSink<T> extends org.apache.flink.api.connector.sink2.Sink<T> {}

    static void pipelines(StreamExecutionEnvironment env, String dir) {
        env.configure(Configuration.fromMap(Map.of("state.backend.type", "rocksdb")));
    }

    /** Operators are chained by default. */
    static void chain(AbstractStreamOperator<?> operator) {}

    static boolean checkpointing(RuntimeContext context) {
        return CheckpointingOptions.isCheckpointingEnabled(((StreamingRuntimeContext) context).getJobConfiguration());
    }

    static void unsupported(StreamExecutionEnvironment env) {
        env.fromSequence(1, 2).keyBy(n -> n).enableAsyncState().reduce(Long::sum).print();
    }
}
