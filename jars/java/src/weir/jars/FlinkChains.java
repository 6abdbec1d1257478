package weir.jars;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamGraphHasherV2;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.graph.StreamingJobGraphGenerator;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.SourceOperatorFactory;
import org.apache.flink.streaming.runtime.partitioner.ForwardPartitioner;

/**
 * The chains that Flink makes of a graph. The Planner changes some, and with them the IDs of operators without a uid. A savepoint for
 * Flink needs the original ones.
 */
final class FlinkChains {
    private final StreamGraph graph;
    // These are by the ID of the node.
    private final Map<Integer, String> ids = new TreeMap<>();
    private final Map<Integer, Integer> heads = new HashMap<>();

    FlinkChains(StreamGraph graph) {
        this.graph = graph;
        new StreamGraphHasherV2().traverseStreamGraphAndGenerateHashes(graph).forEach((node, hash) -> {
            StreamNode head = graph.getStreamNode(node);
            while (head.getInEdges().size() == 1 && StreamingJobGraphGenerator.isChainable(head.getInEdges().get(0), graph)) {
                head = graph.getSourceVertex(head.getInEdges().get(0));
            }
            if (isChainedSource(head)) {
                head = graph.getTargetVertex(head.getOutEdges().get(0));
            }
            ids.put(node, new OperatorID(hash).toHexString());
            heads.put(node, head.getId());
        });
    }

    /** Reports whether a node is a source that runs in the task of an operator with several inputs. */
    private boolean isChainedSource(StreamNode node) {
        if (!graph.isChainingEnabled() || !(node.getOperatorFactory() instanceof SourceOperatorFactory) || node.getOutEdges().size() != 1) {
            return false;
        }
        StreamEdge edge = node.getOutEdges().get(0);
        StreamNode next = graph.getTargetVertex(edge);
        return next.getOperatorFactory().getChainingStrategy() == ChainingStrategy.HEAD_WITH_SOURCES
            && node.getOperatorFactory().getChainingStrategy() != ChainingStrategy.NEVER
            && edge.getPartitioner() instanceof ForwardPartitioner && node.isSameSlotSharingGroup(next)
            && next.getInEdges().stream().filter(in -> in.getTypeNumber() == edge.getTypeNumber()).count() == 1;
    }

    /** Adds to a plan how the graph has changed since this object was made. saved.go reads it. */
    void addChanges(ObjectNode plan, ClassLoader loader) {
        FlinkChains now = new FlinkChains(graph);
        ObjectNode changes = plan.putObject("onFlink");
        ids.forEach((node, id) -> {
            Class<?> operator = graph.getStreamNode(node).getOperatorFactory().getStreamOperatorClass(loader);
            boolean global = operator.getSimpleName().equals("GlobalCommitterOperator");
            if (global || !id.equals(now.ids.get(node)) || !heads.get(node).equals(now.heads.get(node))) {
                changes.putObject(now.ids.get(node)).put("id", id).put("head", now.ids.get(heads.get(node))).put("globalCommitter", global);
            }
        });
    }
}
