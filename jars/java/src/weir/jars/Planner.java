package weir.jars;

import java.io.BufferedOutputStream;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.ZipOutputStream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.io.InputSplit;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ArrayNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamGraphHasherV2;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.CoordinatedOperatorFactory;
import org.apache.flink.streaming.api.operators.SourceOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.collect.CollectSinkOperatorFactory;
import org.apache.flink.streaming.api.transformations.StreamExchangeMode;
import org.apache.flink.streaming.runtime.operators.TimestampsAndWatermarksOperator;
import org.apache.flink.streaming.runtime.operators.sink.CommitterOperatorFactory;
import org.apache.flink.streaming.runtime.partitioner.ConfigurableStreamPartitioner;
import org.apache.flink.streaming.runtime.partitioner.ForwardPartitioner;
import org.apache.flink.streaming.runtime.partitioner.GlobalPartitioner;
import org.apache.flink.streaming.runtime.partitioner.StreamPartitioner;
import org.apache.flink.util.InstantiationUtil;

/** Turns a StreamGraph into the plan that Weir schedules (plan.go), and the Graph that workers run. Each chain is one vertex. */
@SuppressWarnings("deprecation")
final class Planner {
    /** Where an operator is in the Graph. */
    record Place(int vertex, int step) {}

    /** Weir's names of Flink's partitioners. */
    private static final Map<String, String> STRATEGIES = Map.of(
        "ForwardPartitioner", "FORWARD", "KeyGroupStreamPartitioner", "HASH", "RebalancePartitioner", "REBALANCE",
        "RescalePartitioner", "RESCALE", "ShufflePartitioner", "SHUFFLE", "BroadcastPartitioner", "BROADCAST",
        "GlobalPartitioner", "GLOBAL", "CustomPartitionerWrapper", "CUSTOM");

    /** The sinks of executeAndCollect, by their OperatorID and by their uid. */
    final Map<Object, Place> collectors = new HashMap<>();
    private final StreamGraph graph;
    private final Configuration configuration;
    private final ClassLoader loader;
    private final Support support = new Support();
    private final ObjectMapper json = new ObjectMapper();
    private final ObjectNode job = json.createObjectNode();
    private final ObjectNode plan = job.putObject("plan");
    private final ArrayNode edges = plan.putArray("edges");
    /** The index of each vertex, by the ID of its first operator. */
    private final Map<Integer, Integer> heads = new HashMap<>();
    private final SqlNode.Queries queries;
    private List<JobVertex> vertices;
    /** Is null unless the job starts from one. */
    private FlinkSavepoint savepoint;
    /** The IDs that operators have in the savepoint, by the IDs of their nodes. */
    private final Map<Integer, String> savedAs = new HashMap<>();

    Planner(StreamGraph graph, Configuration configuration, ClassLoader loader) {
        this.configuration = configuration;
        this.graph = graph;
        this.loader = loader;
        queries = new SqlNode.Queries(graph);
    }

    /** Writes the Bundle, and returns the job as JSON. */
    byte[] plan(JobID id, File bundle) throws Exception {
        Differences.print(graph, loader);
        support.check(graph, loader);
        support.refuseIfAny();
        Map<String, String> settings = JobSettings.of(graph, configuration);
        allowSelection(settings);
        settings.forEach(job.putObject("settings")::put);
        boolean keyed = graph.getStreamNodes().stream().anyMatch(node -> node.getStateKeySerializer() != null);
        if (JobSettings.asksForRocksDb(settings, keyed && graph.getJobType() != JobType.BATCH)) {
            configuration.setString(JobSettings.COMPARES_BYTES, "true");
        }
        plan.put("bufferTimeout", graph.getStreamNodes().stream().flatMap(node -> node.getOutEdges().stream())
            .mapToLong(StreamEdge::getBufferTimeout).filter(millis -> millis >= 0).min().orElse(Integer.MAX_VALUE));
        if (graph.getJobType() == JobType.BATCH) {
            plan.put("batch", true);
            if (SavepointRestoreSettings.fromConfiguration(configuration).restoreSavepoint()) {
                throw new Refusal("a job in the BATCH mode cannot resume from a savepoint: leave it out, or use the STREAMING mode");
            }
        }
        matchSavepoint();
        FlinkChains onFlink = new FlinkChains(graph);
        graph.getStreamNodes().forEach(this::separateWatermarks);
        graph.getStreamNodes().forEach(Planner::unchainSources);
        graph.getStreamNodes().forEach(this::chainGlobalCommitter);
        graph.getCheckpointConfig().enableUnalignedCheckpoints(false); // or operators might defer timers past the end of their input
        onFlink.addChanges(plan, loader);
        JobGraph chained = graph.getJobGraph(loader, id);
        vertices = chained.getVerticesSortedTopologicallyFromSources().stream().filter(queries::runsInJava).toList();
        for (JobVertex vertex : vertices) {
            heads.put(new StreamConfig(vertex.getConfiguration()).getVertexID(), heads.size());
        }
        List<List<Graph.Step>> chains = new ArrayList<>();
        ArrayNode described = plan.putArray("vertices");
        for (JobVertex vertex : vertices) {
            List<StreamConfig> chain = chainOf(vertex);
            List<Graph.Step> steps = steps(chains.size(), chain);
            describe(vertex, chain, steps, described.addObject());
            chains.add(steps);
        }
        queries.addTo(plan, edges, heads);
        SqlConnectors.LIBRARIES.forEach(job.putArray("libraries")::add);
        support.refuseIfAny();
        try (ZipOutputStream zip = new ZipOutputStream(new BufferedOutputStream(new FileOutputStream(bundle)))) {
            queries.addLookups(zip);
            Bundle.addGraph(zip, new Graph(graph.getJobName(), id.getBytes(), graph.getExecutionConfig(), configuration, chains,
                Bundle.addFiles(zip, configuration), savepoint == null ? null : savepoint.path));
        }
        job.put("name", graph.getJobName()).put("parallelism", graph.getExecutionConfig().getParallelism()).put("graph", bundle.getPath());
        return json.writeValueAsBytes(job);
    }

    private List<StreamConfig> chainOf(JobVertex vertex) {
        return new StreamConfig(vertex.getConfiguration()).getTransitiveChainedTaskConfigsWithSelf(loader).values().stream()
            .sorted(Comparator.comparingInt(StreamConfig::getChainIndex).thenComparing(StreamConfig::getVertexID)).toList();
    }

    /** Is called before the chains are changed, because the ID of an operator without a uid depends on them. */
    private void matchSavepoint() throws IOException {
        SavepointRestoreSettings restore = SavepointRestoreSettings.fromConfiguration(configuration);
        if (!restore.restoreSavepoint() || !FlinkSavepoint.isAt(restore.getRestorePath())) {
            return;
        }
        queries.refuseSavepointOfFlink();
        savepoint = new FlinkSavepoint(restore.getRestorePath(), loader);
        plan.put("flinkSavepoint", restore.getRestorePath()).put("flinkCheckpoint", savepoint.checkpoint);
        new StreamGraphHasherV2().traverseStreamGraphAndGenerateHashes(graph).forEach((node, hash) -> {
            String given = Objects.toString(graph.getStreamNode(node).getUserHash()).toLowerCase(Locale.ROOT);
            String id = savepoint.operator(given) != null ? given : new OperatorID(hash).toHexString();
            if (savepoint.operator(id) != null) {
                savedAs.put(node, id);
            }
        });
        if (!restore.allowNonRestoredState() && graph.getStreamNodes().stream().allMatch(node -> MasterHook.of(node) == null)) {
            MasterHook.checkClaimed(savepoint.hooks, Set.of()); // otherwise only the master knows the identifiers
        }
        savepoint.check(savedAs.values(), restore.allowNonRestoredState());
    }

    /** An input that is not selected holds up barriers. So Flink refuses such a job with checkpoints, and Weir adds none. */
    private void allowSelection(Map<String, String> settings) {
        if (graph.getJobType() != JobType.BATCH && graph.getStreamNodes().stream().anyMatch(node -> Support.selects(node, loader))) {
            graph.getCheckpointConfig().disableCheckpointing();
            settings.put(CheckpointingOptions.CHECKPOINTING_INTERVAL.key(), "0");
            settings.putIfAbsent(JobSettings.RESTART, "none");
        }
    }

    /** A subtask of Weir is a source or has inputs, but not both. */
    private static void unchainSources(StreamNode node) {
        if (node.getOperatorFactory().getChainingStrategy() == ChainingStrategy.HEAD_WITH_SOURCES) {
            node.getOperatorFactory().setChainingStrategy(ChainingStrategy.HEAD);
        }
    }

    /** A subtask of Weir has one watermark for all its outputs. So a branch that makes its own begins a new chain. */
    private void separateWatermarks(StreamNode node) {
        StreamOperatorFactory<?> factory = node.getOperatorFactory();
        if (factory.getStreamOperatorClass(loader) != TimestampsAndWatermarksOperator.class) {
            return;
        }
        for (StreamNode at = node; at.getInEdges().size() == 1 && strategy(at.getInEdges().get(0)).equals("FORWARD"); ) {
            at = graph.getSourceVertex(at.getInEdges().get(0));
            if (at.getOutEdges().size() > 1) {
                factory.setChainingStrategy(ChainingStrategy.HEAD);
            }
        }
    }

    /** A committer emits after the last barrier, when no record can leave a chain. So it moves to its global committer's subtask. */
    private void chainGlobalCommitter(StreamNode node) {
        if (!(node.getOperatorFactory() instanceof CommitterOperatorFactory) || node.getOutEdges().size() != 1) {
            return;
        }
        StreamEdge out = node.getOutEdges().get(0);
        Class<?> next = graph.getTargetVertex(out).getOperatorFactory().getStreamOperatorClass(loader);
        if (!next.getSimpleName().equals("GlobalCommitterOperator")) {
            return;
        } else if (savedAs.containsKey(out.getTargetId())) { // it might wait for committers that no longer exist
            support.add("the state of a global committer in a savepoint of Flink, in \"" + node.getOperatorName() + "\"");
        }
        graph.setParallelism(node.getId(), 1, true);
        graph.setMaxParallelism(node.getId(), 1);
        node.getInEdges().forEach(in -> in.setPartitioner(new GlobalPartitioner<>()));
        out.setPartitioner(new ForwardPartitioner<>());
        Support.setField(StreamEdge.class, out, "exchangeMode", StreamExchangeMode.UNDEFINED);
    }

    private static String strategy(StreamEdge edge) {
        StreamPartitioner<?> by = edge.getPartitioner();
        boolean choosesChannel = !by.isPointwise() && !by.isBroadcast() && !(by instanceof ConfigurableStreamPartitioner);
        return STRATEGIES.getOrDefault(by.getClass().getSimpleName(), choosesChannel ? "CUSTOM" : "");
    }

    private void describe(JobVertex vertex, List<StreamConfig> chain, List<Graph.Step> steps, ObjectNode to) {
        List<StreamNode> nodes = chain.stream().map(c -> graph.getStreamNode(c.getVertexID())).toList();
        boolean single = false;
        for (StreamNode node : nodes) {
            single |= Support.field(StreamNode.class, node, "maxParallelism").equals(1);
        }
        boolean own = single || vertex.isParallelismConfigured() || vertex.getParallelism() != graph.getExecutionConfig().getParallelism();
        to.put("uid", chain.get(0).getOperatorID().toHexString()).put("name", vertex.getName());
        to.put("parallelism", own ? vertex.getParallelism() : 0).put("fixed", single).put("maxParallelism", groups(vertex));
        to.put("group", nodes.get(0).getSlotSharingGroup());
        to.put("sink", nodes.stream().anyMatch(n -> n.getOutEdges().isEmpty()));
        if (nodes.get(0).getOperatorFactory() instanceof SourceOperatorFactory<?> source) {
            to.put("source", true).put("bounded", source.getBoundedness() == Boundedness.BOUNDED);
        } else if (nodes.get(0).getInEdges().isEmpty()) {
            to.put("source", true).put("bounded", graph.getJobType() == JobType.BATCH);
        }
        to.put("coordinated", steps.stream().anyMatch(s -> s.coordinator() != null));
        ArrayNode operators = to.putArray("operators"), keyed = to.putArray("keyed"), coordinators = to.putArray("coordinators");
        for (int i = 0; i < chain.size(); i++) {
            String id = chain.get(i).getOperatorID().toHexString();
            operators.add(id);
            if (chain.get(i).getStateKeySerializer(loader) != null) {
                keyed.add(id);
            }
            if (steps.get(i).coordinator() != null) {
                coordinators.add(id);
            }
        }
    }

    /** As on Flink, a vertex that sets no maximum parallelism takes that of its state. */
    private int groups(JobVertex vertex) {
        for (StreamConfig config : savepoint == null ? List.<StreamConfig>of() : chainOf(vertex)) {
            OperatorState saved = savepoint.operator(savedAs.get(config.getVertexID()));
            if (saved == null) {
                continue;
            }
            boolean keyed = saved.getStates().stream()
                .anyMatch(s -> s.getManagedKeyedState().hasState() || s.getRawKeyedState().hasState());
            if (keyed && config.getStateKeySerializer(loader) == null) {
                throw new Refusal("\"" + config.getOperatorName() + "\" has no key, but keyed state in the savepoint: give it another uid");
            } else if (keyed && vertex.getMaxParallelism() <= 0) {
                vertex.setMaxParallelism(saved.getMaxParallelism());
            } else if (keyed && vertex.getMaxParallelism() != saved.getMaxParallelism()) {
                throw new Refusal("\"" + config.getOperatorName() + "\" has the maximum parallelism " + vertex.getMaxParallelism()
                    + ": set it back to " + saved.getMaxParallelism() + ", which the savepoint was taken with");
            }
        }
        return vertex.getMaxParallelism() > 0 ? vertex.getMaxParallelism()
            : KeyGroupRangeAssignment.computeDefaultMaxParallelism(vertex.getParallelism());
    }

    /** Also adds the edges that leave the chain to the plan. */
    private List<Graph.Step> steps(int vertex, List<StreamConfig> chain) throws IOException {
        List<Integer> ids = chain.stream().map(StreamConfig::getVertexID).toList();
        List<Graph.Step> steps = new ArrayList<>();
        int exits = 0;
        for (StreamConfig config : chain) {
            StreamNode node = graph.getStreamNode(config.getVertexID());
            List<Graph.Link> links = new ArrayList<>();
            for (StreamEdge edge : node.getOutEdges()) {
                int step = ids.indexOf(edge.getTargetId());
                links.add(step >= 0 ? new Graph.Link(edge.getOutputTag(), step, -1, -1, null, 0) : exit(vertex, exits++, edge));
            }
            byte[] coordinator = null;
            if (node.getOperatorFactory() instanceof CollectSinkOperatorFactory) {
                collectors.put(config.getOperatorID(), new Place(vertex, steps.size()));
                collectors.put(node.getTransformationUID(), new Place(vertex, steps.size()));
            } else if (node.getOperatorFactory() instanceof CoordinatedOperatorFactory<?> factory) {
                Object provider = factory.getCoordinatorProvider(node.getOperatorName(), config.getOperatorID());
                coordinator = InstantiationUtil.serializeObject(provider);
            } else if (MasterHook.of(node) != null) {
                coordinator = InstantiationUtil.serializeObject(new MasterHook.Factory(config.getOperatorID(), MasterHook.of(node)));
            }
            steps.add(new Graph.Step(config.getConfiguration(), links, savedAs.get(node.getId()), coordinator, inputSplits(node)));
        }
        return steps;
    }

    private static InputSplit[] inputSplits(StreamNode node) throws IOException {
        if (node.getInputFormat() == null) {
            return new InputSplit[0];
        }
        node.getInputFormat().configure(new Configuration());
        return node.getInputFormat().createInputSplits(node.getParallelism());
    }

    private Graph.Link exit(int from, int exit, StreamEdge edge) {
        support.checkExit(graph, edge);
        if (queries.takes(edge)) {
            queries.describe(edge, edges.addObject().put("from", from).put("output", exit));
            return new Graph.Link(null, -1, exit, from, null, 0);
        } else if (strategy(edge).isEmpty()) {
            support.add("the partitioner " + edge.getPartitioner().getClass().getName());
        }
        int to = heads.get(edge.getTargetId());
        edges.addObject().put("from", from).put("output", exit).put("to", to).put("input", Math.max(0, edge.getTypeNumber() - 1))
            .put("strategy", strategy(edge));
        StreamPartitioner<?> partitioner = strategy(edge).matches("HASH|CUSTOM") ? edge.getPartitioner() : null;
        return new Graph.Link(edge.getOutputTag(), -1, exit, to, partitioner, groups(vertices.get(to)));
    }
}
