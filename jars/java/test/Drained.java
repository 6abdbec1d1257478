import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.util.Collector;

/** Ends event time while its source keeps running. The arguments are a file, and the uid of the stateless operator that writes it. */
public class Drained extends KeyedProcessFunction<Long, Long, String> {
    static class LastTimes implements Legacy.Source<Long> {
        private volatile boolean running = true;

        @Override
        public void run(SourceContext<Long> ctx) throws InterruptedException {
            for (long time : new long[] {Long.MAX_VALUE - 1, Long.MAX_VALUE}) {
                ctx.collect(time);
                ctx.emitWatermark(new Watermark(time));
            }
            while (running) {
                Thread.sleep(20);
            }
        }

        @Override
        public void cancel() {
            running = false;
        }
    }

    @Override
    public void processElement(Long time, Context ctx, Collector<String> out) {
        ctx.timerService().registerEventTimeTimer(time);
    }

    @Override
    public void onTimer(long time, OnTimerContext ctx, Collector<String> out) {
        out.collect((Long.MAX_VALUE - time) + " at " + (Long.MAX_VALUE - ctx.timerService().currentWatermark()) + "\n");
    }

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(500);
        env.addSource(new LastTimes()).uid("times").rebalance().map(n -> n).keyBy(n -> n).process(new Drained()).uid("timers").rebalance()
            .filter(line -> Files.writeString(Path.of(args[0]), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND) == null)
            .uid(args[1]);
        env.execute("drained");
    }
}
