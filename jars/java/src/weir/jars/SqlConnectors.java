package weir.jars;

import java.io.File;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.cache.DistributedCache;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.PipelineOptions;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamGraphGenerator;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.util.MutableURLClassLoader;
import org.apache.flink.util.TemporaryClassLoaderContext;

/** Answers the questions of Weir's planner about the tables and catalogs whose code is in Java: see package tablebridge. */
final class SqlConnectors {
    /** The jars of ADD JAR that the class loader has. Every later job gets them. */
    static final List<String> LIBRARIES = new CopyOnWriteArrayList<>();

    final SqlCatalogs catalogs = new SqlCatalogs();
    /** Is null unless there is a StreamTableEnvironment. */
    private final SqlStreams streams;
    /** Counts the uses of each table in the program's DataStream jobs. */
    private final Map<String, Integer> attached = new HashMap<>();

    SqlConnectors(SqlStreams streams) {
        this.streams = streams;
    }

    /** Serves a SQL session that belongs to no Java program. */
    public static void main(String[] args) {
        SqlSession.call(Map.of(), new SqlConnectors(null));
    }

    Map<String, Object> answer(JsonNode question) {
        try (var context = TemporaryClassLoaderContext.of(Client.current.loader)) {
            for (String jar : SqlSession.texts(question.path("jars"))) {
                if (!LIBRARIES.contains(jar) && !jar.equals(Client.current.jar)) {
                    ((MutableURLClassLoader) Client.current.loader).addURL(new File(jar).toURI().toURL());
                    LIBRARIES.add(jar);
                }
            }
            Configuration settings = Configuration.fromMap(SqlSession.map(question.path("settings")));
            return Map.of("answer", switch (question.get("op").asText()) {
                case "catalog" -> catalogs.answer(question, settings);
                case "plan" -> plan(question, settings);
                default -> {
                    ObjectNode abilities = SqlSession.JSON.createObjectNode();
                    port(question.get("port"), settings, new HashMap<>()).describe(environment(settings), abilities);
                    yield abilities;
                }
            });
        } catch (Exception | LinkageError | java.util.ServiceConfigurationError e) {
            return Map.of("error", explained(e));
        }
    }

    /** Joins the messages of all causes, without the list of options that Flink adds, which may have secrets. */
    private static String explained(Throwable failure) {
        StringBuilder text = new StringBuilder();
        for (Throwable e = failure; e != null; e = e.getCause()) {
            if (e instanceof NoClassDefFoundError && e.getCause() instanceof ClassNotFoundException) {
                continue;
            }
            String message = (e instanceof ValidationException || e instanceof Refusal ? e.getMessage() : e.toString())
                .replaceFirst("(?s)\\.?\\s+(Table|Catalog) options are:.*", "").replaceAll("\\s*\n\\s*", " ");
            if (e instanceof ClassNotFoundException || e instanceof IncompatibleClassChangeError) {
                message += "; ADD JAR the library that has it, or SET 'weir.jar.flink-version' if the jar is not for Flink " + Release.NAME;
            } else if (e.getMessage() == null && e.getStackTrace().length > 0) {
                message += " at " + e.getStackTrace()[0];
            }
            if (text.indexOf(message) < 0) {
                text.append(text.isEmpty() ? "" : ": ").append(message);
            }
        }
        return text.toString();
    }

    private boolean isStream(JsonNode port) {
        return streams != null && port.at("/table/options/connector").asText().equals(SqlStreams.CONNECTOR);
    }

    /** uses counts the ports of each table, for their uids. */
    private SqlPort port(JsonNode port, Configuration settings, Map<String, Integer> uses) throws Exception {
        JsonNode table = port.get("table");
        if (isStream(port)) {
            return streams.port(port);
        }
        String uid = (port.get("output").asBoolean() ? "sink " : "source ") + table.get("path");
        return new SqlTable(port, catalogs, settings, uid + uses.merge(uid, 1, Integer::sum));
    }

    /** Connectors see the session's runtime mode. In streaming mode they must expect checkpoints, which Weir always takes. */
    private static StreamExecutionEnvironment environment(Configuration settings) {
        StreamExecutionEnvironment env = new StreamExecutionEnvironment(new Configuration(settings), Client.current.loader);
        env.setParallelism(settings.get(CoreOptions.DEFAULT_PARALLELISM));
        if (!SqlEnvironment.isStreaming(settings)) {
            env.getCheckpointConfig().disableCheckpointing();
        } else if (!env.getCheckpointConfig().isCheckpointingEnabled()) {
            env.getCheckpointConfig().setCheckpointInterval(JobSettings.NODE_INTERVAL);
        }
        return env;
    }

    /** Builds the operators around a query. Returns their job, unless they join that of the program's streams. */
    private Object plan(JsonNode question, Configuration settings) throws Exception {
        boolean ownJob = question.get("query").path("own").asBoolean();
        Map<String, Integer> uses = ownJob ? new HashMap<>(attached) : attached;
        StreamExecutionEnvironment env = environment(settings);
        JsonNode ports = question.path("ports");
        List<DataStream<byte[]>> inputs = new ArrayList<>();
        for (int i = 0; i < ports.size(); i++) {
            if (!ports.get(i).get("output").asBoolean()) {
                inputs.add(port(ports.get(i), settings, uses).read(env, i));
            }
        }
        List<SqlLookup.Spec> lookups = new ArrayList<>();
        for (JsonNode lookup : question.path("lookups")) {
            lookups.add(new SqlTable(lookup, catalogs, settings, "").lookup());
        }
        DataStream<byte[]> rows = SqlNode.add(env, question.get("query"), inputs, lookups);
        for (int i = 0; i < ports.size(); i++) {
            if (ports.get(i).get("output").asBoolean()) {
                port(ports.get(i), settings, uses).write(rows, i);
            }
        }
        if (ownJob) {
            // In batch mode too, connectors alone run as a streaming job, which commits at its only checkpoint.
            if (SqlEnvironment.isStreaming(settings) || SqlSession.elements(ports).noneMatch(this::isStream)) {
                settings.set(ExecutionOptions.RUNTIME_MODE, RuntimeExecutionMode.STREAMING);
            }
            return job(env, settings.set(PipelineOptions.NAME, question.get("name").asText()));
        }
        env.getTransformations().forEach(streams.env::addOperator);
        return true;
    }

    private JsonNode job(StreamExecutionEnvironment env, Configuration settings) throws Exception {
        StreamExecutionEnvironment owner = streams == null ? env : streams.env;
        if (!owner.getCachedFiles().isEmpty()) {
            settings.set(PipelineOptions.CACHED_FILES, DistributedCache.parseStringFromCachedFiles(owner.getCachedFiles()));
        }
        var ends = new ArrayList<>(env.getTransformations()); // translating a sink adds more
        var checkpoints = environment(settings).getCheckpointConfig();
        StreamGraph graph = new StreamGraphGenerator(ends, owner.getConfig(), checkpoints, settings).generate();
        var bundle = Files.createTempFile("weir-graph-", ".zip");
        try {
            byte[] job = new Planner(graph, settings, Client.current.loader).plan(new JobID(), bundle.toFile());
            return ((ObjectNode) SqlSession.JSON.readTree(job)).put("bundle", Files.readAllBytes(bundle));
        } finally {
            Files.delete(bundle);
        }
    }
}
