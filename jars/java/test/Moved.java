import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.AbstractRichFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.state.StateInitializationContext;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamUtils;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.Collector;

/**
 * Sums numbers in operator state and in keyed state, of operators that are not the heads of their chains. The arguments are a directory
 * and words: "stop" prints a savepoint after some numbers, and otherwise the sums are written there. "short" leaves an operator out, and
 * "filter" adds one. "ttl" gives keyed state a TTL, and "ending" adds branches that end early. The savepoint in the folder testdata is of
 * this program, so its uids and its states must not change.
 */
public class Moved {
    private static final long NUMBERS = 3000, KEYS = 5;

    /** Passes the numbers on, and at the end writes its sum to a file. */
    static class ListSum extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        private final String dir;
        private final String name;
        private ListState<Long> saved;
        private long sum;

        ListSum(String dir, String name) {
            this.dir = dir;
            this.name = name;
            Legacy.chain(this);
        }

        @Override
        public void processElement(StreamRecord<Long> record) {
            sum += record.getValue();
            output.collect(record);
        }

        @Override
        public void finish() throws IOException {
            write(dir, name, sum);
        }

        @Override
        public void initializeState(StateInitializationContext context) throws Exception {
            saved = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("sum", Long.class));
            saved.get().forEach(n -> sum += n);
        }

        @Override
        public void snapshotState(StateSnapshotContext context) throws Exception {
            saved.update(List.of(sum));
        }
    }

    /** Passes the numbers on, and at the end writes the sum of each key to a file. Only the first numbers set its timers. */
    static class KeyedSum extends KeyedProcessFunction<Long, Long, Long> {
        private final String dir;
        private final String name;
        private final boolean ttl;
        private ValueState<Long> sum;
        // They have the first two numbers of a key in place of the sum.
        private ListState<Long> first;
        private MapState<Long, Long> second;

        KeyedSum(String dir, String name, boolean ttl) {
            this.ttl = ttl;
            this.dir = dir;
            this.name = name;
        }

        private <D extends StateDescriptor<?, ?>> D declare(D state) {
            if (ttl) {
                state.enableTimeToLive(StateTtlConfig.newBuilder(Duration.ofDays(1)).build());
            }
            return state;
        }

        @Override
        public void open(OpenContext context) {
            sum = getRuntimeContext().getState(declare(new ValueStateDescriptor<>("sum", Long.class)));
            first = getRuntimeContext().getListState(declare(new ListStateDescriptor<>("first", Long.class)));
            second = getRuntimeContext().getMapState(declare(new MapStateDescriptor<>("second", Long.class, Long.class)));
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<Long> out) throws Exception {
            if (n < KEYS) {
                first.add(n);
                ctx.timerService().registerEventTimeTimer(Long.MAX_VALUE - 1);
            } else if (n < 2 * KEYS) {
                second.put(n, n);
            } else {
                sum.update(sum.value() == null ? n : sum.value() + n);
            }
            if (n >= 2 * KEYS && n % KEYS == 0) {
                new File(dir, "running").createNewFile();
            }
            out.collect(n);
        }

        @Override
        public void onTimer(long time, OnTimerContext ctx, Collector<Long> out) throws Exception {
            for (Iterable<Long> parts : List.of(List.of(sum.value()), first.get(), second.values())) {
                for (long part : parts) {
                    write(dir, name, part);
                }
            }
        }
    }

    /** Its first subtask emits all numbers and ends. If it lasts, the others wait until they are cancelled. */
    static class Uneven extends AbstractRichFunction implements Legacy.ParallelSource<Long> {
        private final boolean lasts;
        private volatile boolean cancelled;

        Uneven(boolean lasts) {
            this.lasts = lasts;
        }

        @Override
        public void run(SourceContext<Long> out) throws InterruptedException {
            boolean first = getRuntimeContext().getTaskInfo().getIndexOfThisSubtask() == 0;
            for (long n = 0; first && n < NUMBERS; n++) {
                out.collect(n);
            }
            while (!first && lasts && !cancelled) {
                Thread.sleep(100);
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    /** Adds branches that have ended, wholly or in one subtask, when the job is stopped. Their chains differ at parallelism 1 and 2. */
    private static void addEnding(StreamExecutionEnvironment env, String dir, boolean stop) {
        env.fromSequence(0, NUMBERS - 1).uid("side").setParallelism(1).map(n -> n).uid("passes")
            .transform("ended", Types.LONG, new ListSum(dir, "ended")).uid("ended");
        env.addSource(new Uneven(stop), Types.LONG).uid("uneven").setParallelism(2)
            .transform("first", Types.LONG, new ListSum(dir, "first")).uid("first").setParallelism(2)
            .transform("open", Types.LONG, new ListSum(dir, "open")).uid("open");
    }

    private static void write(String dir, String name, long sum) throws IOException {
        Files.writeString(Files.createTempFile(Files.createDirectories(Path.of(dir, name)), "", ""), sum + "\n");
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0];
        List<String> words = List.of(args);
        boolean ttl = words.contains("ttl");
        var env = StreamExecutionEnvironment.getExecutionEnvironment().setMaxParallelism(4).enableCheckpointing(1000);
        var rate = words.contains("stop") ? RateLimiterStrategy.perSecond(10) : RateLimiterStrategy.noOp();
        DataStream<Long> numbers = env.fromSource(new DataGeneratorSource<>(n -> n, NUMBERS, rate, Types.LONG),
            WatermarkStrategy.noWatermarks(), "numbers").uid("numbers").setParallelism(1);
        if (words.contains("filter")) {
            numbers = numbers.filter(n -> true).startNewChain();
        }
        if (!words.contains("short")) {
            numbers = numbers.transform("list", Types.LONG, new ListSum(dir, "list")).uid("list");
        }
        numbers = numbers.keyBy(n -> n % KEYS).process(new KeyedSum(dir, "head", ttl)).uid("head");
        DataStreamUtils.reinterpretAsKeyedStream(numbers, n -> n % KEYS).process(new KeyedSum(dir, "inner", ttl)).uid("inner");
        List<String> awaited = words.contains("ending") ? List.of("running", "ended", "first") : List.of("running");
        if (words.contains("ending")) {
            addEnding(env, dir, words.contains("stop"));
        }
        JobClient job = env.executeAsync("moved");
        var result = job.getJobExecutionResult();
        if (words.contains("stop")) {
            while (!result.isDone() && !awaited.stream().allMatch(name -> new File(dir, name).exists())) {
                Thread.sleep(100);
            }
            System.out.println("savepoint=" + Resumed.stop(job, dir));
        }
        result.get();
    }
}
