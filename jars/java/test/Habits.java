import java.io.File;
import java.io.FileOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.MapStateDescriptor;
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

    static class ByBytes extends RichMapFunction<Long, Boolean> {
        @Override
        public Boolean map(Long n) throws Exception {
            return getRuntimeContext().getMapState(new MapStateDescriptor<>("seen", byte[].class, Long.class)).contains(new byte[1]);
        }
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
            case "bytes" -> env.fromSequence(1, 1).keyBy(n -> n).map(new ByBytes()).print();
            case "sink" -> env.fromSequence(1, 1).addSink(new FailsOnce(args[1]));
            default -> env.fromSequence(1, 1).map(Habits::timeOut).print();
        }
        env.execute();
    }
}
