package org.apache.flink.table.api.bridge.scala;

import org.apache.flink.streaming.api.scala.StreamExecutionEnvironment;
import org.apache.flink.table.api.EnvironmentSettings;
import weir.jars.ScalaTables;

/** Hides Flink's Scala object StreamTableEnvironment. */
public final class StreamTableEnvironment$ {
    public static final StreamTableEnvironment$ MODULE$ = new StreamTableEnvironment$();

    public StreamTableEnvironment create(StreamExecutionEnvironment streams) {
        return create(streams, EnvironmentSettings.newInstance().build());
    }

    public StreamTableEnvironment create(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        return ScalaTables.create(streams.getJavaEnv(), settings);
    }
}
