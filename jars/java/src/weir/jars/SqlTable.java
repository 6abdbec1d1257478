package weir.jars;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.BoundedOutOfOrdernessWatermarks;
import org.apache.flink.api.common.eventtime.WatermarkGenerator;
import org.apache.flink.api.common.eventtime.WatermarkGeneratorSupplier;
import org.apache.flink.api.common.eventtime.WatermarkOutput;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamSink;
import org.apache.flink.streaming.api.datastream.SingleOutputStreamOperator;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.TableConfig;
import org.apache.flink.table.catalog.Catalog;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.ObjectIdentifier;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.ParallelismProvider;
import org.apache.flink.table.connector.Projection;
import org.apache.flink.table.connector.ProviderContext;
import org.apache.flink.table.connector.sink.DataStreamSinkProvider;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.sink.OutputFormatProvider;
import org.apache.flink.table.connector.sink.SinkV2Provider;
import org.apache.flink.table.connector.sink.abilities.SupportsOverwrite;
import org.apache.flink.table.connector.sink.abilities.SupportsPartitioning;
import org.apache.flink.table.connector.sink.abilities.SupportsWritingMetadata;
import org.apache.flink.table.connector.source.DataStreamScanProvider;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.InputFormatProvider;
import org.apache.flink.table.connector.source.LookupTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.SourceProvider;
import org.apache.flink.table.connector.source.abilities.SupportsFilterPushDown;
import org.apache.flink.table.connector.source.abilities.SupportsProjectionPushDown;
import org.apache.flink.table.connector.source.abilities.SupportsReadingMetadata;
import org.apache.flink.table.connector.source.abilities.SupportsSourceWatermark;
import org.apache.flink.table.connector.source.abilities.SupportsWatermarkPushDown;
import org.apache.flink.table.connector.source.lookup.AsyncLookupFunctionProvider;
import org.apache.flink.table.connector.source.lookup.FullCachingLookupProvider;
import org.apache.flink.table.connector.source.lookup.LookupFunctionProvider;
import org.apache.flink.table.connector.source.lookup.PartialCachingAsyncLookupProvider;
import org.apache.flink.table.connector.source.lookup.PartialCachingLookupProvider;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.expressions.CallExpression;
import org.apache.flink.table.expressions.FieldReferenceExpression;
import org.apache.flink.table.expressions.ResolvedExpression;
import org.apache.flink.table.expressions.ValueLiteralExpression;
import org.apache.flink.table.factories.DynamicTableSinkFactory;
import org.apache.flink.table.factories.DynamicTableSourceFactory;
import org.apache.flink.table.factories.Factory;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.functions.BuiltInFunctionDefinition;
import org.apache.flink.table.functions.BuiltInFunctionDefinitions;
import org.apache.flink.table.functions.UserDefinedFunction;
import org.apache.flink.table.runtime.connector.sink.SinkRuntimeProviderContext;
import org.apache.flink.table.runtime.connector.source.ScanRuntimeProviderContext;
import org.apache.flink.table.runtime.functions.table.lookup.CachingAsyncLookupFunction;
import org.apache.flink.table.runtime.functions.table.lookup.CachingLookupFunction;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.LogicalTypeRoot;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.apache.flink.types.RowKind;

/** Creates the source or sink of a table with one of Flink's connectors, as Flink's planner would. */
final class SqlTable implements SqlPort {
    /** Selects the connector of a jar although Weir has one of that name. */
    static final String PREFIX = "jar:";
    private static final Map<String, BuiltInFunctionDefinition> COMPARISONS = Map.of(
        "=", BuiltInFunctionDefinitions.EQUALS, "<>", BuiltInFunctionDefinitions.NOT_EQUALS,
        "<", BuiltInFunctionDefinitions.LESS_THAN, "<=", BuiltInFunctionDefinitions.LESS_THAN_OR_EQUAL,
        ">", BuiltInFunctionDefinitions.GREATER_THAN, ">=", BuiltInFunctionDefinitions.GREATER_THAN_OR_EQUAL);

    private final JsonNode port;
    private final TableConfig config = TableConfig.getDefault();
    private final String uid;
    private final ProviderContext uids;
    private final ObjectIdentifier name;
    private final ResolvedCatalogTable table;
    private final ClassLoader loader = Client.current.loader;
    /** Is null unless the table's catalog has one. */
    private Factory factory;
    /** The connector's rows have these physical columns, and then this metadata. */
    private DataType physical;
    private final Map<String, DataType> metadata = new LinkedHashMap<>();

    SqlTable(JsonNode port, SqlCatalogs catalogs, Configuration settings, String uid) throws Exception {
        this.port = port;
        this.uid = uid;
        uids = operator -> Optional.of(uid + " " + operator);
        config.addConfiguration(settings);
        JsonNode definition = port.get("table");
        List<String> path = SqlSession.texts(definition.get("path"));
        name = ObjectIdentifier.of(path.get(0), path.get(1), path.get(2));
        ResolvedCatalogTable declared = SqlCatalogs.table(definition);
        Map<String, String> options = new HashMap<>(declared.getOptions());
        options.computeIfPresent("connector", (key, value) -> value.replaceFirst("^" + PREFIX, ""));
        CatalogTable origin = declared.getOrigin();
        Catalog catalog = definition.has("catalog") ? catalogs.open(path.get(0), definition.get("catalog"), settings) : null;
        if (catalog != null && catalog.tableExists(name.toObjectPath())
            && catalog.getTable(name.toObjectPath()) instanceof CatalogTable stored
            && Objects.equals(stored.getOptions().get("connector"), options.get("connector"))) {
            origin = stored;
            factory = catalog.getFactory().orElse(null);
        } else if (!options.containsKey("connector")) {
            throw new Refusal("it has no option 'connector'");
        }
        origin = options.equals(origin.getOptions()) ? origin : origin.copy(options);
        table = new ResolvedCatalogTable(origin, declared.getResolvedSchema());
        physical = table.getResolvedSchema().toPhysicalRowDataType();
    }

    @Override
    public void describe(StreamExecutionEnvironment env, ObjectNode to) throws Exception {
        if (port.get("output").asBoolean()) {
            to.put("changelog", SqlPort.changelog(sink().getChangelogMode(requested())));
            return;
        }
        DynamicTableSource source = source();
        to.put("lookup", source instanceof LookupTableSource).put("sourceWatermark", source instanceof SupportsSourceWatermark);
        to.put("splitWatermarks", source instanceof SupportsWatermarkPushDown);
        if (source instanceof SupportsReadingMetadata readable) {
            ObjectNode types = to.putObject("metadata");
            readable.listReadableMetadata().forEach((key, type) -> types.put(key, SqlTypes.text(type)));
        }
        if (source instanceof ScanTableSource scan) {
            var provider = scan.getScanRuntimeProvider(ScanRuntimeProviderContext.INSTANCE);
            to.put("scans", true).put("changelog", SqlPort.changelog(scan.getChangelogMode())).put("bounded", provider.isBounded());
            to.put("single", !provider.isBounded() && SqlNode.isSingle(stream(env, provider)));
        }
    }

    private DynamicTableSource source() {
        return FactoryUtil.createDynamicTableSource(factory instanceof DynamicTableSourceFactory own ? own : null, name, table, Map.of(),
            config, loader, factory == null);
    }

    private DataType rowType() {
        List<DataTypes.Field> fields = new ArrayList<>(DataType.getFields(physical));
        metadata.forEach((key, type) -> fields.add(DataTypes.FIELD("$metadata$" + key, type)));
        return DataTypes.ROW(fields).notNull();
    }

    private int[] fields() {
        List<String> names = DataType.getFieldNames(rowType());
        return SqlPort.fields(port, names, key -> names.indexOf("$metadata$" + key));
    }

    /** Keeps the metadata that the port has, in the connector's order, and returns its keys. */
    private List<String> selectMetadata(Map<String, DataType> all) {
        metadata.putAll(all);
        metadata.keySet().retainAll(port.path("columns").findValuesAsText("metadata"));
        return new ArrayList<>(metadata.keySet());
    }

    @Override
    public DataStream<byte[]> read(StreamExecutionEnvironment env, int number) throws Exception {
        ScanTableSource source = (ScanTableSource) source();
        if (source instanceof SupportsFilterPushDown filtered && port.has("filters")) {
            filtered.applyFilters(SqlSession.elements(port.get("filters")).flatMap(this::comparison).collect(Collectors.toList()));
        }
        int[] used = IntStream.of(fields()).filter(i -> i >= 0).toArray();
        if (source instanceof SupportsProjectionPushDown pruned && used.length > 0 && used.length < DataType.getFieldCount(physical)) {
            physical = Projection.of(used).project(physical);
            pruned.applyProjection(Projection.of(used).toNestedIndexes(), physical);
        }
        if (source instanceof SupportsReadingMetadata readable) {
            readable.applyReadableMetadata(selectMetadata(readable.listReadableMetadata()), rowType());
        }
        JsonNode watermark = port.path("watermark");
        if (watermark.path("FromSource").asBoolean()) {
            ((SupportsSourceWatermark) source).applySourceWatermark();
        } else if (watermark.isObject()) {
            int field = fields()[watermark.get("Column").asInt()];
            Duration delay = Duration.ofNanos(watermark.get("Delay").asLong()), idle = Duration.ofNanos(watermark.get("Idleness").asLong());
            int precision = LogicalTypeChecks.getPrecision(rowType().getLogicalType().getChildren().get(field));
            WatermarkStrategy<RowData> strategy = new Watermarks(field, precision, delay.toMillis());
            ((SupportsWatermarkPushDown) source).applyWatermark(idle.isZero() ? strategy : strategy.withIdleness(idle));
        }
        return SqlNode.encode(env, stream(env, source.getScanRuntimeProvider(ScanRuntimeProviderContext.INSTANCE)).getTransformation(),
            new SqlEncoder(number, rowType().bridgedTo(RowData.class), false, fields(), port.get("changes").asBoolean()));
    }

    /** Is empty for metadata, and for a constant that the column cannot hold. Weir checks each row in any case. */
    private Stream<ResolvedExpression> comparison(JsonNode filter) {
        int field = fields()[filter.get("Column").asInt()];
        if (field < 0) {
            return Stream.empty();
        }
        DataType type = physical.getChildren().get(field);
        JsonNode given = filter.get("Value");
        Object value = given.isTextual() ? given.asText()
            : type.getLogicalType().is(LogicalTypeRoot.DATE) ? LocalDate.ofEpochDay(given.asLong())
            : SqlRows.fromLong(type.getLogicalType(), given.asLong());
        if (value instanceof Number number && number.longValue() != given.asLong()) {
            return Stream.empty();
        }
        var column = new FieldReferenceExpression(DataType.getFieldNames(physical).get(field), type, 0, field);
        var constant = new ValueLiteralExpression(value, (given.isTextual() ? DataTypes.STRING() : type).notNull());
        var function = COMPARISONS.get(filter.get("Op").asText());
        return Stream.of(CallExpression.permanent(function, List.of(column, constant), DataTypes.BOOLEAN()));
    }

    /** The greatest value of a field, less a delay. Jobs store it. */
    private record Watermarks(int field, int precision, long delay) implements WatermarkStrategy<RowData> {
        @Override
        public WatermarkGenerator<RowData> createWatermarkGenerator(WatermarkGeneratorSupplier.Context context) {
            return new BoundedOutOfOrdernessWatermarks<>(Duration.ZERO) {
                @Override
                public void onEvent(RowData row, long timestamp, WatermarkOutput output) {
                    if (!row.isNullAt(field)) { // the base class subtracts 1
                        super.onEvent(row, row.getTimestamp(field, precision).getMillisecond() - delay + 1, output);
                    } else if (row.getRowKind() != RowKind.DELETE) {
                        throw new Refusal("the rowtime column has a null: compute the column with COALESCE");
                    }
                }
            };
        }
    }

    private DataStream<RowData> stream(StreamExecutionEnvironment env, ScanTableSource.ScanRuntimeProvider provider) throws Exception {
        TypeInformation<RowData> type = InternalTypeInfo.of(rowType().getLogicalType());
        DataStream<RowData> rows;
        if (provider instanceof DataStreamScanProvider own) {
            rows = own.produceDataStream(uids, env);
        } else if (provider instanceof SourceProvider source) {
            rows = env.fromSource(source.createSource(), WatermarkStrategy.noWatermarks(), name.getObjectName(), type).uid(uid);
        } else if (provider instanceof InputFormatProvider format) {
            rows = env.createInput(format.createInputFormat(), type).name(name.getObjectName()).uid(uid);
        } else {
            rows = env.addSource(create(provider, "createSourceFunction"), name.getObjectName(), type).uid(uid);
        }
        parallelism(provider).ifPresent(rows.getTransformation()::setParallelism);
        return rows;
    }

    private static Optional<Integer> parallelism(Object provider) {
        return provider instanceof ParallelismProvider own ? own.getParallelism() : Optional.empty();
    }

    /** Calls a provider whose interface is in another package in Flink 2. */
    @SuppressWarnings("unchecked")
    private static <T> T create(Object provider, String name) throws ReflectiveOperationException {
        Method method = Stream.of(provider.getClass().getMethods()).filter(m -> m.getName().equals(name)).findAny()
            .orElseThrow(() -> Refusal.unsupported("the runtime provider " + provider.getClass().getName()));
        method.setAccessible(true);
        return (T) method.invoke(provider);
    }

    SqlLookup.Spec lookup() {
        int[] keys = SqlSession.elements(port.get("keys")).mapToInt(JsonNode::asInt).toArray();
        var types = ScanRuntimeProviderContext.INSTANCE;
        var provider = ((LookupTableSource) source()).getLookupRuntimeProvider(Answers.of(LookupTableSource.LookupContext.class, Map.of(
            "getKeys", Projection.of(keys).toNestedIndexes(),
            "createDataStructureConverter", (Answers.Answer) args -> types.createDataStructureConverter((DataType) args[0]),
            "createTypeInformation", (Answers.Answer) args ->
                types.createTypeInformation(args[0] instanceof DataType type ? type.getLogicalType() : (LogicalType) args[0]))));
        return new SqlLookup.Spec(function(provider), physical.getLogicalType(), keys);
    }

    private UserDefinedFunction function(LookupTableSource.LookupRuntimeProvider provider) {
        if (provider instanceof FullCachingLookupProvider) {
            throw Refusal.unsupported("a full lookup cache for the table " + name);
        } else if (provider instanceof PartialCachingLookupProvider cached) {
            return new CachingLookupFunction(cached.getCache(), cached.createLookupFunction());
        } else if (provider instanceof PartialCachingAsyncLookupProvider cached) {
            return new CachingAsyncLookupFunction(cached.getCache(), cached.createAsyncLookupFunction());
        } else if (provider instanceof LookupFunctionProvider plain) {
            return plain.createLookupFunction();
        } else if (provider instanceof AsyncLookupFunctionProvider plain) {
            return plain.createAsyncLookupFunction();
        }
        throw Refusal.unsupported("the deprecated TableFunctionProvider for lookups in the table " + name);
    }

    private ChangelogMode requested() {
        return port.get("changes").asBoolean() ? ChangelogMode.all() : ChangelogMode.insertOnly();
    }

    private DynamicTableSink sink() {
        DynamicTableSink sink = FactoryUtil.createDynamicTableSink(factory instanceof DynamicTableSinkFactory own ? own : null, name, table,
            Map.of(), config, loader, factory == null);
        Map<String, String> partition = new LinkedHashMap<>();
        table.getPartitionKeys().stream().filter(port.path("partition")::has)
            .forEach(key -> partition.put(key, port.get("partition").get(key).asText()));
        if (partition.size() < port.path("partition").size()) {
            throw new Refusal("PARTITION takes only the columns of PARTITIONED BY");
        } else if (table.isPartitioned() && !(sink instanceof SupportsPartitioning)) {
            throw new Refusal("its connector does not support PARTITIONED BY");
        } else if (!partition.isEmpty()) {
            ((SupportsPartitioning) sink).applyStaticPartition(partition);
        }
        if (port.get("overwrite").asBoolean()) {
            if (!(sink instanceof SupportsOverwrite overwritten)) {
                throw new Refusal("its connector does not support INSERT OVERWRITE");
            }
            overwritten.applyOverwrite(true);
        }
        if (sink instanceof SupportsWritingMetadata writable && !selectMetadata(writable.listWritableMetadata()).isEmpty()) {
            writable.applyWritableMetadata(new ArrayList<>(metadata.keySet()), rowType());
        }
        port.path("columns").findParents("metadata").forEach(column -> {
            DataType wanted = metadata.get(column.get("metadata").asText());
            if (wanted == null || !SqlTypes.same(wanted, SqlTypes.parse(column.get("type")))) {
                throw new Refusal("declare the metadata column " + column.get("name") + " as " + (wanted == null ? "VIRTUAL" : wanted));
            }
        });
        return sink;
    }

    @Override
    @SuppressWarnings("unchecked")
    public void write(DataStream<byte[]> bytes, int number) throws Exception {
        DynamicTableSink sink = sink();
        sink.getChangelogMode(requested()); // some connectors remember it
        int[][] listed = !port.has("listed") ? null
            : SqlSession.elements(port.get("listed")).map(column -> new int[] {fields()[column.asInt()]}).toArray(int[][]::new);
        for (Method method : sink.getClass().getMethods()) {
            if (listed != null && method.getName().equals("applyTargetColumns")) { // SupportsTargetColumnWriting of Flink 2
                method.setAccessible(true);
                method.invoke(sink, (Object) listed);
            }
        }
        var provider = sink.getSinkRuntimeProvider(new SinkRuntimeProviderContext(!SqlEnvironment.isStreaming(config), listed));
        SingleOutputStreamOperator<?> decoded = bytes.transform("from table", InternalTypeInfo.of(rowType().getLogicalType()),
            new SqlDecoder(number, rowType().bridgedTo(RowData.class), fields(), false)).uid(uid);
        parallelism(provider).ifPresent(decoded::setParallelism);
        DataStream<RowData> rows = (DataStream<RowData>) decoded;
        if (provider instanceof DataStreamSinkProvider own) {
            own.consumeDataStream(uids, rows);
            return;
        }
        DataStreamSink<RowData> end = provider instanceof SinkV2Provider v2 ? rows.sinkTo(v2.createSink())
            : provider instanceof OutputFormatProvider format ? rows.writeUsingOutputFormat(format.createOutputFormat())
            : rows.addSink(create(provider, "createSinkFunction"));
        parallelism(provider).ifPresent(end.name(name.getObjectName()).uid(uid + " writer")::setParallelism);
    }
}
