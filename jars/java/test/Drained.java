import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.BoundedMultiInput;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.Collector;

/** Ends event time while its source keeps running. The arguments are a file, and the uid of the stateless operator that writes it. */
public class Drained extends KeyedProcessFunction<Long, Long, String> {
    static class LastTimes implements Legacy.Source<Long> {
        private volatile boolean running = true;

        @Override
        public void run(SourceContext<Long> ctx) throws InterruptedException {
            Thread.sleep(1000); // so that the side input ends first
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

    /** Reports the end of its second input. */
    static class SideEnd extends AbstractStreamOperator<String> implements TwoInputStreamOperator<Long, Long, String>, BoundedMultiInput {
        @Override
        public void processElement1(StreamRecord<Long> record) {}

        @Override
        public void processElement2(StreamRecord<Long> record) {}

        @Override
        public void endInput(int input) {
            if (input == 2) {
                output.collect(new StreamRecord<>("the side has ended\n"));
            }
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
        var times = env.addSource(new LastTimes()).uid("times");
        var ends = times.connect(env.fromSequence(1, 1).uid("side")).transform("ends", Types.STRING, new SideEnd()).uid("ends");
        times.rebalance().map(n -> n).keyBy(n -> n).process(new Drained()).uid("timers").union(ends).rebalance()
            .filter(line -> Files.writeString(Path.of(args[0]), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND) == null)
            .uid(args[1]);
        env.execute("drained");
    }
}
