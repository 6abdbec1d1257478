package weir.jars;

import java.util.Map;
import org.apache.flink.api.common.restartstrategy.RestartStrategies;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.api.java.ExecutionEnvironment;
import org.apache.flink.runtime.state.CheckpointableKeyedStateBackend;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.operators.Output;
import org.apache.flink.streaming.runtime.io.PushingAsyncDataInput;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** What is particular to Flink 1.20. */
@SuppressWarnings("deprecation")
final class Release {
    static final String NAME = "1.20";
    /** The package of its shaded Guava. */
    static final String GUAVA = "guava31";

    interface OperatorOutput extends Output<StreamRecord<Object>> {}

    interface SourceOutput extends PushingAsyncDataInput.DataOutput<Object> {}

    @SuppressWarnings("rawtypes")
    interface Backend extends CheckpointableKeyedStateBackend {}

    private Release() {}

    /** Keeps ExecutionEnvironment.getExecutionEnvironment() from starting a MiniCluster. */
    static void install(Client client) {
        DataSets.install(client);
    }

    private static final class DataSets extends ExecutionEnvironment {
        static void install(Client client) {
            initializeContextEnvironment(() -> {
                throw client.refuse(Refusal.unsupported("the DataSet API"));
            });
        }
    }

    /** Flink 1 cannot switch the TTL of a state on or off. */
    static boolean migratesTtl(TypeSerializerSnapshot<?> old, TypeSerializerSnapshot<?> now) {
        return false;
    }

    static void check(StreamGraph graph, Support support, ClassLoader loader) {
        if (graph.isIterative()) {
            support.add("iterate");
        }
    }

    /** Moves what a program has set by methods that bypass the configuration into the settings. */
    static void moveSettings(StreamGraph graph, Map<String, String> settings) {
        if (graph.getStateBackend() != null) {
            settings.put("state.backend.type", graph.getStateBackend().getClass().getName());
            graph.setStateBackend(null);
        }
        if (graph.getCheckpointStorage() != null) {
            settings.put("execution.checkpointing.storage", graph.getCheckpointStorage().getClass().getName());
        }
        if (settings.containsKey(JobSettings.RESTART)) {
            return;
        }
        Object restart = graph.getExecutionConfig().getRestartStrategy();
        if (restart instanceof RestartStrategies.NoRestartStrategyConfiguration) {
            restart(settings, "none");
        } else if (restart instanceof RestartStrategies.FixedDelayRestartStrategyConfiguration r) {
            restart(settings, "fixed-delay", "attempts", r.getRestartAttempts(), "delay", r.getDelayBetweenAttemptsInterval());
        } else if (restart instanceof RestartStrategies.FailureRateRestartStrategyConfiguration r) {
            restart(settings, "failure-rate", "max-failures-per-interval", r.getMaxFailureRate(), "failure-rate-interval",
                r.getFailureInterval(), "delay", r.getDelayBetweenAttemptsInterval());
        } else if (restart instanceof RestartStrategies.ExponentialDelayRestartStrategyConfiguration r) {
            restart(settings, "exponential-delay", "initial-backoff", r.getInitialBackoff(), "max-backoff", r.getMaxBackoff(),
                "backoff-multiplier", r.getBackoffMultiplier(), "reset-backoff-threshold", r.getResetBackoffThreshold(),
                "jitter-factor", r.getJitterFactor());
        }
    }

    private static void restart(Map<String, String> settings, String type, Object... options) {
        settings.put(JobSettings.RESTART, type);
        for (int i = 0; i < options.length; i += 2) {
            Object value = options[i + 1] instanceof org.apache.flink.api.common.time.Time t ? t.toMilliseconds() + " ms" : options[i + 1];
            settings.put("restart-strategy." + type + "." + options[i], value.toString());
        }
    }
}
