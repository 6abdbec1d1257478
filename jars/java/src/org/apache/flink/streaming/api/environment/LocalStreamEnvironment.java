package org.apache.flink.streaming.api.environment;

import org.apache.flink.configuration.Configuration;
import weir.jars.ContextEnvironment;

/** Hides Flink's class of this name, so that the jobs of createLocalEnvironment() go to Weir too, and start no MiniCluster. */
public class LocalStreamEnvironment extends ContextEnvironment {
    public LocalStreamEnvironment() {
        this(new Configuration());
    }

    public LocalStreamEnvironment(Configuration settings) {
        super(settings);
    }
}
