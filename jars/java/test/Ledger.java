import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.functions.sink.filesystem.OutputFileConfig;
import org.apache.flink.streaming.api.functions.sink.filesystem.bucketassigners.BasePathBucketAssigner;
import org.apache.flink.streaming.api.functions.windowing.WindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;
import org.apache.flink.util.OutputTag;

/** The job of examples/ledger, for package chaos. The arguments are the file of ledger.Encoded, the rate, the keys and the output. */
public class Ledger {
    private static final int KEY = 0, SEQ = 1, AMOUNT = 2, MARK = 3, FIELDS = 4;
    private static final long SPLITS = 8, RECEIPT_EVERY = 8, TIMER_GRID = 200, TIMER_DELAY = 300;
    private static final OutputTag<String> ENTRIES = new OutputTag<>("entries") {};

    /** fields are pairs of a name and a number. */
    static String entry(String kind, long key, Object... fields) {
        return "{\"kind\":\"" + kind + "\",\"key\":" + key + ",\"%s\":%s".repeat(fields.length / 2).formatted(fields) + "}";
    }

    static class Events extends RichMapFunction<Long, long[]> {
        private LongBuffer all;

        @Override
        public void open(OpenContext context) throws IOException {
            all = ByteBuffer.wrap(Files.readAllBytes(getRuntimeContext().getDistributedCache().getFile("events").toPath())).asLongBuffer();
        }

        @Override
        public long[] map(Long n) {
            long[] event = new long[FIELDS];
            all.get(n.intValue() * FIELDS, event);
            return event;
        }
    }

    static class Checks extends KeyedProcessFunction<Long, long[], long[]> {
        private ValueState<Long> next;
        private ValueState<Long> sum;
        private MapState<Long, Long> timers;

        @Override
        public void open(OpenContext context) {
            next = getRuntimeContext().getState(new ValueStateDescriptor<>("next", Long.class, 0L));
            sum = getRuntimeContext().getState(new ValueStateDescriptor<>("sum", Long.class, 0L));
            timers = getRuntimeContext().getMapState(new MapStateDescriptor<>("timers", Long.class, Long.class));
        }

        @Override
        public void processElement(long[] event, Context ctx, Collector<long[]> out) throws Exception {
            if (event[SEQ] != next.value() || ctx.timestamp() <= ctx.timerService().currentWatermark()) {
                ctx.output(ENTRIES, entry("violation", event[KEY], "seq", event[SEQ], "count", next.value()));
            }
            next.update(event[SEQ] + 1);
            sum.update(sum.value() + event[AMOUNT]);
            if (next.value() % RECEIPT_EVERY == 0) {
                ctx.output(ENTRIES, entry("receipt", event[KEY], "seq", event[SEQ], "count", RECEIPT_EVERY, "sum", sum.value()));
                sum.clear();
            }
            long at = (ctx.timestamp() + TIMER_DELAY + TIMER_GRID - 1) / TIMER_GRID * TIMER_GRID;
            timers.put(at, timers.contains(at) ? timers.get(at) + 1 : 1);
            ctx.timerService().registerEventTimeTimer(at);
            out.collect(event);
        }

        @Override
        public void onTimer(long at, OnTimerContext ctx, Collector<long[]> out) throws Exception {
            ctx.output(ENTRIES, entry("timer", ctx.getCurrentKey(), "end", at, "count", timers.get(at)));
            timers.remove(at);
        }
    }

    static WindowFunction<long[], String, Long, TimeWindow> tally(String kind) {
        return (key, window, events, out) -> {
            long count = 0, sum = 0, mark = 0;
            for (long[] event : events) {
                count++;
                sum += event[AMOUNT];
                mark += event[MARK];
            }
            out.collect(entry(kind, key, "start", window.getStart(), "end", window.getEnd(), "count", count, "sum", sum, "mark", mark));
        };
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        env.registerCachedFile(args[0], "events");
        var numbers = new DataGeneratorSource<>(n -> n, new File(args[0]).length() / FIELDS / Long.BYTES,
            RateLimiterStrategy.perSecond(Long.parseLong(args[1])), Types.LONG);
        var checked = env
            .fromSource(numbers, WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((n, t) -> n), "events")
            .uid("events").forceNonParallel().map(new Events()).forceNonParallel().keyBy(e -> e[KEY]).process(new Checks()).uid("checks");
        Duration gap = Duration.ofMillis(Math.max(SPLITS, Long.parseLong(args[2])));
        checked.getSideOutput(ENTRIES).union(
            checked.keyBy(e -> e[KEY] / (SPLITS / 2)).window(TumblingEventTimeWindows.of(Duration.ofSeconds(1)))
                .apply(tally("window"), Types.STRING).uid("windows"),
            checked.keyBy(e -> e[KEY]).window(EventTimeSessionWindows.withGap(gap)).apply(tally("session"), Types.STRING).uid("sessions"))
            .sinkTo(Pipelines.files(args[3]).withBucketAssigner(new BasePathBucketAssigner<>())
                .withOutputFileConfig(new OutputFileConfig("part", ".jsonl")).build()).uid("output");
        env.execute("ledger");
    }
}
