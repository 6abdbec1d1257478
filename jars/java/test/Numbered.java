import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.connector.file.src.FileSource;
import org.apache.flink.connector.file.src.reader.TextLineInputFormat;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.bucketassigners.BasePathBucketAssigner;

/** Writes each integer with the count of its key, for chaos/matrix. The arguments are the job's name, its folder and its version. */
public class Numbered extends RichMapFunction<Long, String> {
    private String version;

    @Override
    public String map(Long n) throws Exception {
        var count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Long.class));
        count.update(count.value() == null ? 1 : count.value() + 1);
        return n + "," + version + "," + count.value();
    }

    public static void main(String[] args) throws Exception {
        Numbered function = new Numbered();
        function.version = args[2];
        var env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(1000);
        FileSource<String> files = FileSource.forRecordStreamFormat(new TextLineInputFormat(), new Path(args[1], "in"))
            .monitorContinuously(Duration.ofMillis(500)).build();
        env.fromSource(files, WatermarkStrategy.noWatermarks(), "files").uid("files")
            .map(Long::valueOf).keyBy(n -> n % 5).map(function).uid("counts")
            .sinkTo(Pipelines.files(args[1] + "/out").withBucketAssigner(new BasePathBucketAssigner<>()).build()).uid("output");
        env.execute(args[0]);
    }
}
