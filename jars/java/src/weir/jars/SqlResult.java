package weir.jars;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.flink.api.common.JobExecutionResult;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.ResultKind;
import org.apache.flink.table.api.TableConfig;
import org.apache.flink.table.api.config.TableConfigOptions;
import org.apache.flink.table.api.internal.ResultProvider;
import org.apache.flink.table.api.internal.TableResultImpl;
import org.apache.flink.table.api.internal.TableResultInternal;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.utils.print.PrintStyle;
import org.apache.flink.table.utils.print.RowDataToStringConverter;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.CloseableIterator;

/** The result of a statement that Weir runs. */
final class SqlResult implements ResultProvider {
    private final JsonNode reply;
    private final String kind;
    private final ResolvedSchema schema;
    private final long begun = System.currentTimeMillis();

    private SqlResult(JsonNode reply) {
        this.reply = reply;
        kind = reply.get("kind").asText();
        List<Column> columns = kind.equals("insert") ? new ArrayList<>() : SqlSession.columns(reply);
        reply.path("sinks").forEach(sink -> columns.add(Column.physical(sink.asText(), DataTypes.BIGINT())));
        schema = ResolvedSchema.of(columns);
    }

    static TableResultInternal of(JsonNode reply, TableConfig config) {
        SqlResult result = new SqlResult(reply);
        if (result.kind.equals("ok")) {
            return TableResultInternal.TABLE_RESULT_OK;
        }
        RowDataToStringConverter texts = result.getRowDataStringConverter();
        PrintStyle style = switch (result.kind) {
            case "query" -> PrintStyle.tableauWithTypeInferredColumnWidths(result.schema, texts,
                config.get(TableConfigOptions.DISPLAY_MAX_COLUMN_WIDTH), false, SqlEnvironment.isStreaming(config));
            case "text" -> PrintStyle.rawContent(texts);
            default -> PrintStyle.tableauWithDataInferredColumnWidths(result.schema, texts, Integer.MAX_VALUE, true, false);
        };
        return TableResultImpl.builder().resultKind(ResultKind.SUCCESS_WITH_CONTENT).schema(result.schema).resultProvider(result)
            .setPrintStyle(style).jobClient(reply.has("job") ? result.jobClient() : null).build();
    }

    private JsonNode call(String op) {
        return call(op, false);
    }

    private JsonNode call(String op, boolean text) {
        return SqlSession.call(Map.of("op", op, "result", reply.get("result").asInt(), "text", text));
    }

    private JobClient jobClient() {
        JobID id = JobID.fromHexString(reply.get("flinkJob").asText());
        return Answers.of(JobClient.class, Map.of(
            "getJobID", id,
            "getJobStatus", RunningJob.now(args -> JobStatus.valueOf(call("status").get("status").asText())),
            "cancel", RunningJob.now(args -> {
                call("cancel");
                return null;
            }),
            "getAccumulators", RunningJob.now(args -> Map.of()),
            "triggerSavepoint", Answers.unsupported("triggerSavepoint for a job of the Table API"),
            "stopWithSavepoint", Answers.unsupported("stopWithSavepoint for a job of the Table API"),
            "getJobExecutionResult", (Answers.Answer) args -> CompletableFuture.supplyAsync(() -> {
                awaitEnd();
                return new JobExecutionResult(id, System.currentTimeMillis() - begun, Map.of());
            }, work -> new Thread(work).start())));
    }

    private void awaitEnd() {
        boolean ended = false;
        while (!ended) {
            ended = call("wait").get("done").asBoolean();
        }
    }

    @Override
    public boolean isFirstRowReady() {
        return call(kind.equals("insert") ? "wait" : "ready").get("done").asBoolean();
    }

    @Override
    public CloseableIterator<Row> toExternalIterator() {
        RowType type = (RowType) schema.toPhysicalRowDataType().getLogicalType();
        return new Rows<>(false, values -> SqlValues.row(kindOf(values), type, values, 1));
    }

    /** Serves print() only, so its rows have the text of each value. */
    @Override
    public CloseableIterator<RowData> toInternalIterator() {
        return new Rows<>(true, values -> GenericRowData.ofKind(kindOf(values),
            IntStream.range(1, values.size()).mapToObj(i -> values.get(i).asText(null)).toArray()));
    }

    private static RowKind kindOf(JsonNode values) {
        return RowKind.fromByteValue((byte) values.get(0).asInt());
    }

    @Override
    public RowDataToStringConverter getRowDataStringConverter() {
        return row -> IntStream.range(0, row.getArity()).mapToObj(((GenericRowData) row)::getField)
            .map(text -> Objects.toString(text, PrintStyle.NULL_VALUE)).toArray(String[]::new);
    }

    @Override
    public ResultProvider setJobClient(JobClient client) {
        return this;
    }

    private final class Rows<T> implements CloseableIterator<T> {
        private final boolean text;
        private final Function<JsonNode, T> convert;
        private Iterator<JsonNode> batch = reply.path("rows").iterator();
        private boolean ended = !reply.has("job");

        Rows(boolean text, Function<JsonNode, T> convert) {
            this.text = text;
            this.convert = convert;
        }

        @Override
        public boolean hasNext() {
            if (kind.equals("insert") && !ended) { // as on Flink, it has one row with an unknown count for each sink
                awaitEnd();
                var counts = new ObjectMapper().createArrayNode().add(0);
                schema.getColumns().forEach(sink -> counts.add(-1));
                batch = List.<JsonNode>of(counts).iterator();
                ended = true;
            }
            while (!batch.hasNext() && !ended) {
                JsonNode fetched = call("fetch", text);
                batch = fetched.path("rows").iterator();
                ended = fetched.get("done").asBoolean();
            }
            return batch.hasNext();
        }

        @Override
        public T next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return convert.apply(batch.next());
        }

        @Override
        public void close() {
            if (!ended) {
                ended = true;
                call("cancel");
            }
        }
    }
}
