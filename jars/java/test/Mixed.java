import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;

/** Has sources, state and sinks both in Java and in SQL. The arguments are a directory, a number of rows, and how the job is started. */
public class Mixed {
    /** Workers create it too, when they load the lambdas. */
    static final TableEnvironment UNUSED = TableEnvironment.create(new Configuration());

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(500);
        StreamTableEnvironment tables = StreamTableEnvironment.create(env);
        int rows = Integer.parseInt(args[1]);
        tables.executeSql("CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100', "
            + "'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '" + rows + "')");
        tables.executeSql("CREATE TABLE sink (n BIGINT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '"
            + args[0] + "/sql')");
        tables.createTemporaryView("counted", tables.toDataStream(tables.from("numbers")).map(row -> 1L).keyBy(n -> 0).reduce(Long::sum));
        tables.createTemporaryView("falling", env.fromSource(
            new DataGeneratorSource<>(n -> rows - n, rows, RateLimiterStrategy.perSecond(100), Types.LONG),
            WatermarkStrategy.noWatermarks(), "falling"));
        Table joined = tables.sqlQuery("SELECT f0 FROM counted JOIN falling USING (f0)");
        switch (args[2]) {
            case "insert" -> joined.executeInsert("sink").await();
            case "updating" -> tables.toDataStream(tables.sqlQuery("SELECT COUNT(*) FROM counted"));
            case "untimed" -> tables.fromDataStream(tables.toDataStream(joined),
                Schema.newBuilder().columnByMetadata("rowtime", "TIMESTAMP_LTZ(3)").build()).execute().print();
            default -> {
                tables.createStatementSet().addInsert("sink", joined).attachAsDataStream();
                tables.toDataStream(joined, Long.class)
                    .sinkTo(FileSink.<Long>forRowFormat(new Path(args[0], "java"), new SimpleStringEncoder<>())
                    .withRollingPolicy(OnCheckpointRollingPolicy.build()).build());
                env.execute("mixed");
            }
        }
    }
}
