import java.io.File;
import java.time.Duration;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.co.BroadcastProcessFunction;
import org.apache.flink.streaming.api.functions.co.KeyedBroadcastProcessFunction;
import org.apache.flink.streaming.api.functions.co.ProcessJoinFunction;
import org.apache.flink.streaming.api.windowing.assigners.ProcessingTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.util.Collector;

/** Pipelines whose results depend on the BATCH mode. The job fails once if the directory that is the argument has the file fail. */
public class Batch {
    private static final MapStateDescriptor<Long, Long> SQUARES = new MapStateDescriptor<>("squares", Long.class, Long.class);

    /** Finds every number only if the broadcast input comes first. */
    static class Lookup extends BroadcastProcessFunction<Long, Long, String> {
        @Override
        public void processElement(Long n, ReadOnlyContext ctx, Collector<String> out) throws Exception {
            out.collect(n + " " + ctx.getBroadcastState(SQUARES).get(n));
        }

        @Override
        public void processBroadcastElement(Long n, Context ctx, Collector<String> out) throws Exception {
            ctx.getBroadcastState(SQUARES).put(n, n * n);
        }
    }

    static class KeyedLookup extends KeyedBroadcastProcessFunction<Long, Long, Long, String> {
        @Override
        public void processElement(Long n, ReadOnlyContext ctx, Collector<String> out) throws Exception {
            out.collect(n + " " + ctx.getBroadcastState(SQUARES).get(2999 - n));
        }

        @Override
        public void processBroadcastElement(Long n, Context ctx, Collector<String> out) throws Exception {
            ctx.getBroadcastState(SQUARES).put(n, n * n);
        }
    }

    static class Pairs extends ProcessJoinFunction<Long, Long, String> {
        @Override
        public void processElement(Long left, Long right, Context ctx, Collector<String> out) {
            out.collect(left + " " + right);
        }
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0];
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings());
        env.setRuntimeMode(RuntimeExecutionMode.AUTOMATIC).setParallelism(2);
        DataStream<Long> shuffled = env.fromSequence(0, 2999).map(n -> n * 7 % 3000)
            .assignTimestampsAndWatermarks(WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((n, t) -> 10 * n));
        DataStream<String> spilled = env.fromSequence(1, 400).map(n -> n % 10 + "x".repeat(100_000)).keyBy(s -> s.charAt(0))
            .reduce((a, b) -> a + "y").setParallelism(1).map(s -> {
                if (new File(dir, "fail").delete()) {
                    throw new IllegalStateException("failing once");
                }
                return "spilled " + s.charAt(0) + " " + s.length();
            });
        spilled.union(
            Stateful.named("order", shuffled.keyBy(n -> n % 5).countWindow(7).reduce((a, b) -> 3 * a + b)),
            Stateful.named("window", shuffled.keyBy(n -> n % 5).window(TumblingEventTimeWindows.of(Duration.ofSeconds(1))).sum(0)),
            Stateful.named("join", shuffled.keyBy(n -> n / 2).intervalJoin(shuffled.keyBy(n -> n / 2))
                .between(Duration.ZERO, Duration.ofMillis(10)).process(new Pairs())),
            Stateful.named("keyed lookup", shuffled.keyBy(n -> n % 3).connect(shuffled.broadcast(SQUARES)).process(new KeyedLookup())),
            Stateful.named("sum", shuffled.keyBy(n -> n % 300).sum(0)),
            Stateful.named("none", shuffled.filter(n -> false).keyBy(n -> n).sum(0)),
            Stateful.named("clock", shuffled.keyBy(n -> n % 3).window(ProcessingTimeSessionWindows.withGap(Duration.ofDays(1))).sum(0)),
            Stateful.named("lookup", shuffled.connect(shuffled.keyBy(n -> n).max(0).broadcast(SQUARES)).process(new Lookup())))
            .sinkTo(Pipelines.files(dir + "/out/late").build());
        env.fromSource(Pipelines.lines(dir + "/in"), WatermarkStrategy.noWatermarks(), "lines")
            .sinkTo(Pipelines.files(dir + "/out/early").build());
        env.execute();
        System.out.println(env.fromData(1, 2, 3).keyBy(n -> 0).sum(0).executeAndCollect(5));
    }
}
