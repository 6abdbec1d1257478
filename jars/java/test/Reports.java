import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.source.hybrid.HybridSource;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.BoundedOneInput;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.transformations.PhysicalTransformation;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** Cases from public bug reports about Flink and its connectors. TestBugReports names them, and has the expected lines. */
public class Reports {
    /** Prints the calls that it gets after its only record. */
    static class Lifecycle extends AbstractStreamOperator<String> implements OneInputStreamOperator<Long, String>, BoundedOneInput {
        private final List<String> calls = new ArrayList<>();
        private long last = Long.MAX_VALUE;
        private boolean closed;

        @Override
        public void processElement(StreamRecord<Long> record) {
            getProcessingTimeService().registerTimer(System.currentTimeMillis() + 3_600_000, time -> System.out.println("a timer fired"));
        }

        @Override
        public void endInput() {
            calls.add("endInput");
            output.collect(new StreamRecord<>("flushed"));
        }

        @Override
        public void finish() {
            calls.add("finish");
            getProcessingTimeService().registerTimer(0, time -> System.out.println("a timer fired"));
        }

        @Override
        public void prepareSnapshotPreBarrier(long checkpoint) {
            last = calls.isEmpty() ? last : checkpoint;
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            if (closed) {
                System.out.println("notified after close");
            } else if (checkpoint >= last && !calls.contains("checkpoint")) {
                calls.add("checkpoint");
            }
        }

        @Override
        public void close() {
            closed = true;
            System.out.println("calls " + calls);
        }
    }

    /** Reads keyed state when there is no key. */
    static class Keyless extends RichMapFunction<Long, String> {
        private String error = "";

        @Override
        public void open(OpenContext context) {
            try {
                getRuntimeContext().getState(new ValueStateDescriptor<>("early", Long.class)).value();
            } catch (Exception e) {
                error = e.getMessage();
            }
        }

        @Override
        public String map(Long n) {
            return error.replaceAll(".*(No key set|'early').*", "$1");
        }
    }

    static class Surroundings extends RichMapFunction<Long, String> {
        @Override
        public String map(Long n) throws Exception {
            ClassLoader loader = Thread.currentThread().getContextClassLoader();
            return "loader " + (loader == Reports.class.getClassLoader()) + "\ncheckpointing " + Legacy.checkpointing(getRuntimeContext())
                + "\nguava " + loader.loadClass("org.apache.flink.shaded.guava30.com.google.common.collect.Lists")
                    .getMethod("partition", List.class, int.class).invoke(null, List.of(1, 2, 3), 2);
        }
    }

    /** Fails once after a checkpoint in the second source, and once in a checkpoint after the end of its input. */
    static class Failing extends AbstractStreamOperator<String> implements OneInputStreamOperator<Long, String> {
        private final String dir;
        private long newest;
        private long saved;
        private boolean finished;

        Failing(String dir) {
            this.dir = dir;
        }

        private void failOnce(boolean due, String name) throws Exception {
            if (due && new File(dir, name).createNewFile()) {
                System.out.println("failed " + name);
                throw new IllegalStateException("failing once");
            }
        }

        @Override
        public void processElement(StreamRecord<Long> record) throws Exception {
            newest = record.getValue();
            Thread.sleep(new File(dir, "midway").exists() ? 0 : 20);
            output.collect(new StreamRecord<>("number " + newest));
        }

        @Override
        public void finish() {
            finished = true;
        }

        @Override
        public void prepareSnapshotPreBarrier(long checkpoint) throws Exception {
            saved = newest;
            failOnce(finished, "last");
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) throws Exception {
            failOnce(saved >= 10, "midway");
        }
    }

    public static void main(String[] args) throws Exception {
        Configuration settings = new Configuration();
        settings.setString("execution.checkpointing.unaligned.enabled", "true");
        settings.setString("execution.checkpointing.unaligned.interruptible-timers.enabled", "true");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings).enableCheckpointing(100);
        DataStream<Long> one = env.fromSequence(1, 1);
        one.transform("lifecycle", Types.STRING, new Lifecycle()).print();
        one.keyBy(n -> n).map(new Keyless()).print();
        one.map(new Keyless()).print();
        one.map(new Surroundings()).print();
        var day = TumblingEventTimeWindows.of(Duration.ofDays(1));
        env.fromSequence(1, 10_000).assignTimestampsAndWatermarks(WatermarkStrategy.<Long>noWatermarks().withTimestampAssigner((n, t) -> n))
            .keyBy(n -> n).window(day).sum(0).windowAll(day).sum(0).print("windows");
        env.execute();

        var failing = env.fromSource(
            HybridSource.builder(new NumberSequenceSource(0, 9)).addSource(new NumberSequenceSource(10, 999)).build(),
            WatermarkStrategy.noWatermarks(), "hybrid", Types.LONG).transform("failing", Types.STRING, new Failing(args[0]));
        ((PhysicalTransformation<?>) failing.getTransformation()).setChainingStrategy(ChainingStrategy.ALWAYS);
        failing.sinkTo(Pipelines.files(args[0] + "/out").build());
        env.execute();
    }
}
