import static org.apache.flink.table.api.DataTypes.TIMESTAMP_LTZ;
import static org.apache.flink.table.api.Expressions.$;
import static org.apache.flink.table.api.Expressions.lit;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.api.java.tuple.Tuple3;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.ProcessFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.Tumble;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.catalog.GenericInMemoryCatalog;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.Collector;

/** Converts between streams and tables in every way. It prints its results, or writes them below out in the directory of its argument. */
public class Conversions {
    public static class Place {
        public String city;
        public int zip;
    }

    /** Flink orders the fields of a POJO by name, so not as they are here. */
    public static class Order {
        public String user;
        public long cents;
        public Place place;
        public UUID id;

        @Override
        public String toString() {
            return user + "/" + cents + "/" + (place == null ? null : place.city + place.zip) + "/" + id;
        }
    }

    private static StreamExecutionEnvironment env;
    private static StreamTableEnvironment tables;

    private static Order order(long n) {
        Order order = new Order();
        order.user = "ü" + n % 3;
        order.cents = n;
        if (n % 5 > 0) {
            order.id = new UUID(n, -n);
            order.place = new Place();
            order.place.city = "c" + n % 2;
            order.place.zip = (int) -n;
        }
        return order;
    }

    /** Prints each record with its timestamp. */
    private static <T> void timed(String name, DataStream<T> stream) {
        stream.process(new ProcessFunction<T, String>() {
            @Override
            public void processElement(T value, Context context, Collector<String> out) {
                out.collect(value + " at " + context.timestamp());
            }
        }, Types.STRING).print(name);
    }

    private static void changes(String name, String query) {
        tables.toChangelogStream(tables.sqlQuery(query)).print(name);
    }

    public static void main(String[] args) throws Exception {
        env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setParallelism(1);
        tables = StreamTableEnvironment.create(env);
        tables.getConfig().setLocalTimeZone(ZoneId.of("Asia/Kolkata"));
        tables.createTemporarySystemFunction("twice", Tables.Twice.class);
        DataStream<Order> orders = env.fromSequence(1, 30).map(Conversions::order).assignTimestampsAndWatermarks(
            WatermarkStrategy.<Order>forMonotonousTimestamps().withTimestampAssigner((order, old) -> order.cents * 1000));
        tables.createTemporaryView("orders", orders, Schema.newBuilder().columnByMetadata("ts", TIMESTAMP_LTZ(3), "rowtime")
            .columnByExpression("now", "PROCTIME()").watermark("ts", "SOURCE_WATERMARK()").build());
        objects(orders);
        time(orders);
        changelogs();
        values();
        connectors(args[0]);
        env.execute();
        endless();
        batch();
        System.exit(0);
    }

    private static void objects(DataStream<Order> orders) {
        tables.fromDataStream(env.fromData("a")).printSchema();
        tables.toDataStream(tables.fromDataStream(orders), DataTypes.of(orders.getType())).print("pojo");
        tables.toDataStream(tables.sqlQuery("SELECT place, id, o.place.zip FROM orders o WHERE cents = 7"))
            .map(row -> row.<Place>getFieldAs("place").city + row.<UUID>getFieldAs("id") + row.getField(2)).print("nested");
        Table reordered = tables.sqlQuery("SELECT twice(`user`) AS `user`, id, place, cents FROM orders");
        tables.toDataStream(reordered, DataTypes.of(orders.getType())).print("by name");
        Table places = tables.sqlQuery("SELECT CAST(COUNT(*) AS INT) AS zip, `user` AS city FROM orders GROUP BY `user`");
        tables.toRetractStream(places, Place.class).map(pair -> pair.f0 + pair.f1.city + pair.f1.zip).print("FLINK-17466");
        tables.toRetractStream(places, Row.class).print("retract");
        Table pairs = tables.fromDataStream(env.fromData(Tuple2.of("a", 1), Tuple2.of("b", 2)), $("name"), $("n"));
        tables.toAppendStream(pairs, Types.TUPLE(Types.STRING, Types.INT)).print("tuple");
        tables.toDataStream(pairs.select($("n").plus(1)), Integer.class).print("atomic");
        changes("no columns", "SELECT COUNT(*) FROM " + pairs);
        changes("empty", "SELECT COUNT(*) FROM " + tables.fromDataStream(orders.filter(order -> false)));
        changes("self join", "SELECT a.cents, b.`user` FROM orders a JOIN orders b ON a.cents = b.cents * 2");
    }

    private static void time(DataStream<Order> orders) {
        DataStream<Row> windows = tables.toDataStream(tables.sqlQuery("SELECT `user`, SUM(cents) AS total, window_time FROM TABLE("
            + "TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '5' SECOND)) GROUP BY `user`, window_start, window_end, window_time"));
        timed("window", windows);
        DataStream<Long> sums = windows.map(row -> row.<Long>getFieldAs("total")).returns(Types.LONG)
            .windowAll(TumblingEventTimeWindows.of(Duration.ofSeconds(10))).reduce(Long::sum);
        tables.createTemporaryView("sums", sums);
        changes("and back", "SELECT MAX(f0) FROM sums");
        Table legacy = tables.fromDataStream(orders, $("user").as("who"), $("cents"), $("ts").rowtime(), $("now").proctime());
        timed("FLINK-17753", tables.toAppendStream(legacy.window(Tumble.over(lit(10).seconds()).on($("ts")).as("w"))
            .groupBy($("w"), $("who")).select($("who"), $("w").rowtime().as("t"), $("cents").sum().as("total")), Row.class));
        Table atomic = tables.fromDataStream(orders.map(order -> order.user), $("name"), $("ts").rowtime());
        timed("FLINK-7939", tables.toAppendStream(atomic, Row.class));
        timed("FLINK-22378", tables.toDataStream(tables.fromDataStream(orders, Schema.newBuilder()
            .columnByMetadata("rowtime", "TIMESTAMP(3)").watermark("rowtime", "SOURCE_WATERMARK()").build()).select($("rowtime"))));
        timed("metadata", tables.toChangelogStream(tables.sqlQuery("SELECT cents, ts FROM orders"),
            Schema.newBuilder().column("cents", "BIGINT").columnByMetadata("rowtime", "TIMESTAMP_LTZ(3)").build()));
        tables.createTemporaryView("late", env.fromData(1L, 6L, 4L, 8L, 3L, 20L, 9L, 21L), Schema.newBuilder()
            .columnByExpression("unused", "f0 + 1").columnByExpression("ts", "TO_TIMESTAMP_LTZ(f0 * 1000, 3)")
            .watermark("ts", "ts - INTERVAL '2' SECOND").build());
        changes("FLINK-21733", "SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE late, DESCRIPTOR(ts), INTERVAL '5' SECOND)) "
            + "GROUP BY window_start, window_end");
        changes("FLINK-37829", "SELECT f0, CURRENT_WATERMARK(ts) FROM late WHERE ts > CURRENT_WATERMARK(ts)");
        changes("FLINK-30598", "SELECT cents, CURRENT_WATERMARK(ts) FROM " + tables.fromDataStream(orders, Schema.newBuilder()
            .columnByMetadata("ts", TIMESTAMP_LTZ(3), "rowtime").column("cents", "BIGINT NOT NULL").watermark("ts", "ts").build()));
    }

    private static void changelogs() {
        DataStream<Row> upserts = env.fromData(Row.of("a", 1), Row.of("b", 2), Row.ofKind(RowKind.UPDATE_AFTER, "a", 5),
            Row.ofKind(RowKind.DELETE, "b", 0), Row.ofKind(RowKind.DELETE, "c", 0));
        Table keyed = tables.fromChangelogStream(upserts, Schema.newBuilder().primaryKey("f0").build(), ChangelogMode.upsert());
        // Flink removes this aggregation, and so has -U and +U where Weir has -D and +I.
        tables.toRetractStream(tables.sqlQuery("SELECT f0, SUM(f1) FROM " + keyed + " GROUP BY f0"), Types.TUPLE(Types.STRING, Types.INT))
            .print("FLINK-24033");
        tables.toChangelogStream(keyed).print("normalized");
        ChangelogMode wholeDeletes = ChangelogMode.newBuilder().addContainedKind(RowKind.INSERT).addContainedKind(RowKind.UPDATE_AFTER)
            .addContainedKind(RowKind.DELETE).build();
        changes("FLINK-22680", "SELECT SUM(f1) FROM " + tables.fromChangelogStream(upserts, Schema.newBuilder().primaryKey("f0")
            .columnByExpression("ts", "TO_TIMESTAMP_LTZ(f1, 3)").watermark("ts", "ts").build(), wholeDeletes));
        Table retracted = tables.fromChangelogStream(
            env.fromData(Row.of("a", 1), Row.ofKind(RowKind.UPDATE_BEFORE, "a", 1), Row.ofKind(RowKind.UPDATE_AFTER, "a", 2)));
        tables.toChangelogStream(retracted).print("kinds");
        Table totals = tables.sqlQuery("SELECT `user`, SUM(cents) FROM orders GROUP BY `user`");
        tables.toChangelogStream(totals, Schema.newBuilder().build(), ChangelogMode.upsert()).print("upsert");
    }

    /** The window closes although the source stays open, one subtask has no rows, and the last row advances time by a millisecond. */
    private static void endless() throws Exception {
        tables.getConfig().set("table.exec.source.idle-timeout", "3 s");
        var slow = new DataGeneratorSource<>(n -> 998 + n, Long.MAX_VALUE, RateLimiterStrategy.perSecond(10), Types.LONG);
        DataStream<Long> times = env.setParallelism(2).fromSource(slow, WatermarkStrategy.noWatermarks(), "slow").filter(n -> n < 1001);
        tables.createTemporaryView("slow", times, Schema.newBuilder()
            .columnByExpression("ts", "TO_TIMESTAMP_LTZ(f0, 3)").watermark("ts", "ts - INTERVAL '0.001' SECOND").build());
        try (var rows = tables.executeSql("SELECT SUM(f0) FROM slow GROUP BY TUMBLE(ts, INTERVAL '1' SECOND)").collect()) {
            System.out.println("endless " + rows.next());
        }
    }

    /** Both sides emit only final results. */
    private static void batch() throws Exception {
        env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setRuntimeMode(RuntimeExecutionMode.BATCH);
        tables = StreamTableEnvironment.create(env.setParallelism(2));
        tables.createTemporaryView("sums", env.fromSequence(1, 5000).keyBy(n -> n % 7).sum(0));
        tables.executeSql("SELECT f0 FROM sums ORDER BY f0").collect().forEachRemaining(row -> System.out.println("FLINK-39014 " + row));
        DataStream<Long> counts = tables.toDataStream(tables.sqlQuery("SELECT COUNT(*) FROM sums GROUP BY f0 % 4"), Long.class);
        counts.keyBy(n -> 0).reduce(Long::sum).print("FLINK-25471").setParallelism(1);
        tables.toChangelogStream(tables.fromDataStream(counts).select($("f0").max().as("most"))).print("batch").setParallelism(1);
        env.execute();
    }

    /** Each type leaves SQL and returns, alone and inside another. */
    private static void values() {
        String all = Stream.of("TRUE", "CAST(-1 AS TINYINT)", "CAST(-300 AS SMALLINT)", "-9223372036854775807", "CAST(0.1 AS FLOAT)",
                "1e300", "-1.50", "CAST('-12345678901234567890.123456789' AS DECIMAL(30, 9))",
                "x'00ff'", "CAST('' AS STRING)", "DATE '1969-12-31'", "TIME '01:02:03'",
                "TIMESTAMP '1960-01-01 00:00:00.123'", "TIMESTAMP '1960-01-01 00:00:00.123456789'", "TO_TIMESTAMP_LTZ(-1, 3)",
                "ARRAY[1, NULL]", "MAP['a', ARRAY['b']]", "ROW(1, 'b')", "CAST(NULL AS INT)")
            .map(value -> value + ", ARRAY[" + value + "]").collect(Collectors.joining(", "));
        tables.toDataStream(tables.fromDataStream(tables.toDataStream(tables.sqlQuery("SELECT " + all)))).print("values");
        tables.toDataStream(tables.fromDataStream(env.fromData(Types.LOCAL_DATE_TIME, LocalDateTime.of(9999, 12, 31, 0, 0)),
            Schema.newBuilder().column("f0", "TIMESTAMP(3)").build())).print("far");
        tables.toDataStream(tables.fromDataStream(
            env.fromData(Tuple3.of(new int[] {1, 2}, new BigDecimal("1.25"), new java.sql.Timestamp(5))))).print("classes");
        Table sets = tables.sqlQuery("SELECT COLLECT(cents % 2) FROM orders WHERE cents < 4");
        tables.toChangelogStream(tables.fromChangelogStream(tables.toChangelogStream(sets))).print("multiset");
    }

    /** A statement runs its own job, which must not include the sinks that the environment has collected so far. */
    private static void connectors(String dir) throws Exception {
        GenericInMemoryCatalog catalog = new GenericInMemoryCatalog("own", "db");
        tables.registerCatalog("own", catalog);
        tables.executeSql("CREATE TABLE own.db.pair (n INT, m AS -n) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', "
            + "'fields.n.start' = '1', 'fields.n.end' = '2')");
        changes("catalog " + catalog.listTables("db"), "SELECT * FROM own.db.pair");
        for (String name : List.of("first", "second")) {
            tables.executeSql("CREATE TABLE `" + name + "` (n BIGINT) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '" + dir
                + "/out/" + name + "')");
        }
        tables.executeSql("INSERT INTO `first` SELECT f0 FROM sums").await();
        tables.executeSql("SELECT cents FROM orders WHERE cents < 3").print();
        changes("file", "SELECT n, cents FROM `first` JOIN orders ON n = cents * 5");
        tables.createStatementSet().addInsertSql("INSERT INTO `second` SELECT -cents FROM orders").attachAsDataStream();
    }
}
