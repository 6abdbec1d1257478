import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.TableResult;

/** Runs each argument as a SQL statement, and prints the rows of queries with commas between their values. "streaming" may come first. */
public class Script {
    public static void main(String[] statements) throws Exception {
        Configuration settings = Oracle.settings().set(ExecutionOptions.RUNTIME_MODE, RuntimeExecutionMode.BATCH);
        if (statements[0].equals("streaming")) {
            settings.set(ExecutionOptions.RUNTIME_MODE, RuntimeExecutionMode.STREAMING);
            statements = Arrays.copyOfRange(statements, 1, statements.length);
        }
        TableEnvironment env = TableEnvironment.create(settings.set(CoreOptions.DEFAULT_PARALLELISM, 1));
        for (String statement : statements) {
            TableResult result = env.executeSql(statement);
            if (statement.startsWith("SELECT")) {
                result.collect().forEachRemaining(row -> System.out.println(IntStream.range(0, row.getArity())
                    .mapToObj(i -> Objects.toString(row.getField(i), "")).collect(Collectors.joining(","))));
            } else {
                result.await();
            }
        }
        System.exit(0);
    }
}
