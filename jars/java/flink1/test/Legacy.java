import java.util.List;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.common.typeutils.base.IntSerializer;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.java.io.CollectionInputFormat;
import org.apache.flink.contrib.streaming.state.EmbeddedRocksDBStateBackend;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.SinkFunction;
import org.apache.flink.streaming.api.functions.source.ParallelSourceFunction;
import org.apache.flink.streaming.api.functions.source.SourceFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.StreamingRuntimeContext;

/** What Flink 2 has moved or removed. */
class Legacy {
    interface Source<T> extends SourceFunction<T> {}

    interface ParallelSource<T> extends ParallelSourceFunction<T> {}

    interface Sink<T> extends SinkFunction<T> {}

    interface NewSink<T> extends org.apache.flink.api.connector.sink2.Sink<T> {
        @Override
        default SinkWriter<T> createWriter(InitContext context) {
            throw new UnsupportedOperationException();
        }
    }

    static void pipelines(StreamExecutionEnvironment env, String dir) {
        env.setStateBackend(new EmbeddedRocksDBStateBackend(true));
        Pipelines.show("readTextFile", env.readTextFile(dir + "/in"));
        env.fromSequence(1, 5).map(n -> "writeAsText " + n).writeAsText(dir + "/out/text");
        Pipelines.show("createInput", env.createInput(new CollectionInputFormat<>(List.of(1, 2), IntSerializer.INSTANCE), Types.INT));
    }

    static void chain(AbstractStreamOperator<?> operator) {
        operator.setChainingStrategy(ChainingStrategy.ALWAYS);
    }

    static boolean checkpointing(RuntimeContext context) {
        return ((StreamingRuntimeContext) context).isCheckpointingEnabled();
    }

    static void unsupported(StreamExecutionEnvironment env) {
        var loop = env.fromSequence(1, 2).map(n -> n).iterate();
        loop.closeWith(loop.filter(n -> false));
    }
}
