package weir.jars;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.catalog.Catalog;
import org.apache.flink.table.catalog.CatalogBaseTable;
import org.apache.flink.table.catalog.CatalogDatabaseImpl;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ObjectPath;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.catalog.TableChange;
import org.apache.flink.table.catalog.UniqueConstraint;
import org.apache.flink.table.catalog.WatermarkSpec;
import org.apache.flink.table.expressions.Expression;
import org.apache.flink.table.expressions.ResolvedExpression;
import org.apache.flink.table.expressions.SqlCallExpression;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.types.AbstractDataType;
import org.apache.flink.table.types.DataType;

/** Opens Flink's catalogs, and converts the definitions of their tables. catalog.go in package tablebridge is the other side. */
final class SqlCatalogs {
    /** By name and options. */
    private final Map<String, Catalog> opened = new HashMap<>();

    /** Opens a catalog of the program, and returns the options that CREATE CATALOG finds it by. */
    Map<String, String> register(String name, Catalog catalog) {
        Map<String, String> options = Map.of("type", "registered-" + opened.size());
        catalog.open();
        opened.put(name + SqlSession.JSON.valueToTree(options), catalog);
        return options;
    }

    Catalog open(String name, JsonNode given, Configuration settings) {
        return opened.computeIfAbsent(name + given, key -> {
            Map<String, String> options = SqlSession.map(given);
            options.put("type", options.get("type").replaceFirst("^" + SqlTable.PREFIX, ""));
            Catalog catalog = FactoryUtil.createCatalog(name, options, settings, Client.current.loader);
            catalog.open();
            return catalog;
        });
    }

    Object answer(JsonNode question, Configuration settings) throws Exception {
        Catalog catalog = open(question.get("name").asText(), question.get("catalog"), settings);
        String database = question.path("database").asText();
        ObjectPath path = question.has("object") ? new ObjectPath(database, question.get("object").asText()) : null;
        return switch (question.get("method").asText()) {
            case "getDefaultDatabase" -> Objects.toString(catalog.getDefaultDatabase(), "");
            case "listDatabases" -> catalog.listDatabases();
            case "listTables" -> catalog.databaseExists(database) ? catalog.listTables(database) : List.of();
            case "getTable" -> catalog.tableExists(path) ? definition(catalog.getTable(path), catalog.getFactory().isPresent()) : "";
            default -> {
                change(catalog, database, path, question);
                yield true;
            }
        };
    }

    private static void change(Catalog catalog, String database, ObjectPath path, JsonNode question) throws Exception {
        Map<String, String> options = SqlSession.map(question.path("options"));
        switch (question.get("method").asText()) {
            case "createDatabase" -> catalog.createDatabase(database, new CatalogDatabaseImpl(options, comment(question)), false);
            case "dropDatabase" -> catalog.dropDatabase(database, false);
            case "createTable" -> catalog.createTable(path, table(question.get("table")), false);
            case "dropTable" -> catalog.dropTable(path, false);
            case "renameTable" -> catalog.renameTable(path, question.get("to").asText(), false);
            default -> {
                CatalogTable old = (CatalogTable) catalog.getTable(path);
                List<String> reset = SqlSession.texts(question.path("reset"));
                List<TableChange> changes = new ArrayList<>(reset.stream().map(TableChange::reset).toList());
                options.forEach((key, value) -> changes.add(TableChange.set(key, value)));
                old.getOptions().forEach(options::putIfAbsent);
                reset.forEach(options::remove);
                ResolvedSchema schema = table(question.get("table")).getResolvedSchema();
                catalog.alterTable(path, new ResolvedCatalogTable(old.copy(options), schema), changes, false);
            }
        }
    }

    private static String comment(JsonNode of) {
        return of.path("comment").asText().isEmpty() ? null : of.get("comment").asText();
    }

    /** Reads a definition of Weir. */
    static ResolvedCatalogTable table(JsonNode definition) {
        List<Column> columns = SqlSession.elements(definition.path("columns")).map(c -> column(c).withComment(comment(c))).toList();
        JsonNode watermark = definition.get("watermark");
        List<String> key = SqlSession.texts(definition.path("key"));
        ResolvedSchema schema = new ResolvedSchema(columns,
            watermark == null ? List.of() : List.of(WatermarkSpec.of(watermark.get("name").asText(), expression(watermark))),
            key.isEmpty() ? null : UniqueConstraint.primaryKey("PK_" + String.join("_", key), key));
        Schema.Builder declared = Schema.newBuilder(); // fromResolvedSchema drops comments
        columns.forEach(column -> declared.fromResolvedSchema(ResolvedSchema.of(column)).withComment(column.getComment().orElse(null)));
        declared.fromResolvedSchema(new ResolvedSchema(List.of(), schema.getWatermarkSpecs(), schema.getPrimaryKey().orElse(null)));
        return new ResolvedCatalogTable(CatalogTable.newBuilder().schema(declared.build())
            .comment(comment(definition)).partitionKeys(SqlSession.texts(definition.path("partitions")))
            .options(SqlSession.map(definition.path("options"))).build(), schema);
    }

    private static Column column(JsonNode column) {
        String name = column.get("name").asText();
        DataType type = SqlTypes.parse(column.get("type"));
        return column.has("expression") ? Column.computed(name, expression(column))
            : column.has("metadata") ? Column.metadata(name, type, column.get("metadata").asText(), column.path("virtual").asBoolean())
            : Column.physical(name, type);
    }

    private static ResolvedExpression expression(JsonNode column) {
        return SqlText.typed(column.get("expression").asText(), SqlTypes.parse(column.get("type")));
    }

    /** Returns what follows the name in CREATE TABLE. ownFactory says that the catalog provides the connector. */
    private static String definition(CatalogBaseTable found, boolean ownFactory) {
        if (!(found instanceof CatalogTable table)) {
            throw new Refusal("only the tables of a jar's catalog can be read, and this is a " + found.getTableKind());
        }
        Schema schema = table.getUnresolvedSchema();
        List<String> parts = new ArrayList<>();
        schema.getColumns().forEach(column -> parts.add(SqlText.name(column.getName()) + " " + declaration(column)
            + column.getComment().map(comment -> " COMMENT " + SqlText.literal(comment)).orElse("")));
        schema.getWatermarkSpecs()
            .forEach(w -> parts.add("WATERMARK FOR " + SqlText.name(w.getColumnName()) + " AS " + sql(w.getWatermarkExpression())));
        schema.getPrimaryKey()
            .ifPresent(k -> parts.add("PRIMARY KEY " + SqlText.list(k.getColumnNames(), SqlText::name) + " NOT ENFORCED"));
        Map<String, String> options = new HashMap<>(table.getOptions());
        if (ownFactory) {
            options.computeIfPresent("connector", (key, name) -> SqlTable.PREFIX + name);
        }
        return SqlText.list(parts, part -> part)
            + (table.isPartitioned() ? " PARTITIONED BY " + SqlText.list(table.getPartitionKeys(), SqlText::name) : "")
            + (options.isEmpty() ? "" : SqlText.options(options));
    }

    private static String declaration(Schema.UnresolvedColumn column) {
        if (column instanceof Schema.UnresolvedMetadataColumn metadata) {
            return sql(metadata.getDataType()) + " METADATA FROM "
                + SqlText.literal(Objects.toString(metadata.getMetadataKey(), column.getName())) + (metadata.isVirtual() ? " VIRTUAL" : "");
        }
        return column instanceof Schema.UnresolvedComputedColumn computed ? "AS " + sql(computed.getExpression())
            : sql(((Schema.UnresolvedPhysicalColumn) column).getDataType());
    }

    private static String sql(AbstractDataType<?> type) {
        return type instanceof DataType resolved ? SqlTypes.text(resolved) : type.toString().replaceAll("^\\[|]$", "");
    }

    private static String sql(Expression expression) {
        return expression instanceof SqlCallExpression call ? call.getSqlExpression()
            : ((ResolvedExpression) expression).asSerializableString();
    }
}
