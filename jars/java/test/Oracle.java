import java.util.stream.Stream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.DeploymentOptions;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** The settings of the MiniCluster that starts when a program runs on Flink. */
public class Oracle extends StreamExecutionEnvironment {
    /** Runs the main method of each class that an argument names. */
    public static void main(String[] classes) throws Exception {
        initializeContextEnvironment(given -> new StreamExecutionEnvironment(
            settings().set(DeploymentOptions.TARGET, "local").set(DeploymentOptions.ATTACHED, true)).setParallelism(1));
        for (String name : classes) {
            Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) new String[0]);
        }
    }

    static Configuration settings() {
        Configuration settings = new Configuration();
        Stream.of("rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host", "taskmanager.host")
            .forEach(key -> settings.setString(key, "127.0.0.1"));
        Stream.of("min", "max").forEach(bound -> settings.setString("taskmanager.memory.network." + bound, "128m"));
        return settings;
    }
}
