package weir.jars;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.configuration.DeploymentOptions;
import org.apache.flink.configuration.JobManagerOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.PipelineExecutor;
import org.apache.flink.core.execution.PipelineExecutorFactory;
import org.apache.flink.core.execution.PipelineExecutorServiceLoader;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.graph.StreamGraph;

/** What StreamExecutionEnvironment.getExecutionEnvironment() returns. It submits its jobs to Weir. */
public class ContextEnvironment extends StreamExecutionEnvironment {
    /**
     * The settings of the command line apply unless given has others. A worker has no Client, but gets here when it initializes a class
     * that keeps its environment in a static field.
     */
    protected ContextEnvironment(Configuration given) {
        super(executors(), withDefaults(given), Client.current == null ? null : Client.current.loader);
    }

    static void install() {
        setDefaultLocalParallelism(Client.current.settings.get(CoreOptions.DEFAULT_PARALLELISM));
        initializeContextEnvironment(ContextEnvironment::new);
    }

    private static Configuration withDefaults(Configuration given) {
        Configuration all = Client.current == null ? new Configuration() : new Configuration(Client.current.settings);
        all.addAll(given);
        all.set(JobManagerOptions.SCHEDULER, JobManagerOptions.SchedulerType.Default); // others leave the parallelism of a batch job open
        return all.set(DeploymentOptions.TARGET, "weir");
    }

    private static PipelineExecutorServiceLoader executors() {
        PipelineExecutor executor = (pipeline, settings, loader) -> {
            if (Client.current == null) {
                throw Refusal.unsupported("execute() in a function or in the initializer of its class");
            }
            return CompletableFuture.completedFuture(Client.current.submit((StreamGraph) pipeline, new Configuration(settings)));
        };
        return Answers.of(PipelineExecutorServiceLoader.class,
            Map.of("getExecutorFactory", Answers.of(PipelineExecutorFactory.class, Map.of("getExecutor", executor))));
    }

    /**
     * Weir always takes checkpoints, and restarts from them. A sink that is translated without them would commit at the end of its
     * input, and again after a restart.
     */
    @Override
    public StreamGraph getStreamGraph(boolean clearTransformations) {
        if (!getCheckpointConfig().isCheckpointingEnabled()) {
            getCheckpointConfig().setCheckpointInterval(JobSettings.NODE_INTERVAL);
        }
        return super.getStreamGraph(clearTransformations);
    }

    /** Undoes getStreamGraph, because executeAndCollect holds records back until a checkpoint if the program seems to want that. */
    @Override
    public JobClient executeAsync(StreamGraph graph) throws Exception {
        try {
            return super.executeAsync(graph);
        } finally {
            resetInterval();
        }
    }

    @Override
    public String getExecutionPlan() {
        try {
            return super.getExecutionPlan();
        } finally {
            resetInterval();
        }
    }

    private void resetInterval() {
        if (getCheckpointInterval() == JobSettings.NODE_INTERVAL) {
            getCheckpointConfig().disableCheckpointing();
        }
    }
}
