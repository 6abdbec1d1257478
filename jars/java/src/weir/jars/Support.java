package weir.jars;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.flink.api.common.io.FileOutputFormat;
import org.apache.flink.api.common.io.FinalizeOnMaster;
import org.apache.flink.api.common.io.InitializeOnMaster;
import org.apache.flink.api.common.io.OutputFormat;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.streaming.api.checkpoint.WithMasterCheckpointHook;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.UdfStreamOperatorFactory;
import org.apache.flink.streaming.runtime.operators.sink.CommitterOperatorFactory;
import org.apache.flink.streaming.runtime.tasks.MultipleInputStreamTask;
import org.apache.flink.streaming.runtime.tasks.TwoInputStreamTask;

/** Collects what a job uses that Weir cannot run, so that one refusal names all of it. */
final class Support {
    private final Set<String> missing = new TreeSet<>();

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
            }
        }
    }

    private void check(StreamNode node, boolean batch, ClassLoader loader) throws IOException {
        StreamOperatorFactory<?> factory = node.getOperatorFactory();
        String operator = factory.getStreamOperatorClass(loader).getName(), in = ", in \"" + node.getOperatorName() + "\"";
        if (needsMaster(node.getOutputFormat())) {
            add("an OutputFormat with work on the JobManager, such as writeAsText to a distributed file system" + in);
        } else if (operator.startsWith("org.apache.flink.table.")) {
            add("an operator of Flink's planner" + in);
        } else if (factory instanceof UdfStreamOperatorFactory<?> udf && udf.getUserFunction() instanceof WithMasterCheckpointHook) {
            add("a WithMasterCheckpointHook" + in);
        } else if (operator.contains(".Queryable")) {
            add("queryable state" + in);
        } else if (node.getJobVertexClass() == MultipleInputStreamTask.class) {
            add("a MultipleInputStreamOperator" + in);
        } else if (InputSelectable.class.isAssignableFrom(factory.getStreamOperatorClass(loader))
            && !SortedInputs.awaitsBroadcast(factory.getStreamOperatorClass(loader))) {
            add("an InputSelectable operator" + in);
        } else if (!batch && node.getJobVertexClass() == TwoInputStreamTask.class
            && watchesOneInput(factory.getStreamOperatorClass(loader))) {
            add("an operator that overrides processWatermark1 or processWatermark2" + in);
        } else if (node.getOutEdges().stream().anyMatch(edge -> edge.getIntermediateDatasetIdToProduce() != null)) {
            add("cache()" + in);
        } else if (!node.getManagedMemoryOperatorScopeUseCaseWeights().isEmpty() && (!batch || node.getInputRequirements().isEmpty())) {
            add("an operator with managed memory, such as those of fullWindowPartition" + in);
        }
    }

    /** Weir merges the watermarks of both inputs, which makes no difference only to Flink's own methods. */
    private static boolean watchesOneInput(Class<?> operator) {
        return Arrays.stream(operator.getMethods()).anyMatch(method -> method.getName().matches("processWatermark[12]")
            && method.getDeclaringClass().getClassLoader() != StreamNode.class.getClassLoader());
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
