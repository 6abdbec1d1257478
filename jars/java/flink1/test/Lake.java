import java.io.File;
import java.time.Duration;
import java.util.Map;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.util.Collector;
import org.apache.iceberg.Schema;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.flink.FlinkSchemaUtil;
import org.apache.iceberg.flink.TableLoader;
import org.apache.iceberg.flink.sink.IcebergSink;
import org.apache.iceberg.hadoop.HadoopTables;
import org.apache.iceberg.types.Types;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Jobs that write with IcebergSink, and the tools of their test. The arguments are a command and a directory, which has the table. */
public class Lake {
    private static final Schema SCHEMA = new Schema(Types.NestedField.required(1, "key", Types.LongType.get()),
        Types.NestedField.required(2, "time", Types.LongType.get()), Types.NestedField.required(3, "digest", Types.LongType.get()));
    private static final InternalTypeInfo<RowData> ROWS = InternalTypeInfo.of(FlinkSchemaUtil.convert(SCHEMA));
    private static final long KEYS = 11, WINDOW = 1000;

    /**
     * Sorts the events of each window by their time, and emits a digest of all that a key has had so far. It relies on RocksDB for the
     * order, for a copy of its reused object, and for removals during an iteration. A late event gives a row with a negative time.
     */
    static class Digests extends KeyedProcessFunction<Long, Long, RowData> {
        private final File dir;
        private final long[] buffer = new long[1];
        private long seen;

        Digests(File dir) {
            this.dir = dir;
        }

        private MapState<Long, long[]> events() {
            return getRuntimeContext().getMapState(new MapStateDescriptor<>("events", Long.class, long[].class));
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<RowData> out) throws Exception {
            Thread.sleep(new File(dir, "slow").exists() ? 1 : 0);
            if (++seen % 1000 == 0) {
                new File(dir, "seen" + seen).createNewFile();
            }
            if (n <= ctx.timerService().currentWatermark()) {
                out.collect(GenericRowData.of(ctx.getCurrentKey(), -n, 0L));
                return;
            }
            buffer[0] = n * n;
            events().put(n, buffer);
            ctx.timerService().registerEventTimeTimer(n / WINDOW * WINDOW + WINDOW - 1);
        }

        @Override
        public void onTimer(long end, OnTimerContext ctx, Collector<RowData> out) throws Exception {
            var digest = getRuntimeContext().getState(new ValueStateDescriptor<>("digest", Long.class, 0L));
            for (Map.Entry<Long, long[]> event : events().entries()) {
                if (event.getKey() > end) {
                    break;
                }
                digest.update(31 * digest.value() + event.getValue()[0]);
                events().remove(event.getKey());
            }
            out.collect(GenericRowData.of(ctx.getCurrentKey(), end, digest.value()));
        }
    }

    /** Creates a file when the watermark reaches a time. */
    static class Progress extends AbstractStreamOperator<RowData> implements OneInputStreamOperator<RowData, RowData> {
        private final File file;
        private final long time;

        Progress(File file, long time) {
            this.file = file;
            this.time = time;
        }

        @Override
        public void processElement(StreamRecord<RowData> row) {
            output.collect(row);
        }

        @Override
        public void processWatermark(Watermark watermark) throws Exception {
            if (watermark.getTimestamp() >= time) {
                file.createNewFile();
            }
        }
    }

    private static void write(DataStream<RowData> rows, String table) {
        if (!new HadoopTables().exists(table)) {
            new HadoopTables().create(SCHEMA, table);
        }
        IcebergSink.forRowData(rows).tableLoader(TableLoader.fromHadoopTable(table)).uidSuffix("lake").append();
    }

    /** Writes the events from one number up to another to three of the topic's partitions. The time of an event is its number. */
    private static void produce(String broker, long from, long to) {
        try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", broker), new StringSerializer(),
            new StringSerializer())) {
            for (long n = from; n < to; n++) {
                producer.send(new ProducerRecord<>("events", (int) (n % 3), n, null, "" + n));
            }
        }
    }

    /** Unless it is detached, runs until the watermark has reached a time, and then prints its savepoint. */
    private static void stream(File dir, String table, String broker, long until, boolean detached) throws Exception {
        Configuration settings = Oracle.settings();
        settings.setString("state.backend.type", "rocksdb");
        var env = StreamExecutionEnvironment.getExecutionEnvironment(settings).enableCheckpointing(2000);
        File reached = new File(dir, "reached" + until);
        var source = KafkaSource.<String>builder().setBootstrapServers(broker).setTopics("events").setGroupId("lake")
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        var times = WatermarkStrategy.<String>forMonotonousTimestamps().withIdleness(Duration.ofSeconds(8));
        write(env.fromSource(source, times, "events").uid("events").map(Long::valueOf).keyBy(n -> n % KEYS).process(new Digests(dir), ROWS)
            .uid("digests").transform("progress", ROWS, new Progress(reached, until)).setParallelism(1).rebalance(), table);
        JobClient job = env.executeAsync("lake");
        if (detached) {
            return;
        }
        var result = job.getJobExecutionResult();
        while (!result.isDone() && !reached.exists()) {
            Thread.sleep(100);
        }
        System.out.println("savepoint=" + (result.isDone() ? result.get() : Resumed.stop(job, dir.getPath())));
        result.get();
    }

    /** Writes 100 rows in each mode. */
    private static void bounded(String table) throws Exception {
        for (long mode = 0; mode < 3; mode++) {
            var env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setParallelism(2);
            if (mode == 1) {
                env.enableCheckpointing(100);
            } else if (mode == 2) {
                env.setRuntimeMode(RuntimeExecutionMode.BATCH);
            }
            long key = mode;
            write(env.fromSequence(0, 99).map(n -> GenericRowData.of(key, n, 0L), ROWS), table);
            env.execute();
        }
    }

    public static void main(String[] args) throws Exception {
        String table = "file:" + args[1] + "/table";
        switch (args[0]) {
            case "produce" -> produce(args[2], Long.parseLong(args[3]), Long.parseLong(args[4]));
            case "stream" -> stream(new File(args[1]), table, args[2], Long.parseLong(args[3]), args.length > 4);
            case "bounded" -> bounded(table);
            default -> IcebergGenerics.read(new HadoopTables().load(table)).build().forEach(System.out::println);
        }
    }
}
