import java.io.File;
import java.io.FileOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;

/** Programs that depend on details of Flink's runtime. The first argument names one. */
public class Habits {
    /** Never gives up the checkpoint lock. */
    static class Locked implements Legacy.Source<Long> {
        @Override
        public void run(SourceContext<Long> context) throws InterruptedException {
            synchronized (context.getCheckpointLock()) {
                for (long n = 0; ; n++) {
                    context.collect(n);
                    Thread.sleep(200);
                }
            }
        }

        @Override
        public void cancel() {}
    }

    /** Keeps a file locked, whatever it is told. The next attempt needs the lock. */
    record Deaf(String file) implements Legacy.Source<Long> {
        @Override
        public void run(SourceContext<Long> context) throws Exception {
            boolean first = new File(file).createNewFile();
            try (var open = new FileOutputStream(file); var lock = open.getChannel().lock()) {
                context.collect(first ? 0L : 1L);
                if (first) {
                    new CompletableFuture<>().join();
                }
            }
        }

        @Override
        public void cancel() {}
    }

    /** Emits whether a value that it has read is the object in the state. */
    static class Shares extends RichMapFunction<Long, Boolean> {
        @Override
        public Boolean map(Long n) throws Exception {
            var state = getRuntimeContext().getState(new ValueStateDescriptor<>("value", long[].class));
            state.update(new long[1]);
            return state.value() == state.value();
        }
    }

    /** Reports what a worker finds of Hadoop, which the jar does not contain. */
    private static String hadoop(String path) throws Exception {
        Object settings = Class.forName("org.apache.flink.runtime.util.HadoopUtils")
            .getMethod("getHadoopConfiguration", Configuration.class).invoke(null, new Configuration());
        return settings.getClass().getMethod("get", String.class).invoke(settings, "site") + " "
            + new Path(path).getFileSystem().getClass().getSimpleName();
    }

    /** A restart would succeed, and lose what a sink like this has buffered. */
    record FailsOnce(String file) implements Legacy.Sink<Long> {
        @Override
        public void invoke(Long n) throws Exception {
            if (new File(file).createNewFile()) {
                throw new IllegalStateException("failing once");
            }
        }
    }

    private static Long timeOut(Long n) throws TimeoutException {
        throw new TimeoutException("always");
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        switch (args[0]) {
            case "branch" -> { // only one of the two has watermarks
                DataStream<Long> numbers = env.addSource(new Locked());
                numbers.keyBy(n -> 0).sum(0);
                var sums = Endings.timed(numbers).windowAll(TumblingEventTimeWindows.of(Duration.ofMillis(3))).sum(0);
                env.getExecutionPlan();
                System.out.println(env.getCheckpointConfig().isCheckpointingEnabled() + " " + sums.executeAndCollect(2));
                return;
            }
            case "deaf" -> env.addSource(new Deaf(args[1])).keyBy(n -> n).map(n -> 7 / n).print();
            case "shares" -> {
                System.out.println(env.fromSequence(1, 1).keyBy(n -> n).map(new Shares()).executeAndCollect(1));
                return;
            }
            case "hadoop" -> {
                System.out.println(hadoop(args[1]));
                env.fromData(args[1]).map(Habits::hadoop).print();
            }
            case "sink" -> env.fromSequence(1, 1).addSink(new FailsOnce(args[1]));
            default -> env.fromSequence(1, 1).map(Habits::timeOut).print();
        }
        env.execute();
    }
}
