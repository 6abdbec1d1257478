package weir.jars;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.flink.api.common.typeinfo.PrimitiveArrayTypeInfo;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.dag.Transformation;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ArrayNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.SimpleOperatorFactory;
import org.apache.flink.streaming.api.transformations.OneInputTransformation;
import org.apache.flink.streaming.api.transformations.WithBoundedness;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.InstantiationUtil;

/**
 * Stands for all SQL operators of a statement in Flink's graph, between its SqlEncoders and SqlDecoders. It never runs: the plan has a
 * query in its place (query.go).
 */
final class SqlNode extends AbstractStreamOperator<byte[]> implements OneInputStreamOperator<byte[], byte[]> {
    private static final long serialVersionUID = 1;
    private static final TypeInformation<byte[]> BYTES = PrimitiveArrayTypeInfo.BYTE_PRIMITIVE_ARRAY_TYPE_INFO;
    private static final int IN_QUERY = -1;
    private static final String NAME = "SQL";

    private final transient JsonNode query;
    private final transient List<SqlLookup.Spec> lookups;

    private SqlNode(JsonNode query, List<SqlLookup.Spec> lookups) {
        this.lookups = lookups;
        this.query = query;
    }

    @Override
    public void processElement(StreamRecord<byte[]> record) {
        throw new IllegalStateException("Weir runs the SQL");
    }

    /** Chains an encoder to its input. */
    @SuppressWarnings("unchecked")
    static DataStream<byte[]> encode(StreamExecutionEnvironment env, Transformation<?> input, SqlEncoder encoder) {
        var rows = new OneInputTransformation<>((Transformation<Object>) input, "to table", encoder, BYTES, input.getParallelism(),
            input.isParallelismConfigured());
        rows.setChainingStrategy(ChainingStrategy.ALWAYS);
        if (input.getMaxParallelism() > 0) {
            rows.setMaxParallelism(input.getMaxParallelism());
        }
        return new DataStream<>(env, rows);
    }

    /** Reports whether a stream keeps one subtask when the job has more. */
    static boolean isSingle(DataStream<?> stream) {
        Transformation<?> last = stream.getTransformation();
        return last.getParallelism() == 1 && (last.isParallelismConfigured() || stream.getExecutionEnvironment().getParallelism() != 1);
    }

    /** Reports whether all sources of a stream are known to end. Those of another query are not known here. */
    static boolean isBounded(Transformation<?> stream) {
        return stream.getTransitivePredecessors().stream().noneMatch(t -> t.getName().equals(NAME)
            || t instanceof WithBoundedness source && source.getBoundedness() != Boundedness.BOUNDED);
    }

    /** Flink's graph needs a source, so a query without inputs gets one that the plan leaves out. */
    @SuppressWarnings("unchecked")
    static DataStream<byte[]> add(StreamExecutionEnvironment env, JsonNode query, List<DataStream<byte[]>> inputs,
        List<SqlLookup.Spec> lookups) {
        return inputs.stream().reduce(DataStream::union).orElseGet(() -> env.fromData(BYTES, new byte[0]))
            .transform(NAME, BYTES, new SqlNode(query, lookups)).disableChaining();
    }

    private static Object operatorOf(StreamNode node) {
        return node.getOperatorFactory() instanceof SimpleOperatorFactory<?> factory ? factory.getOperator() : null;
    }

    /** The queries of one job, as the Planner needs them. */
    static final class Queries {
        private final StreamGraph graph;
        private final List<Integer> ids;

        Queries(StreamGraph graph) {
            this.graph = graph;
            ids = graph.getStreamNodes().stream().filter(n -> operatorOf(n) instanceof SqlNode).map(StreamNode::getId).sorted().toList();
        }

        void refuseSavepointOfFlink() {
            if (!ids.isEmpty()) {
                throw new Refusal("a job with SQL cannot resume from a savepoint of Flink, whose SQL operators have other state");
            }
        }

        boolean runsInJava(JobVertex vertex) {
            StreamNode head = graph.getStreamNode(new StreamConfig(vertex.getConfiguration()).getVertexID());
            return !ids.contains(head.getId()) && !(head.getInEdges().isEmpty() && head.getOutEdges().stream().anyMatch(this::takes));
        }

        boolean takes(StreamEdge edge) {
            return ids.contains(edge.getTargetId());
        }

        /** Describes an edge that a query takes. */
        void describe(StreamEdge edge, ObjectNode to) {
            SqlEncoder encoder = (SqlEncoder) operatorOf(graph.getSourceVertex(edge));
            to.put("to", IN_QUERY).put("query", ids.indexOf(edge.getTargetId())).put("port", encoder.port);
        }

        void addLookups(ZipOutputStream bundle) throws IOException {
            for (int query = 0; query < ids.size(); query++) {
                List<SqlLookup.Spec> lookups = ((SqlNode) operatorOf(graph.getStreamNode(ids.get(query)))).lookups;
                for (int number = 0; number < lookups.size(); number++) {
                    bundle.putNextEntry(new ZipEntry(SqlLookup.file(query, number)));
                    bundle.write(InstantiationUtil.serializeObject(lookups.get(number)));
                }
            }
        }

        /** Adds the queries and the edges that leave them. heads has the index of each vertex, by the ID of its first operator. */
        void addTo(ObjectNode plan, ArrayNode edges, Map<Integer, Integer> heads) {
            ArrayNode queries = plan.putArray("queries");
            for (int id : ids) {
                for (StreamEdge edge : graph.getStreamNode(id).getOutEdges()) {
                    edges.addObject().put("from", IN_QUERY).put("to", heads.get(edge.getTargetId())).put("query", queries.size())
                        .put("port", ((SqlDecoder) operatorOf(graph.getTargetVertex(edge))).port);
                }
                queries.add(((SqlNode) operatorOf(graph.getStreamNode(id))).query);
            }
        }
    }
}
