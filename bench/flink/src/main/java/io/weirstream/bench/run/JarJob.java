package io.weirstream.bench.run;

import io.weirstream.bench.datastream.DataStreamEngine;
import java.util.Map;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** One DataStream program as an ordinary job jar, which bench/jars runs on Flink and on Weir. */
public final class JarJob {
    /** The sink of the run with this name prints its tally, because it may be in another JVM than the main method. */
    static final String RUN = "jar";

    private static final long CHECKPOINT_MILLIS = 10_000;

    private JarJob() {}

    /** The arguments are the query, the numbers of events and of keys, and the directory of checkpoints. */
    public static void main(String[] args) throws Exception {
        Request r = new Request(args[0], Long.parseLong(args[1]), 1, 0, 1, CHECKPOINT_MILLIS, args[3], Map.of("keys", args[2]), 0);
        Configuration settings = Settings.cluster(1);
        settings.addAll(Settings.job(r));
        settings.set(CheckpointingOptions.ENABLE_CHECKPOINTS_AFTER_TASKS_FINISH, true); // both engines take a last checkpoint
        settings.removeConfig(CheckpointingOptions.INCREMENTAL_CHECKPOINTS);
        settings.setString("jobmanager.bind-host", "127.0.0.1");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        new DataStreamEngine().build(r, new Feed(RUN, r.events(), r.seed(), r.rate(), 1, 1, 0, 0), env);
        env.execute(r.query());
    }
}
