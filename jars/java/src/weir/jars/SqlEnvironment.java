package weir.jars;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import javassist.util.proxy.ProxyFactory;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.ExplainDetail;
import org.apache.flink.table.api.ExplainFormat;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.TableConfig;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.api.bridge.java.StreamStatementSet;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.api.bridge.java.internal.StreamStatementSetImpl;
import org.apache.flink.table.api.bridge.java.internal.StreamTableEnvironmentImpl;
import org.apache.flink.table.api.internal.TableEnvironmentInternal;
import org.apache.flink.table.api.internal.TableImpl;
import org.apache.flink.table.api.internal.TableResultInternal;
import org.apache.flink.table.catalog.Catalog;
import org.apache.flink.table.catalog.CatalogDescriptor;
import org.apache.flink.table.catalog.CatalogManager;
import org.apache.flink.table.catalog.CatalogStoreHolder;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.FunctionCatalog;
import org.apache.flink.table.catalog.FunctionLookup;
import org.apache.flink.table.catalog.GenericInMemoryCatalog;
import org.apache.flink.table.catalog.GenericInMemoryCatalogStore;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.catalog.UnresolvedIdentifier;
import org.apache.flink.table.delegation.Parser;
import org.apache.flink.table.expressions.ApiExpressionUtils;
import org.apache.flink.table.expressions.Expression;
import org.apache.flink.table.functions.AggregateFunction;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.table.functions.TableFunction;
import org.apache.flink.table.functions.UserDefinedFunction;
import org.apache.flink.table.functions.UserDefinedFunctionHelper;
import org.apache.flink.table.module.ModuleManager;
import org.apache.flink.table.operations.ModifyOperation;
import org.apache.flink.table.operations.Operation;
import org.apache.flink.table.operations.QueryOperation;
import org.apache.flink.table.operations.utils.OperationTreeBuilder;
import org.apache.flink.table.resource.ResourceManager;
import org.apache.flink.table.types.AbstractDataType;
import org.apache.flink.util.InstantiationUtil;

/**
 * A TableEnvironment whose catalog and planner are Weir's. Flink's classes only resolve the expressions of the Table API, and write them
 * as SQL. The methods that stay abstract are refused by name.
 */
public abstract class SqlEnvironment implements TableEnvironmentInternal, StreamTableEnvironment {
    /** A CREATE FUNCTION whose class is in the job's jar, since nothing follows it but its language. */
    private static final Pattern OWN_FUNCTION = Pattern.compile(
        "(?is)((?:\\s|--[^\n]*+|/\\*.*?\\*/)*+"
        + "CREATE(?:\\s+\\w+){0,2}\\s+FUNCTION\\s[^']*'[^']*'(?:\\s+LANGUAGE\\s+(?:JAVA|SCALA))?)[\\s;]*");

    private final TableConfig config = TableConfig.getDefault();
    /** The environment that tables name as theirs. Scala's conversions demand their own interface. */
    TableEnvironmentInternal owner = this;
    private final SqlSession session;
    private final SqlText text;
    /** Is null unless this is a StreamTableEnvironment. */
    final SqlStreams streams;
    /** Has only a placeholder for each table that insertInto() names. */
    private final CatalogManager sinks;
    private final FunctionCatalog functions;
    private final FunctionLookup lookup;
    private final OperationTreeBuilder builder;

    /** env may be null. A static initializer may call it in a worker, which has no Client. */
    protected SqlEnvironment(StreamExecutionEnvironment env, EnvironmentSettings settings) {
        // getConfiguration() returns a copy, which would miss a later enableCheckpointing().
        Configuration root = env != null ? (Configuration) Support.field(StreamExecutionEnvironment.class, env, "configuration")
            : Client.current != null ? Client.current.settings : new Configuration();
        streams = env == null ? null : new SqlStreams(env, this);
        config.setRootConfiguration(root);
        config.addConfiguration(settings.getConfiguration());
        session = new SqlSession(() -> {
            Configuration all = new Configuration(root);
            all.addAll(config.getConfiguration());
            if (JobSettings.hasNodeInterval(all)) {
                all.removeConfig(CheckpointingOptions.CHECKPOINTING_INTERVAL);
            }
            return all.toMap();
        }, new SqlConnectors(streams));
        text = new SqlText(session);
        ClassLoader loader = Client.current != null ? Client.current.loader : Thread.currentThread().getContextClassLoader();
        sinks = CatalogManager.newBuilder().classLoader(loader).config(config).defaultCatalog("sinks", new GenericInMemoryCatalog("sinks"))
            .catalogStoreHolder(
                CatalogStoreHolder.newBuilder().catalogStore(new GenericInMemoryCatalogStore()).config(config).classloader(loader).build())
            .build();
        ResourceManager resources = ResourceManager.createResourceManager(new URL[0], loader, config);
        functions = new FunctionCatalog(config, resources, sinks, new ModuleManager());
        lookup = functions.asLookup(UnresolvedIdentifier::of);
        builder = OperationTreeBuilder.create(config, loader, lookup, sinks.getDataTypeFactory(), path -> Optional.empty(),
            text::expression, isStreaming(config));
        sinks.initSchemaResolver(isStreaming(config), builder.getResolverBuilder(), getParser());
    }

    /** streams may be null. */
    protected static StreamTableEnvironmentImpl open(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        Object store = settings.getCatalogStore(); // an Optional in Flink 2
        if (store != null && !store.equals(Optional.empty())) {
            throw Client.current.refuse(Refusal.unsupported("a CatalogStore"));
        }
        ProxyFactory factory = new ProxyFactory();
        factory.setSuperclass(StreamTableEnvironmentImpl.class);
        factory.setFilter(method -> Modifier.isAbstract(method.getModifiers()));
        Class<?>[] parameters = {StreamExecutionEnvironment.class, EnvironmentSettings.class};
        try {
            return (StreamTableEnvironmentImpl) factory.create(parameters, new Object[] {streams, settings},
                (self, method, proceed, args) -> {
                    throw refuse(method.getName() + Stream.of(method.getParameterTypes()).map(Class::getSimpleName)
                        .collect(Collectors.joining(", ", "(", ")")));
                });
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        }
    }

    static Refusal refuse(String what) {
        return Client.current.refuse(Refusal.unsupported(what + " of the Table API"));
    }

    static boolean isStreaming(ReadableConfig config) {
        return config.get(ExecutionOptions.RUNTIME_MODE) != RuntimeExecutionMode.BATCH;
    }

    /** Is called by Flink's StreamStatementSet. */
    public void attachAsDataStream(List<ModifyOperation> operations) {
        streams.attach(text.of(operations));
    }

    void attach(String statement) {
        session.attach(statement);
    }

    String sqlOf(Table table) {
        return text.of(table.getQueryOperation());
    }

    Table query(String sql, ResolvedSchema known) {
        return table((QueryOperation) text.parse(sql, known));
    }

    @Override
    public final Parser getParser() {
        return Answers.of(Parser.class, Map.of(
            "parse", (Answers.Answer) args -> List.of(text.parse((String) args[0])),
            "parseIdentifier", (Answers.Answer) args -> placeholder((String) args[0])));
    }

    private UnresolvedIdentifier placeholder(String path) {
        CatalogTable empty = TableDescriptor.forConnector("weir").schema(Schema.newBuilder().build()).build().toCatalogTable();
        sinks.createTemporaryTable(empty, sinks.qualifyIdentifier(UnresolvedIdentifier.of(path)), true);
        return UnresolvedIdentifier.of(path);
    }

    @Override
    public TableResultInternal executeSql(String statement) {
        Matcher function = OWN_FUNCTION.matcher(statement);
        JsonNode reply = session.execute(function.matches() ? function.group(1) + usingJars() : statement);
        if (reply.has("settings")) { // after SET or RESET
            config.getConfiguration().keySet().forEach(config.getConfiguration()::removeKey);
            reply.get("settings").fields().forEachRemaining(setting -> config.set(setting.getKey(), setting.getValue().asText()));
        }
        return SqlResult.of(reply, config);
    }

    private String usingJars() {
        return Stream.concat(Stream.of(Client.current.jar), Stream.of(session.column("SHOW JARS"))).map(SqlText::literal)
            .collect(Collectors.joining(", JAR ", " USING JAR ", ""));
    }

    @Override
    public Table sqlQuery(String query) {
        if (text.parse(query) instanceof QueryOperation operation) {
            return table(operation);
        }
        throw new ValidationException("sqlQuery() takes a query: pass an INSERT to executeSql()");
    }

    private Table table(QueryOperation operation) {
        return TableImpl.createTable(owner, operation, builder, lookup);
    }

    private static Expression[] expressions(Iterable<?> values) {
        return StreamSupport.stream(values.spliterator(), false).map(ApiExpressionUtils::objectToExpression).toArray(Expression[]::new);
    }

    private ResolvedCatalogTable resolve(TableDescriptor descriptor) {
        return sinks.resolveCatalogTable(descriptor.toCatalogTable());
    }

    private void declareFunction(String kind, String path, Class<? extends UserDefinedFunction> type) {
        executeSql("CREATE " + kind + " " + SqlText.path(path) + " AS " + SqlText.literal(type.getName()));
        functions.dropTemporarySystemFunction(path, true);
        functions.registerTemporarySystemFunction(path, UserDefinedFunctionHelper.instantiateFunction(type), false);
    }

    /** Workers create a function from its class, so an instance must not differ from a new one. */
    private static Class<? extends UserDefinedFunction> classOf(UserDefinedFunction function) {
        try {
            Object fresh = function.getClass().getConstructor().newInstance();
            if (Arrays.equals(InstantiationUtil.serializeObject(function), InstantiationUtil.serializeObject(fresh))) {
                return function.getClass();
            }
        } catch (ReflectiveOperationException | IOException ignored) {
            // It cannot be created from its class.
        }
        throw refuse("the configured instance of " + function.getClass().getName() + " as a function");
    }

    private boolean drop(String kind, String path) {
        try {
            session.execute("DROP TEMPORARY " + kind + " " + SqlText.path(path));
            return true;
        } catch (ValidationException e) { // any other reason than its absence comes again
            session.execute("DROP TEMPORARY " + kind + " IF EXISTS " + SqlText.path(path));
            return false;
        }
    }

    @Override
    public TableConfig getConfig() {
        return config;
    }

    @Override
    public CatalogManager getCatalogManager() {
        return sinks;
    }

    @Override
    public OperationTreeBuilder getOperationTreeBuilder() {
        return builder;
    }

    @Override
    public TableResultInternal executeInternal(Operation operation) {
        return executeSql(text.of(operation));
    }

    @Override
    public TableResultInternal executeInternal(List<ModifyOperation> operations) {
        return executeSql(text.of(operations));
    }

    @Override
    public StreamStatementSet createStatementSet() {
        return new StreamStatementSetImpl((StreamTableEnvironmentImpl) this) {};
    }

    @Override
    public String explainSql(String statement, ExplainFormat format, ExplainDetail... details) {
        return session.column("EXPLAIN " + statement)[0];
    }

    @Override
    public String explainInternal(List<Operation> operations, ExplainFormat format, ExplainDetail... details) {
        return explainSql(text.of(operations).replaceFirst("^EXECUTE ", ""));
    }

    @Override
    public Table from(String path) {
        return sqlQuery("SELECT * FROM " + SqlText.path(path));
    }

    @Override
    public Table from(TableDescriptor descriptor) {
        return from(text.declare(resolve(descriptor)));
    }

    @Override
    public Table fromValues(Expression... values) {
        return table(builder.values(values));
    }

    @Override
    public Table fromValues(AbstractDataType<?> type, Expression... values) {
        return table(builder.values(sinks.getDataTypeFactory().createDataType(type), values));
    }

    @Override
    public Table fromValues(Iterable<?> values) {
        return fromValues(expressions(values));
    }

    @Override
    public Table fromValues(AbstractDataType<?> type, Iterable<?> values) {
        return fromValues(type, expressions(values));
    }

    @Override
    public void createTable(String path, TableDescriptor descriptor) {
        session.execute("CREATE TABLE " + SqlText.path(path) + SqlText.definition(resolve(descriptor)));
    }

    @Override
    public void createTemporaryTable(String path, TableDescriptor descriptor) {
        session.execute("CREATE TEMPORARY TABLE " + SqlText.path(path) + SqlText.definition(resolve(descriptor)));
    }

    @Override
    public void createTemporaryView(String path, Table view) {
        session.execute("CREATE TEMPORARY VIEW " + SqlText.path(path) + " AS " + sqlOf(view));
    }

    @Override
    public boolean dropTemporaryTable(String path) {
        return drop("TABLE", path);
    }

    @Override
    public boolean dropTemporaryView(String path) {
        return drop("VIEW", path);
    }

    @Override
    public void createFunction(String path, Class<? extends UserDefinedFunction> type) {
        createFunction(path, type, false);
    }

    @Override
    public void createTemporaryFunction(String path, Class<? extends UserDefinedFunction> type) {
        declareFunction("TEMPORARY FUNCTION", path, type);
    }

    @Override
    public void createTemporaryFunction(String path, UserDefinedFunction function) {
        createTemporaryFunction(path, classOf(function));
    }

    @Override
    public void createTemporarySystemFunction(String name, Class<? extends UserDefinedFunction> type) {
        declareFunction("TEMPORARY SYSTEM FUNCTION", name, type);
    }

    @Override
    public void createTemporarySystemFunction(String name, UserDefinedFunction function) {
        createTemporarySystemFunction(name, classOf(function));
    }

    @Override
    public void createFunction(String path, Class<? extends UserDefinedFunction> type, boolean ignoreIfExists) {
        declareFunction(ignoreIfExists ? "FUNCTION IF NOT EXISTS" : "FUNCTION", path, type);
    }

    @Override
    public String[] listFunctions() {
        return session.column("SHOW FUNCTIONS");
    }

    @Override
    public String[] listUserDefinedFunctions() {
        return session.column("SHOW USER FUNCTIONS");
    }

    // Flink 2 has removed some of the next five.

    public void registerFunction(String name, ScalarFunction function) {
        createTemporarySystemFunction(name, function);
    }

    public <T> void registerFunction(String name, TableFunction<T> function) {
        createTemporarySystemFunction(name, function);
    }

    public <T, A> void registerFunction(String name, AggregateFunction<T, A> function) {
        createTemporarySystemFunction(name, function);
    }

    public void registerTable(String name, Table table) {
        createTemporaryView(SqlText.name(name), table);
    }

    public Table scan(String... path) {
        return from(Stream.of(path).map(SqlText::name).collect(Collectors.joining(".")));
    }

    @Override
    public void createCatalog(String name, CatalogDescriptor catalog) {
        session.execute("CREATE CATALOG " + SqlText.name(name) + SqlText.options(catalog.getConfiguration().toMap()));
    }

    @Override
    public void registerCatalog(String name, Catalog catalog) {
        session.execute("CREATE CATALOG " + SqlText.name(name) + SqlText.options(session.connectors.catalogs.register(name, catalog)));
    }

    @Override
    public void useCatalog(String name) {
        session.execute("USE CATALOG " + SqlText.name(name));
    }

    @Override
    public void useDatabase(String name) {
        session.execute("USE " + SqlText.name(name));
    }

    @Override
    public String getCurrentCatalog() {
        return session.column("SHOW CURRENT CATALOG")[0];
    }

    @Override
    public String getCurrentDatabase() {
        return session.column("SHOW CURRENT DATABASE")[0];
    }

    @Override
    public String[] listCatalogs() {
        return session.column("SHOW CATALOGS");
    }

    @Override
    public String[] listDatabases() {
        return session.column("SHOW DATABASES");
    }

    @Override
    public String[] listTables() {
        return Stream.of(session.column("SHOW TABLES")).filter(name -> !name.matches("(stream|anonymous)\\$\\d+")).toArray(String[]::new);
    }

    @Override
    public String[] listViews() {
        return session.column("SHOW VIEWS");
    }
}
