import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ReducingState;
import org.apache.flink.api.common.state.ReducingStateDescriptor;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.util.Collector;

/**
 * Uses state at random in ways that RocksDB and the heap backend answer differently, and writes digests of the answers to the folder out of
 * its argument. It fails once after a checkpoint if the file fail is there.
 */
public class Bytes {
    private static final long EVENTS = 16_000, END = Long.MAX_VALUE - 10;

    /** As a key it is equal to some with other bytes. */
    public static class Box {
        public long n;

        static Box of(long n) {
            Box box = new Box();
            box.n = n;
            return box;
        }

        /** Is neither commutative nor free of side effects. */
        Box mix(Box other) {
            n = 31 * n + other.n++;
            return this;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Box box && n / 2 == box.n / 2;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(n / 2);
        }

        @Override
        public String toString() {
            return "box " + n;
        }
    }

    static class Uses extends KeyedProcessFunction<Box, Long, String> {
        private final boolean ttl;
        private transient Box reused;
        private long seen;
        private ValueState<Long> digest;
        private ValueState<Box> value;
        private ListState<Box> list;
        private ReducingState<Box> reduced;
        private MapState<Long, Box> large;
        private MapState<byte[], String> small;
        private MapState<Box, Long> boxes;

        Uses(boolean ttl) {
            this.ttl = ttl;
        }

        private <D extends StateDescriptor<?, ?>> D declare(D state) {
            if (ttl) {
                state.enableTimeToLive(StateTtlConfig.newBuilder(Duration.ofDays(1)).updateTtlOnReadAndWrite().build());
            }
            return state;
        }

        @Override
        public void open(OpenContext context) {
            var states = getRuntimeContext();
            reused = new Box();
            digest = states.getState(new ValueStateDescriptor<>("digest", Long.class, 0L));
            value = states.getState(declare(new ValueStateDescriptor<>("value", Box.class)));
            list = states.getListState(declare(new ListStateDescriptor<>("list", Box.class)));
            reduced = states.getReducingState(declare(new ReducingStateDescriptor<>("reduced", Box::mix, Box.class)));
            large = states.getMapState(declare(new MapStateDescriptor<>("large", Long.class, Box.class)));
            small = states.getMapState(declare(new MapStateDescriptor<>("small", byte[].class, String.class)));
            boxes = states.getMapState(declare(new MapStateDescriptor<>("boxes", Box.class, Long.class)));
        }

        /** Adds an answer to the digest, and then modifies it. */
        private void see(Object answer) {
            seen = 31 * seen + (answer instanceof byte[] bytes ? Arrays.hashCode(bytes) : String.valueOf(answer).hashCode());
            if (answer instanceof Box box) {
                box.n += 1000;
            }
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<String> out) throws Exception {
            Random random = new Random(n * 0x9E3779B97F4A7C15L);
            seen = digest.value();
            reused.n = random.nextInt(12);
            byte[] few = {(byte) (40 * random.nextInt(7))};
            switch (random.nextInt(16)) {
                case 0 -> value.update(reused);
                case 1 -> see(value.value());
                case 2 -> list.addAll(List.of(reused, reused));
                case 3 -> walkList(random);
                case 4 -> reduced.add(reused);
                case 5 -> see(reduced.get());
                case 6, 7, 8 -> large.put((long) random.nextInt(2000) - 1000, reused);
                case 9 -> see(large.get((long) random.nextInt(2000) - 1000));
                case 10 -> see(random.nextInt(4) == 0 ? walkLarge(random) : large.isEmpty());
                case 11 -> small.put(few, ttl || random.nextBoolean() ? "v" + n : null);
                case 12 -> walkSmall(random, few);
                case 13 -> boxes.put(reused, n);
                case 14 -> see(boxes.get(reused));
                default -> ctx.timerService().registerEventTimeTimer(END);
            }
            digest.update(seen);
            ctx.getCurrentKey().n = -1;
        }

        private void walkList(Random random) throws Exception {
            List<Box> kept = new ArrayList<>();
            for (Box box : list.get()) {
                see(box);
                list.add(box);
                if (random.nextInt(4) == 0) {
                    kept.add(box);
                }
            }
            if (random.nextInt(3) > 0) {
                list.update(kept);
            }
        }

        private boolean walkLarge(Random random) throws Exception {
            for (Iterator<Map.Entry<Long, Box>> entries = large.iterator(); entries.hasNext();) {
                Map.Entry<Long, Box> entry = entries.next();
                see(entry.getKey());
                see(entry.getValue());
                switch (random.nextInt(400)) {
                    case 0, 1, 2 -> entries.remove();
                    case 3 -> large.put(entry.getKey() + 1 + random.nextInt(900), reused);
                    case 4 -> entry.setValue(reused);
                    default -> see(0);
                }
            }
            return large.isEmpty();
        }

        private void walkSmall(Random random, byte[] few) throws Exception {
            see(small.contains(few));
            for (byte[] key : small.keys()) {
                see(key);
                see(small.get(key));
                switch (random.nextInt(12)) {
                    case 0, 1 -> small.remove(key);
                    case 2 -> small.put(few, "during");
                    case 3 -> small.clear();
                    default -> see(small.isEmpty());
                }
            }
        }

        @Override
        public void onTimer(long time, OnTimerContext ctx, Collector<String> out) throws Exception {
            seen = digest.value();
            for (Box key : boxes.keys()) {
                see(key);
            }
            out.collect("ttl " + ttl + ", " + ctx.getCurrentKey() + ": " + seen);
        }
    }

    /** Slows the job down until it has failed. */
    static class Fails implements MapFunction<Long, Long>, CheckpointListener {
        private final File file;
        private long last;

        Fails(File file) {
            this.file = file;
        }

        @Override
        public Long map(Long n) throws Exception {
            Thread.sleep(n > EVENTS / 2 && file.exists() ? 20 : 0);
            last = n;
            return n;
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            if (last > EVENTS / 2 + 100 && file.delete()) {
                throw new IllegalStateException("failing once");
            }
        }
    }

    public static void main(String[] args) throws Exception {
        Configuration settings = Oracle.settings();
        settings.setString("state.backend.type", "rocksdb");
        settings.setString("pipeline.object-reuse", "true");
        settings.setString("state.backend.rocksdb.memory.managed", "false"); // with so little, RocksDB would flush at each write
        settings.setString("restart-strategy.type", new File(args[0], "fail").exists() ? "fixed-delay" : "none");
        var env = StreamExecutionEnvironment.getExecutionEnvironment(settings).setParallelism(2).enableCheckpointing(500);
        DataStream<Long> events = env.fromSequence(1, EVENTS).setParallelism(1).map(new Fails(new File(args[0], "fail"))).setParallelism(1)
            .assignTimestampsAndWatermarks(WatermarkStrategy.<Long>noWatermarks().withTimestampAssigner((n, t) -> n * 7919 % 50_000));
        var sessions = events.keyBy(n -> Box.of(n % 4)).window(EventTimeSessionWindows.withGap(Duration.ofMillis(30)));
        events.keyBy(n -> Box.of(n % 6)).process(new Uses(false)).union(events.keyBy(n -> Box.of(n % 6)).process(new Uses(true)),
                Stateful.named("reduced", sessions.reduce((a, b) -> 31 * a + b)),
                sessions.apply((key, window, all, out) -> out.collect(key + " " + window + " " + all.hashCode()), Types.STRING),
                Stateful.named("sum", events.filter(n -> n < 9).setParallelism(1).map(Box::of).setParallelism(1).keyBy(box -> 0).sum("n")
                    .map(box -> box.n *= 10)))
            .sinkTo(Pipelines.files(args[0] + "/out").build());
        env.execute();
    }
}
