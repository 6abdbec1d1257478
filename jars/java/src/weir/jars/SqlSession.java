package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.TableException;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;

/** A session of Weir's SQL engine, which runs in the client's process of Weir. Package pyhost defines the requests. */
final class SqlSession {
    private static final int PROTOCOL = 1;
    private static final ObjectMapper JSON = new ObjectMapper();
    /** Settings that only concern the start of the program. */
    private static final Set<String> UNUSED = Set.of("execution.attached", "execution.target", "weir.jar.flink-version");

    private final int number = call(Map.of("op", "open", "protocol", PROTOCOL)).get("session").asInt();
    private final Supplier<Map<String, String>> settings;

    SqlSession(Supplier<Map<String, String>> settings) {
        this.settings = settings;
    }

    static JsonNode call(Map<String, Object> request) {
        try {
            JsonNode reply = JSON.readTree(Client.current.call(Client.SQL, 0, out -> out.write(JSON.writeValueAsBytes(request))));
            if (reply.has("error")) {
                String error = reply.get("error").asText();
                throw request.containsKey("statement") ? new ValidationException(error) : new TableException(error);
            }
            return reply;
        } catch (IOException e) {
            throw new TableException(e.getMessage());
        }
    }

    /** Checks a query or an INSERT without running it. */
    JsonNode describe(String statement) {
        return send("describe", statement);
    }

    JsonNode execute(String statement) {
        return send("execute", statement);
    }

    private JsonNode send(String op, String statement) {
        Map<String, String> all = new HashMap<>(settings.get());
        all.keySet().removeAll(UNUSED);
        return call(Map.of("op", op, "session", number, "statement", statement, "settings", all));
    }

    /** Returns the first column of the result of SHOW or the like. */
    String[] column(String statement) {
        return StreamSupport.stream(execute(statement).path("rows").spliterator(), false).map(row -> row.get(1).asText())
            .toArray(String[]::new);
    }

    static List<Column> columns(JsonNode reply) {
        List<Column> columns = new ArrayList<>();
        for (JsonNode column : reply.path("columns")) {
            LogicalType type = LogicalTypeParser.parse(column.get("type").asText(), Client.current.loader);
            columns.add(Column.physical(column.get("name").asText(), DataTypes.of(type)));
        }
        return columns;
    }
}
