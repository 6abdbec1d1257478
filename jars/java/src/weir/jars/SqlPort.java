package weir.jars;

import java.util.List;
import java.util.function.Function;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.types.RowKind;

/** One scan or INSERT of a table whose rows are in the JVM. Package tablebridge defines the JSON. */
interface SqlPort {
    /** Says what the table can do. env is only for trying it out. */
    void describe(StreamExecutionEnvironment env, ObjectNode abilities) throws Exception;

    /** Returns the rows of a scan. number is that of the port. */
    DataStream<byte[]> read(StreamExecutionEnvironment env, int number) throws Exception;

    /** Takes the rows of an INSERT. */
    void write(DataStream<byte[]> rows, int number) throws Exception;

    /** Returns the plan.Changelog of a mode: appends, upserts or retractions. */
    static int changelog(ChangelogMode mode) {
        return mode.containsOnly(RowKind.INSERT) ? 0 : mode.contains(RowKind.UPDATE_AFTER) && !mode.contains(RowKind.UPDATE_BEFORE) ? 1 : 2;
    }

    /** Returns the index of each column of a port. */
    static int[] fields(JsonNode port, List<String> physical, Function<String, Integer> metadata) {
        return SqlSession.elements(port.path("columns")).mapToInt(column -> column.has("metadata")
            ? metadata.apply(column.get("metadata").asText()) : physical.indexOf(column.get("name").asText())).toArray();
    }
}
