package io.weirstream.bench.run;

import io.weirstream.bench.datastream.DataStreamEngine;
import io.weirstream.bench.datastream.JarPrograms;
import java.util.Map;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateBackendOptions;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** One DataStream program as an ordinary job jar, which bench/jars runs on Flink and on Weir. */
public final class JarJob {
    /** The sink of the run with this name prints its tally, because it may be in another JVM than the main method. */
    static final String RUN = "jar";

    private static final long CHECKPOINT_MILLIS = Long.getLong("bench.checkpoint.ms", 10_000);
    /** What either engine has for state outside the JVM's heap. It is the default of Weir. */
    private static final String STATE_MEMORY = "512m";

    private JarJob() {}

    /** The arguments are the query, the numbers of events and of keys, and the directory of checkpoints. */
    public static void main(String[] args) throws Exception {
        Request r = new Request(args[0], Long.parseLong(args[1]), 1, 0, 1, CHECKPOINT_MILLIS, args[3], Map.of("keys", args[2]), 0);
        Configuration settings = Settings.cluster(2);
        settings.addAll(Settings.job(r));
        settings.set(CheckpointingOptions.ENABLE_CHECKPOINTS_AFTER_TASKS_FINISH, true); // both engines take a last checkpoint
        if (r.query().equals("large")) {
            settings.set(StateBackendOptions.STATE_BACKEND, "rocksdb");
            settings.setString("state.backend.rocksdb.memory.fixed-per-slot", STATE_MEMORY);
        } else {
            settings.removeConfig(CheckpointingOptions.INCREMENTAL_CHECKPOINTS);
        }
        settings.setString("jobmanager.bind-host", "127.0.0.1");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        Feed feed = new Feed(RUN, r.events(), r.seed(), r.rate(), 1, 1, 0, 0);
        switch (r.query()) {
            case "shuffles" -> JarPrograms.shuffles(r, feed, env);
            case "large" -> JarPrograms.large(r, feed, env);
            default -> new DataStreamEngine().build(r, feed, env);
        }
        env.execute(r.query());
    }
}
