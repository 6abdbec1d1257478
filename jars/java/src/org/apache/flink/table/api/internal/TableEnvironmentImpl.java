package org.apache.flink.table.api.internal;

import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.EnvironmentSettings;
import weir.jars.SqlStreamEnvironment;

/** Hides Flink's class of this name, which TableEnvironment.create() calls. */
public abstract class TableEnvironmentImpl extends SqlStreamEnvironment {
    protected TableEnvironmentImpl(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        super(streams, settings);
    }

    public static TableEnvironmentImpl create(Configuration settings) {
        return open(null, EnvironmentSettings.newInstance().withConfiguration(settings).build());
    }

    public static TableEnvironmentImpl create(EnvironmentSettings settings) {
        return open(null, settings);
    }
}
