import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodType;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.data.DecimalData;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.table.functions.SpecializedFunction;
import org.apache.flink.table.functions.UserDefinedFunction;
import org.apache.flink.table.types.DataType;

/**
 * Times the code that Flink generates for SQL expressions, on its internal types. The arguments are a file with an expression on each
 * line, and a file of tab-separated rows after a line of column definitions. It prints "call", the line's index and nanoseconds per row.
 * An expression that Flink's evaluator cannot run is left out.
 */
public final class Calls extends ScalarFunction implements SpecializedFunction {
    private static final long ROUND_NANOS = 30_000_000, ROUNDS = 5;
    // The job runs in this JVM, so the function's copies share these.
    private static final Map<Integer, DataType> RESULTS = new TreeMap<>();
    private static final Map<Integer, ExpressionEvaluator> EVALUATORS = new TreeMap<>();
    private static List<String> calls, rows;
    private static List<DataTypes.Field> columns;
    static Object kept;

    public static void main(String[] args) throws Exception {
        calls = Files.readAllLines(Path.of(args[0]));
        rows = new ArrayList<>(Files.readAllLines(Path.of(args[1])));
        TableEnvironment env = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
        env.getConfig().set("parallelism.default", "1").set("rest.bind-address", "127.0.0.1");
        env.executeSql("CREATE TABLE t (" + rows.remove(0).replace('\t', ',') + ") WITH ('connector' = 'datagen')");
        columns = DataType.getFields(env.from("t").getResolvedSchema().toPhysicalRowDataType().toInternal());
        for (int i = 0; i < calls.size(); i++) {
            try {
                RESULTS.put(i, env.sqlQuery("SELECT " + calls.get(i) + " FROM t").getResolvedSchema().getColumnDataTypes().get(0));
            } catch (RuntimeException e) {
                leaveOut(i, e);
            }
        }
        env.createTemporarySystemFunction("timed", Calls.class);
        env.executeSql("SELECT timed()").await();
        System.exit(0);
    }

    private static void leaveOut(int call, Throwable why) {
        System.err.printf("left out: %s: %.100s%n", calls.get(call), why.toString().replace('\n', ' '));
    }

    private static IntStream arguments(int call) {
        List<String> words = List.of(calls.get(call).split("\\W+"));
        return IntStream.range(0, columns.size()).filter(c -> words.contains(columns.get(c).getName()));
    }

    @Override
    public UserDefinedFunction specialize(SpecializedContext context) {
        RESULTS.forEach((i, type) -> {
            try {
                DataTypes.Field[] fields = arguments(i).mapToObj(columns::get).toArray(DataTypes.Field[]::new);
                DataType result = type.getConversionClass() == String.class ? type : type.toInternal(); // it cannot return StringData
                EVALUATORS.put(i, context.createEvaluator(calls.get(i), result.nullable(), fields));
            } catch (RuntimeException | AssertionError e) {
                leaveOut(i, e);
            }
        });
        RESULTS.clear();
        return this;
    }

    @Override
    public void open(FunctionContext context) {
        EVALUATORS.forEach((i, evaluator) -> {
            try {
                System.out.println("call " + i + " " + time(i, evaluator.open(context)));
            } catch (Throwable e) {
                leaveOut(i, e);
            }
        });
    }

    /** Returns the thread's CPU time for one row in the fastest round. */
    private static double time(int call, MethodHandle code) throws Throwable {
        int[] read = arguments(call).toArray();
        Object[][] input = rows.stream().map(row -> row.split("\t"))
                .map(cells -> Arrays.stream(read).mapToObj(c -> value(c, cells[c])).toArray()).toArray(Object[][]::new);
        MethodHandle spread = code.asSpreader(Object[].class, read.length).asType(MethodType.methodType(Object.class, Object[].class));
        double best = Double.MAX_VALUE;
        for (int round = 0; round < ROUNDS; round++) {
            long began = cpuNanos(), done = 0;
            for (; cpuNanos() - began < ROUND_NANOS; done += input.length) {
                for (Object[] row : input) {
                    kept = (Object) spread.invokeExact(row);
                }
            }
            best = Math.min(best, (double) (cpuNanos() - began) / done);
        }
        return best;
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static Object value(int column, String text) {
        return text.equals("NULL") ? null : switch (columns.get(column).getDataType().getLogicalType().getTypeRoot()) {
            case INTEGER -> Integer.valueOf(text);
            case BIGINT -> Long.valueOf(text);
            case DOUBLE -> Double.valueOf(text);
            case DECIMAL -> DecimalData.fromBigDecimal(new BigDecimal(text), 10, 2);
            case DATE -> Integer.valueOf((int) LocalDate.parse(text).toEpochDay());
            case TIMESTAMP_WITHOUT_TIME_ZONE -> TimestampData.fromLocalDateTime(LocalDateTime.parse(text.replace(' ', 'T')));
            case VARBINARY -> StringData.fromString(text).toBytes();
            case ARRAY -> new GenericArrayData(elements(text).stream().map(StringData::fromString).toArray(StringData[]::new));
            case MAP -> new GenericMapData(elements(text).stream().map(entry -> entry.split("="))
                    .collect(Collectors.toMap(pair -> StringData.fromString(pair[0]), pair -> StringData.fromString(pair[1]))));
            default -> StringData.fromString(text);
        };
    }

    private static List<String> elements(String text) {
        return List.of(text.substring(1, text.length() - 1).split(", "));
    }

    @Override
    public boolean isDeterministic() {
        return false; // or the planner would call it
    }

    public int eval() {
        return 0;
    }
}
