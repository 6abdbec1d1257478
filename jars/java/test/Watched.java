import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.connector.file.src.FileSource;
import org.apache.flink.connector.file.src.reader.TextLineInputFormat;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;

/** Copies the lines of all files that appear in one folder into another. Its readers ask the enumerator for each file. */
public class Watched {
    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        env.enableCheckpointing(300);
        FileSource<String> files = FileSource.forRecordStreamFormat(new TextLineInputFormat(), new Path(args[0]))
            .monitorContinuously(Duration.ofMillis(100)).build();
        env.fromSource(files, WatermarkStrategy.noWatermarks(), "files").rebalance().sinkTo(
            FileSink.forRowFormat(new Path(args[1]), new SimpleStringEncoder<String>())
                .withRollingPolicy(OnCheckpointRollingPolicy.build()).build());
        env.execute("watched");
    }
}
