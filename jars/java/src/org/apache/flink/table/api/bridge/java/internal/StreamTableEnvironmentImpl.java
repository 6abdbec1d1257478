package org.apache.flink.table.api.bridge.java.internal;

import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.api.internal.TableEnvironmentImpl;

/** Hides Flink's class of this name, which StreamTableEnvironment.create() calls. */
public abstract class StreamTableEnvironmentImpl extends TableEnvironmentImpl {
    protected StreamTableEnvironmentImpl(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        super(streams, settings);
    }

    public static StreamTableEnvironment create(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        return open(streams, settings);
    }
}
