import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/** One key with a map, a list and timers, each of which exceeds a heap of 64 MB. With an argument, large ones that expire instead. */
public class Large {
    private static final int ENTRIES = 100_000, VALUE_BYTES = 1000, TIMERS = 2_000_000;

    /** Does all its writes in one call. */
    static class Fill extends KeyedProcessFunction<Long, Long, String> {
        private MapState<Integer, byte[]> map;
        private ListState<byte[]> list;
        private long fired;

        @Override
        public void open(OpenContext context) {
            map = getRuntimeContext().getMapState(new MapStateDescriptor<>("map", Integer.class, byte[].class));
            list = getRuntimeContext().getListState(new ListStateDescriptor<>("list", byte[].class));
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<String> out) throws Exception {
            for (int i = ENTRIES - 1; i >= 0; i--) {
                map.put(i, new byte[VALUE_BYTES]);
                list.add(new byte[VALUE_BYTES]);
            }
            for (long i = 0; i < TIMERS; i++) {
                ctx.timerService().registerEventTimeTimer((i ^ 77) - 1000);
            }
        }

        @Override
        public void onTimer(long time, OnTimerContext ctx, Collector<String> out) throws Exception {
            if (time + 1000 == fired && ++fired == TIMERS) {
                int entries = 0;
                for (Map.Entry<Integer, byte[]> entry : map.entries()) {
                    entries += entry.getKey() == entries && entry.getValue().length == VALUE_BYTES ? 1 : 0;
                }
                list.clear();
                out.collect(fired + " timers and " + entries + " entries in order");
            }
        }
    }

    /**
     * Fills the states of key 0 twice, with a checkpoint and the TTL in between. Key 1 then drives the cleanup. Expired values stay visible
     * until that has removed them.
     */
    static class Expire extends KeyedProcessFunction<Long, Long, String> implements CheckpointListener {
        private static final Duration TTL = Duration.ofSeconds(10);
        private static volatile boolean stored;

        private MapState<Long, Long> map;
        private ListState<Long> list;

        @Override
        public void open(OpenContext context) {
            var ttl = StateTtlConfig.newBuilder(TTL).returnExpiredIfNotCleanedUp().build();
            var entries = new MapStateDescriptor<>("map", Long.class, Long.class);
            var elements = new ListStateDescriptor<>("list", Long.class);
            entries.enableTimeToLive(ttl);
            elements.enableTimeToLive(ttl);
            map = getRuntimeContext().getMapState(entries);
            list = getRuntimeContext().getListState(elements);
        }

        @Override
        public void processElement(Long step, Context ctx, Collector<String> out) throws Exception {
            for (long i = 0; step < 2 && i < 5001; i++) {
                map.put(2 * i + step, step);
                list.add(step);
            }
            for (int i = 0; step == 2 && i < 20_000; i++) {
                map.get(0L);
                list.get();
            }
            if (step == 3) {
                int[] left = new int[2];
                map.values().forEach(of -> left[of.intValue()]++);
                list.get().forEach(of -> left[of.intValue()]++);
                out.collect(left[0] + " old and " + left[1] + " new values");
            }
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            stored = checkpoint > 2;
        }
    }

    static class Steps implements Legacy.Source<Long> {
        @Override
        public void run(SourceContext<Long> ctx) throws InterruptedException {
            ctx.collect(0L);
            while (!Expire.stored) {
                Thread.sleep(50);
            }
            Thread.sleep(Expire.TTL.toMillis());
            List.of(1L, 2L, 3L).forEach(ctx::collect);
        }

        @Override
        public void cancel() {}
    }

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment().setMaxParallelism(4).enableCheckpointing(500);
        if (args.length == 0) {
            env.fromSequence(0, 0).keyBy(n -> n).process(new Fill()).print();
        } else {
            env.addSource(new Steps()).keyBy(step -> step == 2 ? 1L : 0L).process(new Expire()).print();
        }
        env.execute();
    }
}
