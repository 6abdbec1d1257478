import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.runtime.state.VoidNamespace;
import org.apache.flink.runtime.state.VoidNamespaceSerializer;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.MultipleConnectedStreams;
import org.apache.flink.streaming.api.datastream.SingleOutputStreamOperator;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractInput;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.AbstractStreamOperatorFactory;
import org.apache.flink.streaming.api.operators.AbstractStreamOperatorV2;
import org.apache.flink.streaming.api.operators.BoundedMultiInput;
import org.apache.flink.streaming.api.operators.ChainingStrategy;
import org.apache.flink.streaming.api.operators.Input;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.InputSelection;
import org.apache.flink.streaming.api.operators.InternalTimer;
import org.apache.flink.streaming.api.operators.InternalTimerService;
import org.apache.flink.streaming.api.operators.MultipleInputStreamOperator;
import org.apache.flink.streaming.api.operators.StreamOperator;
import org.apache.flink.streaming.api.operators.StreamOperatorParameters;
import org.apache.flink.streaming.api.operators.Triggerable;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.api.transformations.KeyedMultipleInputTransformation;
import org.apache.flink.streaming.api.transformations.MultipleInputTransformation;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** Operators that tell their inputs apart. Each prints what it has seen, in a form that does not depend on timing. */
public class Inputs {
    /** They exceed the buffers of a channel, so that an input that is not selected backpressures its source. */
    private static final long NUMBERS = 60_000;

    /** Takes runs of records from its inputs in turn, and sums up their order. */
    static class Zip extends AbstractStreamOperator<String>
        implements TwoInputStreamOperator<Long, Long, String>, InputSelectable, BoundedMultiInput {
        private final long run;
        private final List<String> ends = new ArrayList<>();
        private InputSelection selected = InputSelection.SECOND;
        private long count, hash;

        Zip(long run) {
            this.run = run;
        }

        private void take(long n, InputSelection other) {
            hash = hash * 31 + n;
            if (++count % run == 0 && ends.isEmpty()) {
                selected = other;
            }
        }

        @Override
        public void processElement1(StreamRecord<Long> record) {
            take(record.getValue(), InputSelection.SECOND);
        }

        @Override
        public void processElement2(StreamRecord<Long> record) {
            take(-record.getValue(), InputSelection.FIRST);
        }

        @Override
        public InputSelection nextSelection() {
            return selected;
        }

        @Override
        public void endInput(int input) {
            ends.add(input + " after " + count);
            selected = input == 1 ? InputSelection.SECOND : InputSelection.FIRST;
        }

        @Override
        public void finish() {
            output.collect(new StreamRecord<>("runs of " + run + ": " + hash + ", ended " + ends));
        }
    }

    /** Emits one record and a watermark, and turns idle. It ends when the operators have seen what they wait for. */
    record Lingering(long watermark) implements Legacy.Source<Long> {
        @Override
        public void run(SourceContext<Long> context) throws InterruptedException {
            context.collect(1L);
            context.emitWatermark(new Watermark(watermark));
            if (watermark < Long.MAX_VALUE) {
                context.markAsTemporarilyIdle();
            }
            Marks.RELEASED.await();
        }

        @Override
        public void cancel() {}
    }

    static class Marks extends AbstractStreamOperator<String> implements TwoInputStreamOperator<Long, Long, String> {
        /** Counts two events of each of the two Marks. */
        static final CountDownLatch RELEASED = new CountDownLatch(4);

        @Override
        public void processElement1(StreamRecord<Long> record) {}

        @Override
        public void processElement2(StreamRecord<Long> record) {}

        @Override
        public void processWatermark1(Watermark watermark) {
            note(1, watermark);
        }

        @Override
        public void processWatermark2(Watermark watermark) {
            if (watermark.getTimestamp() < Long.MAX_VALUE) {
                note(2, watermark);
            }
        }

        private void note(int input, Watermark watermark) {
            output.collect(new StreamRecord<>("input " + input + " is at " + watermark.getTimestamp()));
            RELEASED.countDown();
        }
    }

    /** Sums its inputs by key, each with another weight, and emits the sums at the end of event time. */
    static class Weighted extends AbstractStreamOperatorV2<String>
        implements MultipleInputStreamOperator<String>, Triggerable<Long, VoidNamespace> {
        private ValueState<Long> sum;
        private InternalTimerService<VoidNamespace> timers;

        Weighted(StreamOperatorParameters<String> parameters) {
            super(parameters, 3);
        }

        @Override
        public void open() throws Exception {
            sum = getKeyedStateStore().orElseThrow().getState(new ValueStateDescriptor<>("sum", Long.class));
            timers = getInternalTimerService("end", VoidNamespaceSerializer.INSTANCE, this);
        }

        @Override
        public List<Input> getInputs() {
            return IntStream.rangeClosed(1, 3).<Input>mapToObj(id -> new AbstractInput<Long, String>(this, id) {
                @Override
                public void processElement(StreamRecord<Long> record) throws IOException {
                    if (sum.value() == null) {
                        timers.registerEventTimeTimer(VoidNamespace.INSTANCE, Long.MAX_VALUE - 1);
                    }
                    sum.update(Objects.requireNonNullElse(sum.value(), 0L) + (record.getValue() << 10 * id));
                }
            }).toList();
        }

        @Override
        public void onEventTime(InternalTimer<Long, VoidNamespace> timer) throws IOException {
            output.collect(new StreamRecord<>("weighted " + timer.getKey() + ": " + sum.value()));
        }

        @Override
        public void onProcessingTime(InternalTimer<Long, VoidNamespace> timer) {}
    }

    /** Reads its inputs to their ends, the last one first. */
    static class Backwards extends AbstractStreamOperatorV2<String>
        implements MultipleInputStreamOperator<String>, InputSelectable, BoundedMultiInput {
        private final List<String> seen = new ArrayList<>();
        private int selected = 3;

        Backwards(StreamOperatorParameters<String> parameters) {
            super(parameters, 3);
        }

        @Override
        public List<Input> getInputs() {
            return IntStream.rangeClosed(1, 3).<Input>mapToObj(id -> new AbstractInput<Long, String>(this, id) {
                @Override
                public void processElement(StreamRecord<Long> record) {
                    seen.add(id + ":" + record.getValue());
                }

                @Override
                public void processWatermark(Watermark watermark) {
                    if (id > 1) { // Flink leaves out the last watermark of a chained source
                        seen.add(id + "@" + watermark.getTimestamp());
                    }
                }
            }).toList();
        }

        @Override
        public InputSelection nextSelection() {
            return new InputSelection.Builder().select(Math.max(1, selected)).build(3);
        }

        @Override
        public void endInput(int input) {
            selected = input - 1;
            output.collect(new StreamRecord<>("backwards " + input + " " + seen));
        }
    }

    static class Factory extends AbstractStreamOperatorFactory<String> {
        private final boolean keyed;

        Factory(boolean keyed) {
            this.keyed = keyed;
        }

        @Override
        public <T extends StreamOperator<String>> T createStreamOperator(StreamOperatorParameters<String> parameters) {
            return (T) (keyed ? new Weighted(parameters) : new Backwards(parameters));
        }

        @Override
        public Class<? extends StreamOperator> getStreamOperatorClass(ClassLoader loader) {
            return keyed ? Weighted.class : Backwards.class;
        }
    }

    static SingleOutputStreamOperator<String> weighted(DataStream<Long> numbers) {
        var env = numbers.getExecutionEnvironment();
        var all = new KeyedMultipleInputTransformation<>("weighted", new Factory(true), Types.STRING, env.getParallelism(), Types.LONG);
        for (long keys : List.of(3, 5, 7)) {
            var keyed = numbers.keyBy(n -> n % keys);
            all.addInput(keyed.getTransformation(), keyed.getKeySelector());
        }
        return new MultipleConnectedStreams(env).transform(all);
    }

    private static DataStream<String> backwards(StreamExecutionEnvironment env) {
        var all = new MultipleInputTransformation<>("backwards", new Factory(false), Types.STRING, 1);
        all.addInput(env.fromSequence(1, 4).getTransformation());
        IntStream.of(2, 3).forEach(i -> all.addInput(env.fromSequence(i, 4).rebalance().getTransformation()));
        all.setChainingStrategy(ChainingStrategy.HEAD_WITH_SOURCES);
        return new MultipleConnectedStreams(env).transform(all);
    }

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setParallelism(1);
        for (long run : List.of(1L, 7001L, Long.MAX_VALUE)) {
            env.fromSequence(1, NUMBERS).connect(env.fromSequence(5, NUMBERS)).transform("zip", Types.STRING, new Zip(run)).print();
        }
        for (var complete : List.of(env.fromSequence(1, 2), env.addSource(new Lingering(Long.MAX_VALUE)))) {
            complete.connect(env.addSource(new Lingering(7))).transform("marks", Types.STRING, new Marks()).print();
        }
        backwards(env).print();
        env.execute();
        env.setRuntimeMode(RuntimeExecutionMode.BATCH);
        weighted(env.fromSequence(1, 100)).print("batch");
        env.fromSequence(1, 99).connect(env.fromSequence(5, 99)).transform("zip", Types.STRING, new Zip(3)).print("batch");
        env.execute();
    }
}
