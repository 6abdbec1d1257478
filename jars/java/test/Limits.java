import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.core.execution.CheckpointingMode;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.metrics.Counter;
import org.apache.flink.runtime.checkpoint.MasterTriggerRestoreHook;
import org.apache.flink.streaming.api.checkpoint.ExternallyInducedSource;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.util.CollectionUtil;

/** Jobs at the limits of a JVM or of Weir, which need no oracle. The first argument names one. */
public class Limits {
    private static final int KEYS = 50_000, VALUE_BYTES = 6000;

    /** Emits how often it has seen a key before. */
    static class Visits extends RichMapFunction<Long, Integer> {
        @Override
        public Integer map(Long n) throws Exception {
            ValueState<byte[]> state = getRuntimeContext().getState(new ValueStateDescriptor<>("visits", byte[].class));
            byte[] visits = Objects.requireNonNullElseGet(state.value(), () -> new byte[VALUE_BYTES]);
            int before = visits[0]++;
            state.update(visits);
            return before;
        }
    }

    /** A key whose note takes no part in equals(). */
    public static class Noted {
        public long id;
        public long note;

        static Noted of(long n) {
            Noted key = new Noted();
            key.id = n % KEYS;
            key.note = n;
            return key;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Noted that && id == that.id;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(id);
        }
    }

    /** Counts the keys whose entry the cleanup has removed before they come again. */
    static class Forgetful extends RichMapFunction<Long, Long> {
        private ValueState<Long> state;
        private Counter forgotten;

        @Override
        public void open(OpenContext context) {
            var declared = new ValueStateDescriptor<>("seen", Long.class);
            declared.enableTimeToLive(StateTtlConfig.newBuilder(Duration.ofMillis(1)).returnExpiredIfNotCleanedUp()
                .disableCleanupInBackground().cleanupInRocksdbCompactFilter(1000).build());
            state = getRuntimeContext().getState(declared);
            forgotten = getRuntimeContext().getMetricGroup().addGroup("ttl").counter("forgotten");
            org.slf4j.LoggerFactory.getLogger(Limits.class).info("the function is open");
        }

        @Override
        public Long map(Long n) throws Exception {
            if (n >= 20_000 && state.value() == null) {
                forgotten.inc();
            }
            state.update(n);
            return n;
        }
    }

    static class Hooked extends Habits.Locked implements ExternallyInducedSource<Long, Long> {
        @Override
        public void setCheckpointTrigger(CheckpointTrigger trigger) {}

        @Override
        public MasterTriggerRestoreHook<Long> createMasterTriggerRestoreHook() {
            return null;
        }
    }

    /** Prints what a window emits that only the end of the input closes. */
    private static void drain(StreamExecutionEnvironment env, String savepoints) throws Exception {
        DataStream<Long> sevens = env.addSource(new Calls.Endless())
            .assignTimestampsAndWatermarks(WatermarkStrategy.<Long>noWatermarks().withTimestampAssigner((n, t) -> n));
        var records = sevens.union(sevens.windowAll(TumblingEventTimeWindows.of(Duration.ofDays(1))).reduce(Long::max).map(n -> -n))
            .collectAsync();
        JobClient job = env.executeAsync();
        records.next();
        job.stopWithSavepoint(true, savepoints, SavepointFormatType.CANONICAL).get();
        System.out.println("drained " + Collections.min(CollectionUtil.iteratorToList(records)));
    }

    /** Lets the sink fill up and a checkpoint begin before it takes the other records. */
    private static void collectLate(StreamExecutionEnvironment env) throws Exception {
        var records = env.enableCheckpointing(100, CheckpointingMode.AT_LEAST_ONCE).setParallelism(2).fromSequence(0, 20_000)
            .map(new Calls.Counting()).executeAndCollect();
        records.next();
        Thread.sleep(3000);
        System.out.println(CollectionUtil.iteratorToList(records).size());
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        switch (args[0]) {
            case "state" -> env.fromSequence(0, 3 * KEYS - 1).keyBy(n -> n % KEYS).map(new Visits()).countWindowAll(3 * KEYS).sum(0)
                .print().setParallelism(1);
            case "equal keys" -> env.fromSequence(0, 3 * KEYS - 1).setParallelism(1).keyBy(Noted::of).map(new Visits())
                .countWindowAll(3 * KEYS).sum(0).print().setParallelism(1);
            case "settings" -> {
                System.out.println(env.getParallelism() + " " + env.getMaxParallelism() + " " + env.getConfig().isObjectReuseEnabled());
                env.fromSequence(1, 2).map(n -> n);
            }
            case "file" -> env.fromSequence(1, 100).countWindowAll(100).sum(0)
                .map(sum -> Files.writeString(Path.of(args[1]), sum.toString()).toString());
            case "heap" -> env.fromData(1 << 30).map(size -> new byte[size].length).print();
            case "hang" -> env.fromSequence(1, 2).map(n -> new CompletableFuture<Long>().join()).print();
            case "endless job" -> env.fromSource(
                new DataGeneratorSource<>(n -> n, Long.MAX_VALUE / 2, RateLimiterStrategy.perSecond(3000), Types.LONG),
                WatermarkStrategy.noWatermarks(), "numbers").keyBy(n -> n % 20_000).map(new Forgetful());
            case "drain" -> {
                drain(env, args[1]);
                return;
            }
            case "collect" -> {
                collectLate(env);
                return;
            }
            default -> {
                Legacy.unsupported(env);
                env.addSource(new Hooked()).print();
                env.fromSequence(1, 2).keyBy(n -> n).asQueryableState("numbers");
            }
        }
        env.execute(args[0]);
    }
}
