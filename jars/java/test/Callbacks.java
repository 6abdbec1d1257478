import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichFilterFunction;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.metrics.MeterView;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.config.Configurator;

/** Programs that register something with the runtime. The first argument names one. */
public class Callbacks {
    private static void note(String file, String line) {
        try {
            Files.writeString(Path.of(file), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Both of its subtasks register the same hooks. */
    static class Hooked extends RichMapFunction<Long, Long> {
        private final String file;
        private final boolean hangs;

        Hooked(String file, boolean hangs) {
            this.file = file;
            this.hangs = hangs;
        }

        @Override
        public void open(OpenContext context) {
            var runtime = getRuntimeContext();
            runtime.registerUserCodeClassLoaderReleaseHookIfAbsent("fails", () -> {
                throw new IllegalStateException("a hook fails");
            });
            runtime.registerUserCodeClassLoaderReleaseHookIfAbsent("notes", () -> note(file, "released"));
            runtime.registerUserCodeClassLoaderReleaseHookIfAbsent("notes", () -> note(file, "replaced"));
            if (hangs) {
                runtime.registerUserCodeClassLoaderReleaseHookIfAbsent("hangs", () -> new CompletableFuture<>().join());
            }
            Runtime.getRuntime().addShutdownHook(new Thread(() -> note(file, "worker exits")));
        }

        @Override
        public Long map(Long n) {
            return n;
        }

        @Override
        public void close() {
            note(file, "closed");
        }
    }

    /** Lets records pass once its meter has a rate. */
    static class Metered extends RichFilterFunction<Long> {
        private transient MeterView meter;

        @Override
        public void open(OpenContext context) {
            meter = getRuntimeContext().getMetricGroup().meter("seen", new MeterView(60));
        }

        @Override
        public boolean filter(Long n) throws InterruptedException {
            Thread.sleep(1);
            meter.markEvent();
            return meter.getRate() > 0;
        }
    }

    /** Changes a level through Log4j's core, and logs through each API that Flink's folder lib has. */
    private static String log(String place) {
        var context = (LoggerContext) LogManager.getContext(false);
        context.getLogger(place).debug("hidden");
        Configurator.setLevel(place, Level.DEBUG);
        context.getLogger(place).debug("Log4j 2");
        org.apache.log4j.Logger.getLogger(place).debug("Log4j 1");
        org.slf4j.LoggerFactory.getLogger(place).debug("SLF4J");
        org.slf4j.LoggerFactory.getLogger("org.apache.library").info("hidden");
        return place;
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        switch (args[0]) {
            case "log" -> env.fromData(log("client")).map(client -> log("worker")).print();
            case "rate" -> {
                System.out.println(env.fromSequence(0, Long.MAX_VALUE - 1).filter(new Metered()).executeAndCollect(1).size());
                return;
            }
            default -> {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> note(args[1] + "/client", "client exits")));
                env.fromSequence(1, 2).setParallelism(2).map(new Hooked(args[1] + "/worker", args[0].equals("hang"))).setParallelism(2);
            }
        }
        env.execute();
    }
}
