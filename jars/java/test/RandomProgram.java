import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.common.typeutils.base.StringSerializer;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.streaming.api.TimerService;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamUtils;
import org.apache.flink.streaming.api.datastream.KeyedStream;
import org.apache.flink.streaming.api.datastream.SingleOutputStreamOperator;
import org.apache.flink.streaming.api.datastream.WindowedStream;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.functions.co.KeyedCoProcessFunction;
import org.apache.flink.streaming.api.functions.windowing.WindowFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.InternalTimer;
import org.apache.flink.streaming.api.operators.InternalTimerService;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.Triggerable;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.Window;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.Collector;

/**
 * Makes a keyed program from a seed. Its output depends neither on the parallelism, nor on how far watermarks or one input lag. For that,
 * events must come from one subtask, and have distinct even timestamps that are not late.
 */
class RandomProgram {
    private static final long END = Long.MAX_VALUE - 10;

    private record Script(long seed, List<RandomState> states) implements Serializable {
        /** An event also registers or deletes a timer at a later, odd time. */
        String step(long time, RuntimeContext context, TimerService timers) throws Exception {
            SplittableRandom random = new SplittableRandom(seed << 32 ^ time);
            long digest = 0, later = (time / 100 + 1 + random.nextInt(1 << random.nextInt(8))) * 100 + 1;
            for (RandomState state : states) {
                digest = 31 * digest + (time == END ? state.read(context) : state.operate(context, random));
            }
            if (time % 2 == 0 && random.nextInt(3) == 0) {
                timers.deleteEventTimeTimer(later);
            } else if (time % 2 == 0) {
                timers.registerEventTimeTimer(later);
                timers.registerEventTimeTimer(END);
            }
            return time + " " + digest;
        }
    }

    /** Runs its script in the order of arrival. Only the last timer uses state. */
    private static class Direct extends KeyedProcessFunction<Object, Long, String> {
        private final Script script;

        Direct(Script script) {
            this.script = script;
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<String> out) throws Exception {
            out.collect(script.step(ctx.timestamp(), getRuntimeContext(), ctx.timerService()));
        }

        @Override
        public void onTimer(long time, OnTimerContext ctx, Collector<String> out) throws Exception {
            out.collect((time == END ? script.step(time, getRuntimeContext(), null) : time) + " " + RandomType.digest(ctx.getCurrentKey()));
        }
    }

    /** Runs its script in the order of time, for the events of both inputs and for timers. */
    private static class Ordered extends KeyedCoProcessFunction<Object, Long, Long, String> {
        private final MapStateDescriptor<Long, Long> waiting = new MapStateDescriptor<>("waiting", Long.class, Long.class);
        private final Script script;

        Ordered(Script script) {
            this.script = script;
        }

        @Override
        public void processElement1(Long n, Context ctx, Collector<String> out) throws Exception {
            getRuntimeContext().getMapState(waiting).put(ctx.timestamp(), n);
            ctx.timerService().registerEventTimeTimer(ctx.timestamp());
        }

        @Override
        public void processElement2(Long n, Context ctx, Collector<String> out) throws Exception {
            processElement1(-n, ctx, out);
        }

        @Override
        public void onTimer(long time, OnTimerContext ctx, Collector<String> out) throws Exception {
            MapState<Long, Long> events = getRuntimeContext().getMapState(waiting);
            out.collect(script.step(time, getRuntimeContext(), ctx.timerService()) + " " + events.get(time));
            events.remove(time);
        }
    }

    /** Has namespaces of varying length, and timers in processing time that are never due. It lists them at its end. */
    private static class Spaces extends AbstractStreamOperator<String>
        implements OneInputStreamOperator<Long, String>, Triggerable<Object, String> {
        private transient InternalTimerService<String> timers;

        @Override
        public void open() {
            timers = getInternalTimerService("spaces", StringSerializer.INSTANCE, this);
        }

        private ListState<Long> list(String space) throws Exception {
            return getPartitionedState(space, StringSerializer.INSTANCE, new ListStateDescriptor<>("list", Long.class));
        }

        @Override
        public void processElement(StreamRecord<Long> event) throws Exception {
            String space = (String) RandomType.TEXT.of(event.getValue() % 11);
            list(space).add(event.getValue());
            // This one stays first. Once a key group's queue has been empty, Flink's RocksDB backend omits earlier timers from the list.
            timers.registerProcessingTimeTimer("", END / 2 - 1);
            timers.registerProcessingTimeTimer(space, END / 2 + event.getValue() % 31);
            timers.deleteProcessingTimeTimer(space, END / 2 + event.getValue() % 7);
        }

        @Override
        public void finish() throws Exception {
            timers.forEachProcessingTimeTimer((space, time) ->
                output.collect(new StreamRecord<>(time + " " + RandomType.digest(list(space).get()))));
        }

        @Override
        public void onEventTime(InternalTimer<Object, String> timer) {
            throw new IllegalStateException("not registered: " + timer);
        }

        @Override
        public void onProcessingTime(InternalTimer<Object, String> timer) {
            throw new IllegalStateException("not due: " + timer);
        }
    }

    /** Emits one object again and again, if it may. */
    private static class Wrap implements MapFunction<Long, RandomType.Bean> {
        private final boolean reuses;
        private transient RandomType.Bean bean;

        Wrap(boolean reuses) {
            this.reuses = reuses;
        }

        @Override
        public RandomType.Bean map(Long n) {
            bean = reuses && bean != null ? bean : new RandomType.Bean();
            bean.number = n;
            bean.text = (String) RandomType.TEXT.of(n);
            return bean;
        }
    }

    /** Ignores the order of the elements, which depends on how sessions were merged. */
    private static class Summary<W extends Window> implements WindowFunction<RandomType.Bean, String, Object, W> {
        @Override
        public void apply(Object key, W window, Iterable<RandomType.Bean> elements, Collector<String> out) {
            long sum = 0;
            for (RandomType.Bean element : elements) {
                sum += RandomType.digest(element);
            }
            out.collect(window.maxTimestamp() + " " + RandomType.digest(key) + " " + sum);
        }
    }

    static SingleOutputStreamOperator<String> of(long seed, DataStream<Long> events, RandomState.Behaviour behaviour) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        RandomType type = RandomType.ofKeys(random);
        int keys = 1 + random.nextInt(1 << random.nextInt(9));
        KeySelector<Long, Object> key = n -> type.of(new SplittableRandom(n).nextInt(keys));
        KeyedStream<Long, Object> keyed = events.keyBy(key, type.info());
        Script script = new Script(seed, new ArrayList<>());
        for (int n = random.nextInt(3); n >= 0; n--) {
            script.states.add(new RandomState("state " + n, random, behaviour));
        }
        int shape = random.nextInt(12), groups = List.of(3, 7, 16, 128, 130).get(random.nextInt(5));
        if (shape < 3) {
            boolean reuses = behaviour == RandomState.Behaviour.ROCKSDB || !events.getExecutionConfig().isObjectReuseEnabled();
            DataStream<RandomType.Bean> beans = keyed.map(new Wrap(reuses)).setMaxParallelism(groups);
            var chained = DataStreamUtils.reinterpretAsKeyedStream(beans, bean -> key.getKey(bean.number), type.info());
            return summarize(window(chained, random), random);
        }
        return (switch (shape) {
            case 3 -> window(keyed, random).aggregate(new Stateful.Sum());
            case 4 -> keyed.transform("spaces", Types.STRING, new Spaces());
            case 5 -> part(events, true).keyBy(key, type.info()).intervalJoin(part(events, false).keyBy(key, type.info()))
                .between(Duration.ofMillis(-random.nextInt(50 * keys)), Duration.ofMillis(random.nextInt(50))).process(new Stateful.Pair());
            case 6, 7 -> part(events, true).connect(part(events, false)).keyBy(key, key, type.info()).process(new Ordered(script));
            default -> keyed.process(new Direct(script));
        }).setMaxParallelism(groups);
    }

    private static DataStream<Long> part(DataStream<Long> events, boolean first) {
        return events.filter(n -> n % 3 == 0 == first).setParallelism(1);
    }

    /** The gap of a session is odd, so that no event touches the end of one, which may or may not have fired. */
    private static <T> WindowedStream<T, Object, ?> window(KeyedStream<T, Object> keyed, Random random) {
        Duration size = Duration.ofMillis(11 + 2 * random.nextInt(1 << 3 + random.nextInt(10)));
        return switch (random.nextInt(5)) {
            case 0 -> keyed.window(TumblingEventTimeWindows.of(size));
            case 1 -> keyed.window(SlidingEventTimeWindows.of(size.multipliedBy(2).plusMillis(7), size));
            case 2 -> keyed.countWindow(2 + random.nextInt(60), 2 + random.nextInt(4));
            default -> keyed.window(EventTimeSessionWindows.withGap(size));
        };
    }

    private static <W extends Window> SingleOutputStreamOperator<String> summarize(WindowedStream<RandomType.Bean, Object, W> windows,
        Random random) {
        return random.nextInt(3) > 0 ? windows.apply(new Summary<>(), Types.STRING)
            : windows.reduce((a, b) -> new RandomType.Bean().with(a.number + b.number), new Summary<>(), Types.STRING);
    }
}
