import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.cdc.connectors.postgres.source.PostgresSourceBuilder.PostgresIncrementalSource;
import org.apache.flink.cdc.debezium.JsonDebeziumDeserializationSchema;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;

/** Writes the changes of a table of PostgreSQL with Flink CDC. The arguments are the server's port and a directory. */
public class Captured {
    public static void main(String[] args) throws Exception {
        var source = PostgresIncrementalSource.<String>builder().hostname("127.0.0.1").port(Integer.parseInt(args[0]))
            .username("weir").password("").database("postgres").schemaList("public").tableList("public.items")
            .slotName("captured").decodingPluginName("pgoutput").splitSize(100).deserializer(new JsonDebeziumDeserializationSchema());
        var env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(500);
        env.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "items").map(change -> {
            Thread.sleep(10); // so that a kill hits the snapshot
            return change;
        }).sinkTo(FileSink.forRowFormat(new Path(args[1]), new SimpleStringEncoder<String>())
            .withRollingPolicy(OnCheckpointRollingPolicy.build()).build());
        env.execute("captured");
    }
}
