package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.table.api.TableException;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.catalog.Column;

/** A session of Weir's SQL engine, which runs in the client's process of Weir. Package pyhost defines the requests. */
final class SqlSession {
    private static final int PROTOCOL = 1;
    static final ObjectMapper JSON = new ObjectMapper();
    /** Is held from a request to its reply, because the call after a question is its answer. */
    private static final ReentrantLock TURN = new ReentrantLock(true);
    /** Settings that only concern the start of the program. */
    private static final Set<String> UNUSED =
        Set.of("execution.attached", "execution.target", "jobmanager.scheduler", "weir.jar.flink-version", JobSettings.NODE_BACKEND);

    private final int number = Client.current == null ? -1 : call(Map.of("op", "open", "protocol", PROTOCOL)).get("session").asInt();
    private final Supplier<Map<String, String>> settings;
    final SqlConnectors connectors;

    SqlSession(Supplier<Map<String, String>> settings, SqlConnectors connectors) {
        this.connectors = connectors;
        this.settings = settings;
    }

    static JsonNode call(Map<String, Object> request) {
        return call(request, null);
    }

    /** connectors answers the questions that Weir asks before it replies: see dialog.go. */
    static JsonNode call(Map<String, Object> request, SqlConnectors connectors) {
        if (Client.current == null) {
            throw new Refusal("the jar runs SQL in a worker, from a function or a static initializer: move that into main()");
        }
        TURN.lock();
        try {
            JsonNode reply = exchange(request);
            while (reply.has("question")) {
                reply = exchange(connectors.answer(reply.get("question")));
            }
            if (reply.has("error")) {
                String error = reply.get("error").asText();
                throw request.containsKey("statement") ? new ValidationException(error) : new TableException(error);
            }
            return reply;
        } catch (IOException e) {
            throw new TableException(e.getMessage());
        } finally {
            TURN.unlock();
        }
    }

    private static JsonNode exchange(Map<String, Object> message) throws IOException {
        return JSON.readTree(Client.current.call(Protocol.CALL_SQL, 0, out -> out.write(JSON.writeValueAsBytes(message))));
    }

    static Stream<JsonNode> elements(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }

    static List<String> texts(JsonNode array) {
        return elements(array).map(JsonNode::asText).collect(Collectors.toList());
    }

    static Map<String, String> map(JsonNode object) {
        Map<String, String> map = new HashMap<>();
        object.fields().forEachRemaining(field -> map.put(field.getKey(), field.getValue().asText()));
        return map;
    }

    /** Checks a query or an INSERT without running it. */
    JsonNode describe(String statement) {
        return send("describe", statement);
    }

    JsonNode execute(String statement) {
        return send("execute", statement);
    }

    void attach(String statement) {
        send("attach", statement);
    }

    private JsonNode send(String op, String statement) {
        Map<String, String> all = new HashMap<>(settings.get());
        all.keySet().removeAll(UNUSED);
        return call(Map.of("op", op, "session", number, "statement", statement, "settings", all), connectors);
    }

    /** Returns the first column of the result of SHOW or the like. */
    String[] column(String statement) {
        return elements(execute(statement).path("rows")).map(row -> row.get(1).asText()).toArray(String[]::new);
    }

    static List<Column> columns(JsonNode reply) {
        List<Column> columns = new ArrayList<>();
        for (JsonNode column : reply.path("columns")) {
            columns.add(Column.physical(column.get("name").asText(), SqlTypes.parse(column.get("type"))));
        }
        return columns;
    }
}
