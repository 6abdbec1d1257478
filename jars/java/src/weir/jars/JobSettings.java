package weir.jars;

import java.io.File;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.GlobalConfiguration;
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
    /** Is in the settings of a Graph whose program has asked for a state backend that keeps keys and values as bytes. */
    static final String COMPARES_BYTES = "compares-bytes";
    /** Is rocksdb if the nodes have its counterpart. */
    static final String NODE_BACKEND = "weir.jar.node-state-backend";

    /** Has the folder of the client's configuration file. */
    private static final String CONF_DIR = "weir.jar.conf-dir";
    /** Matches what that file says about jobs. The rest is for a cluster, and may have its secrets. */
    private static final Pattern OF_JOBS =
        Pattern.compile("parallelism\\.default|(pipeline|execution|state|table)\\..*|restart-strategy.*");

    private JobSettings() {}

    /** Completes the settings of the command line as "flink run" does, and says what it has taken. */
    static void addDefaults(Configuration settings) {
        String dir = settings.getString(CONF_DIR, null);
        settings.removeKey(CONF_DIR);
        if (dir != null && Stream.of("config.yaml", "flink-conf.yaml").anyMatch(name -> new File(dir, name).exists())) {
            Map<String, String> taken = new TreeMap<>(load(dir));
            taken.keySet().removeIf(key -> settings.containsKey(key) || !OF_JOBS.matcher(key).matches());
            taken.forEach(settings::setString);
            if (!taken.isEmpty()) {
                System.err.println("note: the job takes these settings from " + dir + ": " + String.join(", ", taken.keySet()));
            }
        }
        settings.set(CoreOptions.DEFAULT_PARALLELISM, settings.get(CoreOptions.DEFAULT_PARALLELISM));
    }

    private static Map<String, String> load(String dir) {
        try {
            return GlobalConfiguration.loadConfiguration(dir).toMap();
        } catch (RuntimeException e) { // its causes may quote a line with a secret
            throw new Refusal("Flink " + Release.NAME + " cannot read the configuration in " + dir + ": " + e.getMessage()
                + "; correct it, or set FLINK_CONF_DIR to another folder");
        }
    }

    /** keyed says whether the job has keyed state. */
    static boolean asksForRocksDb(Map<String, String> settings, boolean keyed) {
        String own = settings.getOrDefault("state.backend.type", settings.get("state.backend"));
        if (own == null && keyed && settings.containsKey(NODE_BACKEND)) {
            System.err.println("note: state behaves as on RocksDB, because the nodes keep it on disk; for the behaviour of the heap "
                + "backend, set state.backend.type to hashmap, or to pebble");
            return true;
        }
        return own != null && own.matches("(?i).*(rocksdb|forst).*");
    }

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
