import static org.apache.flink.table.api.Expressions.$;
import static org.apache.flink.table.api.Expressions.call;
import static org.apache.flink.table.api.Expressions.callSql;
import static org.apache.flink.table.api.Expressions.lit;
import static org.apache.flink.table.api.Expressions.row;

import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.Over;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Slide;
import org.apache.flink.table.api.StatementSet;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.Tumble;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.types.Row;

/** A program of the Table API and SQL. It prints its results, or writes them below out in the directory that is the argument. */
public class Tables {
    public static class Twice extends ScalarFunction {
        public String eval(String text) {
            return text + text;
        }
    }

    private static TableDescriptor files(String dir) {
        return TableDescriptor.forConnector("filesystem").option("path", dir).format("json").build();
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0];
        Files.write(Paths.get(dir, "orders"),
            IntStream.range(10, 40).mapToObj(n -> "u" + n % 3 + "," + n + ",2024-01-01 00:00:" + n).toList());
        var streams = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings());
        StreamTableEnvironment env = StreamTableEnvironment.create(streams.setParallelism(1));
        env.createTemporaryTable("orders", TableDescriptor.forConnector("filesystem").option("path", dir + "/orders").format("csv")
            .schema(Schema.newBuilder().column("user", "STRING").column("cents", "BIGINT").column("ts", "TIMESTAMP(3)")
                .columnByExpression("more", $("cents").plus(1)).watermark("ts", "ts - INTERVAL '1' SECOND").build()).build());
        env.createTemporarySystemFunction("twice", new Twice());
        env.executeSql("CREATE TABLE sink (a STRING) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '" + dir + "/out/sql')");
        Table orders = env.scan("orders");
        Table names = env.fromValues(row("u0", "it's"), row("u1", "ORDER BY  FETCH")).as("id", "name");
        StatementSet set = env.createStatementSet().addInsertSql("INSERT INTO sink SELECT twice(name) FROM " + names + " -- comment")
            .addInsert("sink", orders.where($("cents").mod(7).isEqual(0)).select(call("twice", $("user").upperCase())));
        for (Table table : List.of(
            orders.join(names, $("user").isEqual($("id"))).select($("name"), $("more").times(callSql("cents - 1")).as("product")),
            orders.window(Tumble.over(lit(10).seconds()).on($("ts")).as("w")).groupBy($("user"), $("w"))
                .select($("user"), $("w").start().as("tumble"), $("cents").sum().as("total")),
            orders.window(Slide.over(lit(10).seconds()).every(lit(5).seconds()).on($("ts")).as("w")).groupBy($("w"))
                .select($("w").end().as("slide"), $("cents").avg().as("mean")),
            orders.window(Over.partitionBy($("user")).orderBy($("ts")).as("w")).select($("cents").sum().over($("w")).as("running")),
            orders.select($("cents").dividedBy(4.0).as("a"), $("user").substring(2, 1).as("b"), $("cents").between(12, 20).as("c"),
                $("ts").plus(lit(90).minutes()).as("d"), $("cents").times(1_000_000_000L).minus($("more").minus(3)).as("e")))) {
            set.addInsert(files(dir + "/out/" + UUID.randomUUID()), table);
        }
        set.execute().await();
        env.executeSql("SELECT `user`, ts, NULLIF(cents, 11) AS c FROM orders WHERE cents < 13").print();
        env.executeSql("SHOW DATABASES").print();

        TableEnvironment batch = TableEnvironment.create(Oracle.settings().set(ExecutionOptions.RUNTIME_MODE, RuntimeExecutionMode.BATCH));
        Table none = batch.fromValues(1, 2).limit(1).where($("f0").isGreater(5)).select($("f0").count().as("n"));
        Row row = batch.sqlQuery("SELECT n, 1.50, CAST(1 AS TINYINT), CAST(0.1 AS FLOAT), x'01', DATE '1969-12-31', TIME '01:02:03', "
            + "TIMESTAMP '1960-01-01 00:00:00.123', ARRAY[1, NULL], MAP['a', TRUE], ROW(1, 'b') FROM " + none).execute().collect().next();
        System.out.println(row.getField("n") + " " + row
            + IntStream.range(0, row.getArity()).mapToObj(i -> row.getField(i).getClass()).toList());
        System.exit(0);
    }
}
