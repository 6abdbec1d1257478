package weir.jars;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.common.typeutils.CompositeType;
import org.apache.flink.api.java.typeutils.GenericTypeInfo;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.DataTypeFactory;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.catalog.SchemaTranslator;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.expressions.Expression;
import org.apache.flink.table.runtime.typeutils.ExternalTypeInfo;
import org.apache.flink.table.types.AbstractDataType;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.LogicalTypeFamily;
import org.apache.flink.table.types.logical.TimestampType;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.apache.flink.table.types.utils.DataTypeUtils;
import org.apache.flink.table.typeutils.FieldInfoUtils;
import org.apache.flink.types.Row;

/** Converts between the streams and the tables of a program. To Weir, each end is a temporary table with the connector 'datastream'. */
final class SqlStreams {
    static final String CONNECTOR = "datastream";
    /** The metadata with a record's timestamp. The second is for rowtime(), which does not shift it to the session's time zone. */
    private static final String ROWTIME = "rowtime", LEGACY_ROWTIME = "rowtime-utc";

    /** mode is null for that of the query. stream is null in an output, and records in an input. */
    private record End(DataType type, boolean atomic, List<String> names, ChangelogMode mode, DataStream<?> stream,
        TypeInformation<?> records, boolean flagged) {}

    final StreamExecutionEnvironment env;
    private final SqlEnvironment tables;
    private final List<End> ends = new ArrayList<>();
    /** That of the newest output. */
    private DataStream<?> result;

    SqlStreams(StreamExecutionEnvironment env, SqlEnvironment tables) {
        this.env = env;
        this.tables = tables;
    }

    private DataTypeFactory types() {
        return tables.getCatalogManager().getDataTypeFactory();
    }

    private ResolvedSchema resolve(Schema schema) {
        return schema.resolve(tables.getCatalogManager().getSchemaResolver());
    }

    private static List<String> physicalNames(ResolvedSchema schema) {
        return DataType.getFieldNames(schema.toPhysicalRowDataType());
    }

    private String declare(ResolvedSchema schema, End end) {
        ends.add(end);
        String name = SqlText.internalName("stream$" + ends.size());
        Map<String, String> options = Map.of("connector", CONNECTOR, "number", "" + (ends.size() - 1),
            "upserts", "" + (end.mode != null && SqlPort.changelog(end.mode) == 1));
        CatalogTable table = CatalogTable.newBuilder().schema(Schema.newBuilder().build()).options(options).build();
        tables.executeSql("CREATE TEMPORARY TABLE " + name + SqlText.definition(new ResolvedCatalogTable(table, schema)));
        return name;
    }

    private static String select(List<String> columns) {
        return "SELECT " + columns.stream().map(SqlText::name).collect(Collectors.joining(", "));
    }

    /** declared may be null. */
    Table from(DataStream<?> stream, Schema declared, ChangelogMode mode) {
        if (stream.getExecutionEnvironment() != env) {
            throw new ValidationException("the DataStream belongs to another StreamExecutionEnvironment than the table environment");
        }
        var input = SchemaTranslator.createConsumingResult(types(), stream.getType(), declared);
        ResolvedSchema schema = resolve(input.getSchema());
        End end = new End(input.getPhysicalDataType(), !input.isTopLevelRecord(), physicalNames(schema), mode, stream, null, false);
        List<String> columns = Objects.requireNonNullElse(input.getProjections(), schema.getColumnNames());
        return tables.query(select(columns) + " FROM " + declare(schema, end), schema);
    }

    /** Is the deprecated conversion, whose expressions pick fields by name or by position, and add time attributes. */
    Table from(DataStream<?> stream, Expression[] fields) {
        var info = FieldInfoUtils.getFieldsInfo(stream.getType(), fields);
        String[] own = stream.getType() instanceof CompositeType<?> composite ? composite.getFieldNames() : new String[] {"f0"};
        Schema.Builder schema = Schema.newBuilder();
        List<String> items = new ArrayList<>();
        for (int i = 0; i < info.getIndices().length; i++) {
            int index = info.getIndices()[i];
            LogicalType type = info.getFieldTypes()[i].getLogicalType();
            boolean timestamp = type.is(LogicalTypeFamily.TIMESTAMP);
            String item = "`time$" + i + "`", time = "time$" + i;
            if (timestamp && LogicalTypeChecks.isProctimeAttribute(type)) {
                schema.columnByExpression(time, "PROCTIME()");
            } else if (timestamp && LogicalTypeChecks.isRowtimeAttribute(type)) {
                schema.columnByMetadata(time, DataTypes.of(type.asSerializableString()),
                    type instanceof TimestampType ? LEGACY_ROWTIME : ROWTIME)
                    .watermark(time, "SOURCE_WATERMARK()");
            } else {
                item = SqlText.name(own[stream.getType() instanceof CompositeType ? index : 0]);
                item = timestamp ? "CAST(" + item + " AS " + type.asSerializableString() + ")" : item;
            }
            items.add(item + " AS " + SqlText.name(info.getFieldNames()[i]));
        }
        Table all = from(stream, schema.build(), ChangelogMode.insertOnly());
        return tables.sqlQuery("SELECT " + String.join(", ", items) + " FROM (" + tables.sqlOf(all) + ")");
    }

    static DataType rowsOf(Table table) {
        return DataTypeUtils.removeTimeAttribute(table.getResolvedSchema().toSourceRowDataType());
    }

    <T> DataStream<T> to(Table table, AbstractDataType<?> type) {
        var output = SchemaTranslator.createProducingResult(types(), table.getResolvedSchema(), type);
        return to(table, output, ChangelogMode.insertOnly(), null, false);
    }

    /** declared and mode may be null. */
    DataStream<Row> toChangelog(Table table, Schema declared, ChangelogMode mode) {
        return to(table, SchemaTranslator.createProducingResult(table.getResolvedSchema(), declared), mode, null, false);
    }

    /** Is toAppendStream, or with flagged toRetractStream. */
    <T> DataStream<T> toLegacy(Table table, TypeInformation<?> given, boolean flagged) {
        boolean untyped = given instanceof GenericTypeInfo && Set.of(Row.class, RowData.class).contains(given.getTypeClass());
        DataType type = untyped ? DataTypes.of(rowsOf(table).getLogicalType()).bridgedTo(given.getTypeClass())
            : types().createDataType(given);
        TypeInformation<?> records = untyped ? ExternalTypeInfo.of(type) : given;
        return to(table, SchemaTranslator.createProducingResult(types(), table.getResolvedSchema(), type),
            flagged ? null : ChangelogMode.insertOnly(), flagged ? Types.TUPLE(Types.BOOLEAN, records) : records, flagged);
    }

    @SuppressWarnings("unchecked")
    private <T> DataStream<T> to(Table table, SchemaTranslator.ProducingResult output, ChangelogMode mode, TypeInformation<?> records,
        boolean flagged) {
        ResolvedSchema schema = resolve(output.getSchema());
        DataType type = output.getPhysicalDataType().orElseGet(schema::toPhysicalRowDataType);
        List<Column> columns = schema.getColumns().stream().filter(Column::isPersisted).map(SqlStreams::written).toList();
        End end = new End(type, false, physicalNames(schema), mode, null, records == null ? ExternalTypeInfo.of(type) : records, flagged);
        String name = declare(new ResolvedSchema(columns, List.of(), schema.getPrimaryKey().orElse(null)), end), sql = tables.sqlOf(table);
        attach("INSERT INTO " + name + " " + output.getProjections().map(some -> select(some) + " FROM (" + sql + "\n)").orElse(sql));
        return (DataStream<T>) result;
    }

    private static Column written(Column column) {
        if (column instanceof Column.MetadataColumn metadata && !metadata.getMetadataKey().orElse(column.getName()).equals(ROWTIME)) {
            throw new ValidationException("column " + column.getName() + ": the only metadata of a DataStream is '" + ROWTIME + "'");
        }
        return column.isPhysical() ? column : column.copy(DataTypes.TIMESTAMP_LTZ(3));
    }

    /** Adds an INSERT or a statement set to the next job of env, which takes the table environment's settings as on Flink. */
    void attach(String statement) {
        env.configure(tables.getConfig().getConfiguration());
        tables.attach(statement);
    }

    SqlPort port(JsonNode port) {
        End end = ends.get(port.get("table").get("options").path("number").asInt(-1));
        int[] fields = SqlPort.fields(port, end.names, key -> SqlEncoder.TIMESTAMP);
        return new SqlPort() {
            @Override
            public void describe(StreamExecutionEnvironment unused, ObjectNode to) {
                to.put("changelog", SqlPort.changelog(Objects.requireNonNullElse(end.mode, ChangelogMode.all())));
                if (end.stream != null) {
                    to.put("scans", true).put("sourceWatermark", true).put("single", SqlNode.isSingle(end.stream));
                    to.put("bounded", !SqlEnvironment.isStreaming(tables.getConfig()) || SqlNode.isBounded(end.stream.getTransformation()));
                    to.putObject("metadata").put(ROWTIME, "TIMESTAMP_LTZ(3)").put(LEGACY_ROWTIME, "TIMESTAMP(3)");
                } else if (port.get("changes").asBoolean() && to.get("changelog").asInt() == 0) {
                    throw new Refusal("the query updates its rows, and this stream is insert-only: use toChangelogStream");
                }
            }

            @Override
            public DataStream<byte[]> read(StreamExecutionEnvironment into, int number) {
                SqlEncoder encoder = new SqlEncoder(number, end.type, end.atomic, fields, port.get("changes").asBoolean());
                return SqlNode.encode(into, end.stream.getTransformation(), encoder);
            }

            @Override
            @SuppressWarnings("unchecked")
            public void write(DataStream<byte[]> rows, int number) {
                result = new DataStream<>(env, rows.getTransformation())
                    .transform("from table", (TypeInformation<Object>) end.records, new SqlDecoder(number, end.type, fields, end.flagged));
            }
        };
    }
}
