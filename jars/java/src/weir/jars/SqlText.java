package weir.jars;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ContextResolvedTable;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.expressions.ExpressionVisitor;
import org.apache.flink.table.expressions.ResolvedExpression;
import org.apache.flink.table.operations.ModifyOperation;
import org.apache.flink.table.operations.Operation;
import org.apache.flink.table.operations.QueryOperation;
import org.apache.flink.table.operations.SinkModifyOperation;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LocalZonedTimestampType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.TimestampKind;
import org.apache.flink.table.types.logical.TimestampType;
import org.apache.flink.table.utils.EncodingUtils;

/** Writes the operations of the Table API as SQL, and turns SQL into operations for that API to build on. */
final class SqlText {
    /** Stands for a query of the user in the text that Flink writes, so that only Flink's text is corrected. */
    private static final Pattern QUERY = Pattern.compile("\0([^ ]*) ([^\0]*)\0");
    /** Flink writes these for an aggregation without keys, and for a limit without an order. Quoted text is matched to be kept. */
    private static final Pattern NEEDLESS = Pattern.compile("('[^']*'|`[^`]*`)|\n *GROUP BY 1(?=\n|$)|ORDER BY (?= OFFSET| FETCH)");
    /** Flink writes the time attribute of a window as a function that SQL does not have, and does not group by it. */
    private static final Pattern WINDOW_TIME =
        Pattern.compile("('[^']*'|`[^`]*`)|\\b(?:ROW|PROC)TIME\\((?:`[^`]*`\\.?)+\\)|(GROUP BY window_start, window_end)");

    private final SqlSession session;
    private int anonymous;

    SqlText(SqlSession session) {
        this.session = session;
    }

    static String name(String name) {
        return EncodingUtils.escapeIdentifier(name);
    }

    static String literal(String text) {
        return "'" + EncodingUtils.escapeSingleQuotes(text) + "'";
    }

    /** Quotes each part of a path, because the API takes reserved words without quotes. */
    static String path(String path) {
        return Pattern.compile("(`[^`]*`)+|[^.]+").matcher(path).results().map(MatchResult::group)
            .map(part -> part.startsWith("`") ? part : name(part.strip())).collect(Collectors.joining("."));
    }

    static <T> String list(Collection<T> items, Function<T, String> text) {
        return items.stream().map(text).collect(Collectors.joining(", ", "(", ")"));
    }

    static String options(Map<String, String> options) {
        return " WITH " + list(new TreeMap<>(options).entrySet(), option -> literal(option.getKey()) + " = " + literal(option.getValue()));
    }

    /** Returns a QueryOperation or a ModifyOperation. */
    Operation parse(String statement) {
        return parse(statement, ResolvedSchema.of());
    }

    /** The physical columns of known keep their types, with the classes that they convert to. */
    Operation parse(String statement, ResolvedSchema known) {
        JsonNode reply = session.describe(statement);
        String sql = reply.path("statement").asText();
        String token = "\0" + reply.path("definitions").asText() + " " + EncodingUtils.encodeStringToBase64(sql) + "\0";
        return switch (reply.get("kind").asText()) {
            case "insert" -> Answers.of(ModifyOperation.class, Map.of("asSummaryString", token));
            case "query" -> Answers.of(QueryOperation.class, Map.of("asSerializableString", token, "asSummaryString", sql,
                "getChildren", List.of(), "getResolvedSchema", schemaOf(reply, known)));
            default -> throw new ValidationException("the statement is neither a query nor an INSERT: pass it to executeSql()");
        };
    }

    private static ResolvedSchema schemaOf(JsonNode reply, ResolvedSchema known) {
        List<Column> columns = SqlSession.columns(reply);
        columns.replaceAll(column -> known.getColumn(column.getName()).filter(Column::isPhysical)
            .orElseGet(() -> column.copy(SqlTypes.restore(column.getDataType()))));
        reply.path("times").fields().forEachRemaining(time -> columns.replaceAll(column -> {
            LogicalType type = column.getDataType().getLogicalType();
            TimestampKind kind = TimestampKind.valueOf(time.getValue().asText());
            return !column.getName().equals(time.getKey()) ? column : column.copy(DataTypes.of(type instanceof TimestampType
                ? new TimestampType(type.isNullable(), kind, 3) : new LocalZonedTimestampType(type.isNullable(), kind, 3)));
        }));
        return ResolvedSchema.of(columns);
    }

    /** Finds the type of an expression over a row. */
    ResolvedExpression expression(String sql, RowType input, LogicalType expected) {
        if (expected != null && sql.matches("(?i)\\s*SOURCE_WATERMARK\\s*\\(\\s*\\)\\s*")) {
            return typed(sql, DataTypes.of(expected));
        }
        String row = input.getFields().stream()
            .map(f -> ", CAST(NULL AS " + SqlTypes.text(DataTypes.of(f.getType().copy(true))) + ") AS " + name(f.getName()))
            .collect(Collectors.joining());
        DataType type = SqlSession.columns(session.describe("SELECT " + sql + "\nFROM (SELECT 1 AS `$`" + row + ")")).get(0).getDataType();
        return typed("(" + sql + "\n)", type);
    }

    static ResolvedExpression typed(String sql, DataType type) {
        ResolvedExpression[] self = new ResolvedExpression[1];
        self[0] = Answers.of(ResolvedExpression.class, Map.of("asSerializableString", sql, "asSummaryString", sql,
            "getOutputDataType", type, "getChildren", List.of(), "getResolvedChildren", List.of(),
            "accept", (Answers.Answer) args -> ((ExpressionVisitor<?>) args[0]).visit(self[0])));
        return self[0];
    }

    String of(List<? extends Operation> operations) {
        return operations.size() == 1 ? of(operations.get(0))
            : operations.stream().map(this::of).collect(Collectors.joining("\n;\n", "EXECUTE STATEMENT SET BEGIN\n", "\n;\nEND"));
    }

    String of(Operation operation) {
        if (operation instanceof SinkModifyOperation insert) {
            ContextResolvedTable sink = insert.getContextResolvedTable();
            String table = sink.isAnonymous() ? declare(sink.getResolvedTable()) : path(sink.getIdentifier().getObjectName());
            return (insert.isOverwrite() ? "INSERT OVERWRITE " : "INSERT INTO ") + table + "\n" + of(insert.getChild());
        }
        String text = operation instanceof QueryOperation query ? query.asSerializableString() : operation.asSummaryString();
        return QUERY.matcher(NEEDLESS.matcher(withWindowTime(text)).replaceAll("$1")).replaceAll(token -> {
            String sql = EncodingUtils.decodeBase64ToString(token.group(2));
            if (!session.describe(sql).path("definitions").asText().equals(token.group(1))) {
                throw Refusal.unsupported("a Table after a table or view that it reads was replaced");
            }
            return Matcher.quoteReplacement(sql);
        });
    }

    private static String withWindowTime(String text) {
        boolean used = WINDOW_TIME.matcher(text).results().anyMatch(m -> m.group(1) == null && m.group(2) == null);
        return !used ? text
            : WINDOW_TIME.matcher(text).replaceAll(m -> m.group(1) != null ? "$1" : m.group(2) != null ? "$2, window_time" : "window_time");
    }

    /** Returns the path of a table that the program does not name. It stays valid when the current database changes. */
    static String internalName(String name) {
        return "default_catalog.default_database." + name(name);
    }

    /** Creates a temporary table, and returns its name. */
    String declare(ResolvedCatalogTable table) {
        String name = name("anonymous$" + ++anonymous);
        session.execute("CREATE TEMPORARY TABLE " + name + definition(table));
        return name;
    }

    /** Returns what follows the name in CREATE TABLE. */
    static String definition(ResolvedCatalogTable table) {
        ResolvedSchema schema = table.getResolvedSchema();
        List<String> parts = new ArrayList<>(schema.getColumns().stream().map(SqlText::column).toList());
        schema.getWatermarkSpecs().forEach(watermark -> parts.add(
            "WATERMARK FOR " + name(watermark.getRowtimeAttribute()) + " AS " + watermark.getWatermarkExpression().asSerializableString()));
        schema.getPrimaryKey().ifPresent(key -> parts.add("PRIMARY KEY " + list(key.getColumns(), SqlText::name) + " NOT ENFORCED"));
        return list(parts, part -> part) + table.getDistribution().map(distribution -> " " + distribution).orElse("")
            + (table.isPartitioned() ? " PARTITIONED BY " + list(table.getPartitionKeys(), SqlText::name) : "")
            + options(table.getOptions());
    }

    private static String column(Column column) {
        return name(column.getName()) + " " + (column instanceof Column.ComputedColumn computed
            ? "AS " + computed.getExpression().asSerializableString()
            : SqlTypes.text(column.getDataType()) + " " + column.explainExtras().orElse(""));
    }
}
