package weir.jars;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RunnableFuture;
import org.apache.flink.api.connector.source.ExternallyInducedSourceReader;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.CheckpointOptions;
import org.apache.flink.runtime.checkpoint.SubTaskInitializationMetricsBuilder;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.OperatorEventDispatcher;
import org.apache.flink.runtime.operators.coordination.OperatorEventGateway;
import org.apache.flink.runtime.operators.coordination.OperatorEventHandler;
import org.apache.flink.runtime.state.OperatorStateHandle;
import org.apache.flink.runtime.state.SnapshotResult;
import org.apache.flink.runtime.state.StateObject;
import org.apache.flink.runtime.state.memory.MemCheckpointStreamFactory;
import org.apache.flink.runtime.state.ttl.TtlTimeProvider;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.BoundedMultiInput;
import org.apache.flink.streaming.api.operators.BoundedOneInput;
import org.apache.flink.streaming.api.operators.Input;
import org.apache.flink.streaming.api.operators.KeyContextHandler;
import org.apache.flink.streaming.api.operators.MultipleInputStreamOperator;
import org.apache.flink.streaming.api.operators.OperatorSnapshotFutures;
import org.apache.flink.streaming.api.operators.SimpleOperatorFactory;
import org.apache.flink.streaming.api.operators.SourceOperator;
import org.apache.flink.streaming.api.operators.StreamFilter;
import org.apache.flink.streaming.api.operators.StreamFlatMap;
import org.apache.flink.streaming.api.operators.StreamMap;
import org.apache.flink.streaming.api.operators.StreamOperator;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperatorFactoryUtil;
import org.apache.flink.streaming.api.operators.StreamTaskStateInitializerImpl;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.api.operators.collect.CollectSinkOperatorFactory;
import org.apache.flink.streaming.api.operators.sorted.state.BatchExecutionInternalTimeServiceManager;
import org.apache.flink.streaming.api.operators.sorted.state.BatchExecutionStateBackend;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.io.RecordProcessorUtils;
import org.apache.flink.streaming.runtime.operators.sink.CommitterOperatorFactory;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.tasks.ProcessingTimeService;
import org.apache.flink.streaming.runtime.tasks.StreamTaskCancellationContext;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.concurrent.FutureUtils;
import org.apache.flink.util.function.ThrowingConsumer;

/** One of Flink's operators in a chain, with its life cycle. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Operator implements OperatorEventDispatcher {
    final StreamConfig config;
    final StreamOperatorFactory factory;
    final StreamOperator operator;
    final Fanout output;
    /** Whether it gets its records key by key, and so keeps only the state of the current key. */
    final boolean sorted;
    private final Task task;
    private final int inputs;
    private final Optional<ProcessingTimeService> timers;
    /** Is null unless the operator is keyed. */
    private StateTable table;
    /** Is null unless the operator is keyed, open, and not sorted. */
    KeyedBackend backend;
    private final boolean[] ended;
    /** Is null unless the operator is a MultipleInputStreamOperator. */
    private final List<Input> several;
    private final OperatorEventGateway gateway;
    /** Is null unless the operator takes events from a coordinator. */
    OperatorEventHandler events;

    Operator(Task task, StreamConfig config, Fanout output, OperatorEventGateway gateway, ClassLoader loader) {
        this.gateway = gateway;
        this.task = task;
        this.config = config;
        this.output = output;
        StreamOperatorFactory given = config.getStreamOperatorFactory(loader);
        factory = given instanceof CollectSinkOperatorFactory sink ? SimpleOperatorFactory.of(new CollectSink(sink)) : given;
        sorted = SortedInputs.sorts(config, loader);
        if (factory instanceof CommitterOperatorFactory) { // it must wait for the last checkpoint, because a failure repeats the whole job
            Support.setField(CommitterOperatorFactory.class, factory, "isBatchMode", false);
            Support.setField(CommitterOperatorFactory.class, factory, "isCheckpointingEnabled", true);
        }
        Tuple2<StreamOperator, Optional<ProcessingTimeService>> created =
            StreamOperatorFactoryUtil.createOperator(factory, task, config, output, this);
        operator = created.f0;
        timers = created.f1;
        boolean one = operator instanceof Input, two = operator instanceof TwoInputStreamOperator;
        inputs = one && two || operator instanceof MultipleInputStreamOperator ? config.getInputs(loader).length : two ? 2 : one ? 1 : 0;
        ended = new boolean[inputs];
        several = operator instanceof MultipleInputStreamOperator many ? many.getInputs() : null;
    }

    void open(StateTable keyed) throws Exception {
        table = keyed;
        if (operator instanceof SourceOperator source) {
            source.initReader();
            if (source.getSourceReader() instanceof ExternallyInducedSourceReader) {
                throw Refusal.unsupported("an ExternallyInducedSourceReader, in \"" + config.getOperatorName() + "\"");
            }
        }
        var backends = new KeyedBackend.Factory(table, created -> backend = created);
        operator.initializeState(!sorted ? new StreamTaskStateInitializerImpl(task.getEnvironment(), backends)
            : new StreamTaskStateInitializerImpl(task.getEnvironment(), new BatchExecutionStateBackend(),
                new SubTaskInitializationMetricsBuilder(System.currentTimeMillis()), TtlTimeProvider.DEFAULT,
                BatchExecutionInternalTimeServiceManager::create, StreamTaskCancellationContext.alwaysRunning()));
        operator.open();
    }

    int inputs() {
        return inputs;
    }

    Target input(int index) {
        if (several != null) {
            return new OneInput(several.get(index), RecordProcessorUtils.getRecordProcessor(several.get(index)));
        }
        if (inputs == 1 || !(operator instanceof TwoInputStreamOperator two)) {
            return new OneInput((Input) operator, processor((Input) operator));
        }
        return index == 0
            ? new Methods(two::setKeyContextElement1, two::processElement1, two::processWatermark1, two::processWatermarkStatus1)
            : new Methods(two::setKeyContextElement2, two::processElement2, two::processWatermark2, two::processWatermarkStatus2);
    }

    /**
     * Returns what takes the records of an operator. Flink's processor calls all operators from one place through an interface, which takes
     * longer than a simple function. So the commonest ones are called directly, unless they need a key.
     */
    private static ThrowingConsumer<StreamRecord<Object>, Exception> processor(Input input) {
        Class<?> type = input.getClass();
        boolean common = type == StreamMap.class || type == StreamFilter.class || type == StreamFlatMap.class;
        boolean direct = common && !((KeyContextHandler) input).hasKeyContext();
        ThrowingConsumer<StreamRecord<Object>, Exception> general = direct ? null : RecordProcessorUtils.getRecordProcessor(input);
        return record -> {
            if (general != null) {
                general.accept(record);
            } else if (input instanceof StreamMap map) {
                map.processElement(record);
            } else if (input instanceof StreamFilter filter) {
                filter.processElement(record);
            } else {
                ((StreamFlatMap) input).processElement(record);
            }
        };
    }

    /** The processor sets the key, if the operator has one. */
    private record OneInput(Input input, ThrowingConsumer<StreamRecord<Object>, Exception> processor) implements Target {
        @Override
        public void record(StreamRecord<Object> record) throws Exception {
            processor.accept(record);
        }

        @Override
        public void watermark(Watermark watermark) throws Exception {
            input.processWatermark(watermark);
        }

        @Override
        public void status(WatermarkStatus status) throws Exception {
            input.processWatermarkStatus(status);
        }
    }

    private record Methods(ThrowingConsumer<StreamRecord, Exception> setKey, ThrowingConsumer<StreamRecord, Exception> onRecord,
        ThrowingConsumer<Watermark, Exception> onWatermark, ThrowingConsumer<WatermarkStatus, Exception> onStatus) implements Target {
        @Override
        public void record(StreamRecord<Object> record) throws Exception {
            setKey.accept(record);
            onRecord.accept(record);
        }

        @Override
        public void watermark(Watermark watermark) throws Exception {
            onWatermark.accept(watermark);
        }

        @Override
        public void status(WatermarkStatus status) throws Exception {
            onStatus.accept(status);
        }
    }

    boolean hasEnded(int input) {
        return ended[input];
    }

    /** Inputs count from 0. Only the first call for each has an effect. */
    void endInput(int input) throws Exception {
        if (!ended[input] && operator instanceof BoundedMultiInput many) {
            many.endInput(input + 1);
        }
        ended[input] = true;
    }

    /** Ends the input. As on Flink, timers in processing time that are not due yet never fire. */
    void finish() throws Exception {
        if (operator instanceof BoundedOneInput one) {
            one.endInput();
        } else {
            for (int input = 0; input < inputs(); input++) {
                endInput(input);
            }
        }
        CompletableFuture<Void> quiet = timers.map(ProcessingTimeService::quiesce).orElse(FutureUtils.completedVoidFuture());
        while (!quiet.isDone()) {
            task.runMail();
            Thread.sleep(1);
        }
        task.runMail();
        operator.finish();
    }

    /**
     * Lets a committer commit what it still has when the job's last checkpoint is complete, as it does at the end of a batch job on Flink.
     * Sinks such as Iceberg's give their last committables a checkpoint ID that no checkpoint reaches.
     */
    void commitRest() throws Exception {
        if (factory instanceof CommitterOperatorFactory) {
            String field = "lastCompletedCheckpointId";
            Object completed = Support.field(operator.getClass(), operator, field);
            operator.notifyCheckpointComplete(Long.MAX_VALUE);
            Support.setField(operator.getClass(), operator, field, completed); // a job that is resumed must wait for checkpoints again
        }
    }

    /** Sends the changes of keyed state to Weir, and adds the operator state to out. */
    void snapshot(long checkpoint, DataOutputSerializer out) throws Exception {
        if (sorted) { // the only checkpoint of a batch job follows its last key
            return;
        }
        OperatorSnapshotFutures state = operator.snapshotState(checkpoint, System.currentTimeMillis(),
            CheckpointOptions.forCheckpointWithDefaultLocation(), new MemCheckpointStreamFactory(Integer.MAX_VALUE));
        OperatorStateHandle handle = result(state.getOperatorStateManagedFuture());
        if (handle != null || table != null) {
            OperatorStates.write(out, config.getOperatorID(), config.getOperatorName(), handle);
        }
        for (var raw : RawStates.entries(result(state.getOperatorStateRawFuture()), result(state.getKeyedStateRawFuture()))) {
            OperatorStates.write(out, config.getOperatorID(), config.getOperatorName(), raw);
        }
    }

    private static <T extends StateObject> T result(RunnableFuture<SnapshotResult<T>> future) throws Exception {
        return FutureUtils.runIfNotDoneAndGet(future).getJobManagerOwnedSnapshot();
    }

    @Override
    public void registerEventHandler(OperatorID id, OperatorEventHandler handler) {
        events = handler;
    }

    @Override
    public OperatorEventGateway getOperatorEventGateway(OperatorID id) {
        return gateway;
    }
}
