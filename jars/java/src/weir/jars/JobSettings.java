package weir.jars;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.JobManagerOptions;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.checkpoint.ListCheckpointed;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.SimpleUdfStreamOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamSink;

/** Collects the settings of a job for Weir, from its configuration and from what the program has set by methods. */
final class JobSettings {
    /** A checkpoint interval that no program sets. It stands for that of the nodes. */
    static final long NODE_INTERVAL = 1_000_000_007;
    static final String RESTART = "restart-strategy.type";
    /** Is in the settings of a Graph whose program has asked for a state backend that compares keys by their bytes. */
    static final String COMPARES_BYTES = "compares-bytes";

    private JobSettings() {}

    static Map<String, String> of(StreamGraph graph, Configuration configuration) {
        Map<String, String> settings = new HashMap<>(configuration.toMap());
        settings.putAll(graph.getCheckpointConfig().toConfiguration().toMap());
        if (settings.containsKey("restart-strategy")) {
            settings.putIfAbsent(RESTART, settings.remove("restart-strategy"));
        }
        Release.moveSettings(graph, settings);
        settings.remove(JobManagerOptions.SCHEDULER.key(), JobManagerOptions.SchedulerType.Default.name());
        settings.remove(ExecutionOptions.RUNTIME_MODE.key()); // the plan has it
        if (graph.getJobType() == JobType.BATCH) { // as on Flink, it has no use for these, and by default does not restart
            settings.keySet().removeIf(key -> key.startsWith("state.") || key.startsWith("execution.checkpointing."));
            settings.putIfAbsent(RESTART, "none");
        } else if (graph.getCheckpointConfig().getCheckpointInterval() == NODE_INTERVAL) {
            settings.remove("execution.checkpointing.interval");
            if (graph.getStreamNodes().stream().anyMatch(JobSettings::startsOver)) { // Flink would not restart either
                settings.putIfAbsent(RESTART, "none");
            }
        }
        return settings;
    }

    /** Reports whether a node is a source that keeps no position, or a sink that may lose what it got before a checkpoint. */
    private static boolean startsOver(StreamNode node) {
        if (node.getOutputFormat() != null) {
            return true;
        }
        if (!(node.getOperatorFactory() instanceof SimpleUdfStreamOperatorFactory<?> udf) || isCheckpointed(udf.getUserFunction())) {
            return false;
        }
        return udf.isLegacySource() || udf.getOperator() instanceof StreamSink
            && !udf.getUserFunctionClassName().matches(".*\\.(PrintSinkFunction|DiscardingSink)");
    }

    @SuppressWarnings("deprecation")
    static boolean isCheckpointed(Object function) {
        return function instanceof CheckpointedFunction || function instanceof ListCheckpointed;
    }

    /** Reports whether only Weir has enabled checkpoints. */
    static boolean hasNodeInterval(Configuration settings) {
        return Duration.ofMillis(NODE_INTERVAL).equals(settings.get(CheckpointingOptions.CHECKPOINTING_INTERVAL));
    }
}
