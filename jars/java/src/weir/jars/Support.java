package weir.jars;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.flink.api.common.io.FileOutputFormat;
import org.apache.flink.api.common.io.FinalizeOnMaster;
import org.apache.flink.api.common.io.InitializeOnMaster;
import org.apache.flink.api.common.io.OutputFormat;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.streaming.api.checkpoint.ExternallyInducedSource;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.CoordinatedOperatorFactory;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.runtime.operators.sink.CommitterOperatorFactory;

/** Collects what a job uses that Weir cannot run, so that one refusal names all of it. */
final class Support {
    private final Set<String> missing = new TreeSet<>();
    private final List<StreamNode> selecting = new ArrayList<>();
    /** The input of a selecting operator that each node feeds. */
    private final Map<Integer, String> feeds = new HashMap<>();

    void add(String what) {
        missing.add(what);
    }

    void refuseIfAny() {
        if (!missing.isEmpty()) {
            throw new Refusal("the jar uses what Weir does not support yet:\n  " + String.join("\n  ", missing));
        }
    }

    void check(StreamGraph graph, ClassLoader loader) throws IOException {
        Release.check(graph, this, loader);
        if (!graph.getJobStatusHooks().isEmpty()) {
            add("a JobStatusHook");
        }
        for (StreamNode node : graph.getStreamNodes()) {
            if (node.getOperatorFactory() != null) { // the ends of an iteration have none
                check(node, graph.getJobType() == JobType.BATCH, loader);
                if (selects(node, loader)) {
                    selecting.add(node);
                }
            }
        }
        selecting.forEach(node -> checkSelection(graph, node));
    }

    private void check(StreamNode node, boolean batch, ClassLoader loader) throws IOException {
        StreamOperatorFactory<?> factory = node.getOperatorFactory();
        String operator = factory.getStreamOperatorClass(loader).getName(), in = ", in \"" + node.getOperatorName() + "\"";
        if (needsMaster(node.getOutputFormat())) {
            add("an OutputFormat with work on the JobManager, such as writeAsText to a distributed file system" + in);
        } else if (operator.startsWith("org.apache.flink.table.")) {
            add("an operator of Flink's planner" + in);
        } else if (MasterHook.of(node) instanceof ExternallyInducedSource) {
            add("an ExternallyInducedSource" + in);
        } else if (MasterHook.of(node) != null && factory instanceof CoordinatedOperatorFactory) {
            add("a WithMasterCheckpointHook in an operator with a coordinator" + in);
        } else if (operator.contains(".Queryable")) {
            add("queryable state" + in);
        } else if (node.getOutEdges().stream().anyMatch(edge -> edge.getIntermediateDatasetIdToProduce() != null)) {
            add("cache()" + in);
        } else if (!node.getManagedMemoryOperatorScopeUseCaseWeights().isEmpty() && (!batch || node.getInputRequirements().isEmpty())) {
            add("an operator with managed memory, such as those of fullWindowPartition" + in);
        }
    }

    static boolean selects(StreamNode node, ClassLoader loader) {
        Class<?> operator = node.getOperatorFactory().getStreamOperatorClass(loader);
        return InputSelectable.class.isAssignableFrom(operator) && !SortedInputs.awaitsBroadcast(operator);
    }

    /** In the BATCH mode, Flink stores an input that is not selected. Weir pauses its sources, which must not stall another one. */
    private void checkSelection(StreamGraph graph, StreamNode node) {
        String in = ", in \"" + node.getOperatorName() + "\"";
        if (graph.getJobType() == JobType.BATCH) {
            for (StreamEdge edge : node.getInEdges()) {
                if (!claim(graph, edge.getSourceId(), node.getId() + "/" + edge.getTypeNumber())) {
                    add("a source that feeds several inputs of InputSelectable operators in the BATCH mode" + in);
                }
            }
        } else if (graph.getCheckpointConfig().getCheckpointInterval() != JobSettings.NODE_INTERVAL) {
            add("an InputSelectable operator with checkpoints, which Flink refuses too" + in);
        }
    }

    /** Reports whether a node and those upstream of it feed no other selectable input. Those of a selecting node are its own. */
    private boolean claim(StreamGraph graph, int node, String input) {
        String earlier = feeds.putIfAbsent(node, input);
        return earlier != null ? earlier.equals(input) : selecting.contains(graph.getStreamNode(node))
            || graph.getStreamNode(node).getInEdges().stream().allMatch(edge -> claim(graph, edge.getSourceId(), input));
    }

    private static boolean needsMaster(OutputFormat<?> format) throws IOException {
        return format instanceof FinalizeOnMaster || (format instanceof FileOutputFormat<?> file
            ? file.getOutputFilePath().getFileSystem().isDistributedFS() : format instanceof InitializeOnMaster);
    }

    /** Checks an edge that leaves a chain. A committer emits after the last barrier, when no record can follow. */
    void checkExit(StreamGraph graph, StreamEdge edge) {
        StreamNode from = graph.getSourceVertex(edge);
        if (from.getOperatorFactory() instanceof CommitterOperatorFactory) {
            add("a sink with operators that follow its committer in another chain, in \"" + from.getOperatorName() + "\"");
        }
    }

    /** Changes what Flink has no setter for. */
    static void setField(Class<?> type, Object of, String name, Object value) {
        try {
            FieldUtils.writeField(type.getDeclaredField(name), of, value, true);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this is not Flink " + Release.NAME, e);
        }
    }

    /** Reads what Flink has no public getter for. */
    static Object field(Class<?> type, Object of, String name) {
        try {
            Field field = type.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(of);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this is not Flink " + Release.NAME, e);
        }
    }
}
