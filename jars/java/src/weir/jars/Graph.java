package weir.jars;

import java.io.Serializable;
import java.util.List;
import org.apache.flink.api.common.ExecutionConfig;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.io.InputSplit;
import org.apache.flink.streaming.runtime.partitioner.StreamPartitioner;
import org.apache.flink.util.OutputTag;

/**
 * What workers need to know of a job: its chains, in the order of the plan's vertices. The cluster stores it with the job, so the names
 * of these records and of their components must not change. savepoint is one of Flink, or null.
 */
record Graph(String name, byte[] id, ExecutionConfig config, Configuration settings, List<List<Step>> chains, List<CachedFile> files,
    String savepoint) implements Serializable {
    /**
     * One operator, after those that feed it. config is that of its StreamConfig. savedAs is its ID in the savepoint, and coordinator a
     * serialized OperatorCoordinator.Provider. Both may be null. splits are those of createInput.
     */
    record Step(Configuration config, List<Link> links, String savedAs, byte[] coordinator, InputSplit[] splits) implements Serializable {}

    /**
     * An output of an operator. It leads to the step with this index, or, if step is -1, through the vertex's output with the index exit
     * to another vertex, which has so many key groups; a query has 0. tag is null for the main output. partitioner is null unless it needs
     * the record.
     */
    record Link(OutputTag<?> tag, int step, int exit, int vertex, StreamPartitioner<?> partitioner, int groups) implements Serializable {}

    /** A file or directory of registerCachedFile, with its path in the Bundle. */
    record CachedFile(String name, String path, boolean executable) implements Serializable {}
}
