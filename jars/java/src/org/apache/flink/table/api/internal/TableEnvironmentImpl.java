package org.apache.flink.table.api.internal;

import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import weir.jars.SqlEnvironment;

/** Hides Flink's class of this name, which TableEnvironment.create() calls. */
public abstract class TableEnvironmentImpl extends SqlEnvironment {
    protected TableEnvironmentImpl(Configuration root, EnvironmentSettings settings) {
        super(root, settings);
    }

    public static TableEnvironmentImpl create(Configuration settings) {
        return open(null, EnvironmentSettings.newInstance().withConfiguration(settings).build());
    }

    public static TableEnvironmentImpl create(EnvironmentSettings settings) {
        return open(null, settings);
    }
}
