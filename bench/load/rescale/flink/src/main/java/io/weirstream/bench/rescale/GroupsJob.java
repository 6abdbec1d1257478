package io.weirstream.bench.rescale;

import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.PrimitiveArrayTypeInfo;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.datagen.source.GeneratorFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * The job "groups" of jobs.go, in a cluster of one process with two slots, RocksDB and the adaptive scheduler.
 *
 * <p>Arguments: REST port, directory, start in milliseconds since 1970, events at the start, events a second.
 */
public final class GroupsJob {
    private static final long SAMPLE = 100;

    private GroupsJob() {}

    public static void main(String[] args) throws Exception {
        long start = Long.parseLong(args[2]);
        long keys = Long.parseLong(args[3]);
        long rate = Long.parseLong(args[4]);
        Configuration config = Configuration.fromMap(Map.ofEntries(
                Map.entry("rest.port", args[0]),
                Map.entry("rest.bind-port", args[0]),
                Map.entry("rest.bind-address", "127.0.0.1"),
                Map.entry("jobmanager.bind-host", "127.0.0.1"),
                Map.entry("taskmanager.bind-host", "127.0.0.1"),
                Map.entry("taskmanager.numberOfTaskSlots", "2"),
                Map.entry("taskmanager.memory.managed.size", "512m"),
                Map.entry("io.tmp.dirs", args[1]),
                Map.entry("jobmanager.scheduler", "adaptive"),
                Map.entry("jobmanager.adaptive-scheduler.executing.cooldown-after-rescaling", "0s"),
                Map.entry("state.backend.type", "rocksdb"),
                // Every key is new. Without Bloom filters RocksDB does not keep up with the source.
                Map.entry("state.backend.rocksdb.use-bloom-filter", "true"),
                Map.entry("execution.checkpointing.incremental", "true"),
                Map.entry("execution.checkpointing.interval", "10s"),
                Map.entry("execution.checkpointing.dir", "file://" + args[1] + "/checkpoints")));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(1, config);

        // Flink's own rate limiter emits in bursts, and does not catch up after a restart.
        GeneratorFunction<Long, Long> steady = n -> {
            while (n >= keys && System.currentTimeMillis() < start + (n - keys) * 1000 / rate) {
                LockSupport.parkNanos(500_000);
            }
            return n;
        };
        env.fromSource(new DataGeneratorSource<>(steady, Long.MAX_VALUE, Types.LONG), WatermarkStrategy.noWatermarks(), "events")
                .keyBy(n -> n * 0x9e3779b97f4a7c15L, Types.LONG)
                .process(new Groups(keys)).name("groups")
                .print();
        env.execute("groups");
    }

    private static final class Groups extends KeyedProcessFunction<Long, Long, String> {
        private final long keys;
        private transient ValueState<long[]> group;

        Groups(long keys) {
            this.keys = keys;
        }

        @Override
        public void open(OpenContext context) {
            group = getRuntimeContext().getState(
                    new ValueStateDescriptor<>("group", PrimitiveArrayTypeInfo.LONG_PRIMITIVE_ARRAY_TYPE_INFO));
        }

        @Override
        public void processElement(Long n, Context context, Collector<String> out) throws Exception {
            long[] g = group.value();
            g = g == null ? new long[] {1, n, n} : new long[] {g[0] + 1, g[1] + n, Math.max(g[2], n)};
            group.update(g);
            if (n >= keys && n % SAMPLE == 0) {
                out.collect("result " + n + " " + g[0]);
            }
        }
    }
}
