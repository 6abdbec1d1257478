package weir.jars;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.flink.api.common.accumulators.SerializedListAccumulator;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.array.BytePrimitiveArraySerializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.StateInitializationContext;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.collect.CollectCoordinationResponse;
import org.apache.flink.streaming.api.operators.collect.CollectSinkFunction;
import org.apache.flink.streaming.api.operators.collect.CollectSinkOperatorFactory;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/**
 * The sink of executeAndCollect. It answers the requests of Flink's iterator as Flink's sink does, but takes them as events, so that it
 * opens no port. Records are numbered, and are kept until the program asks for later ones.
 */
@SuppressWarnings("serial")
final class CollectSink extends AbstractStreamOperator<Object> implements OneInputStreamOperator<Object, Object> {
    /** The size in bytes of a full response. At twice as much, the chain takes no input. */
    private static final int BATCH_BYTES = 1 << 20;

    private final String accumulator;
    /** Tells the program that the sink was restarted. */
    private final String version = UUID.randomUUID().toString();
    private final ArrayDeque<byte[]> records = new ArrayDeque<>();
    private final TreeMap<Long, Long> offsetsOfCheckpoints = new TreeMap<>();
    private final DataOutputSerializer scratch = Wire.buffer();
    private TypeSerializer<Object> serializer;
    private ListState<byte[]> savedRecords;
    private ListState<Long> savedOffset;
    private long offset;
    private long checkpointedOffset;
    private long bytes;

    CollectSink(CollectSinkOperatorFactory<?> replaced) {
        accumulator = (String) Support.field(CollectSinkFunction.class, replaced.getUserFunction(), "accumulatorName");
    }

    @Override
    public void initializeState(StateInitializationContext context) throws Exception {
        serializer = config.getTypeSerializerIn(0, getUserCodeClassloader());
        savedRecords = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("bufferState", byte[].class));
        savedOffset = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("offsetState", Long.class));
        savedRecords.get().forEach(this::add);
        savedOffset.get().forEach(saved -> offset = saved);
        checkpointedOffset = offset;
    }

    @Override
    public void processElement(StreamRecord<Object> record) throws IOException {
        scratch.clear();
        serializer.serialize(record.getValue(), scratch);
        add(scratch.getCopyOfBuffer());
    }

    private void add(byte[] record) {
        records.add(record);
        bytes += record.length;
    }

    boolean isFull() {
        return bytes > 2 * BATCH_BYTES;
    }

    void answer(long wanted, String knownVersion, DataOutputSerializer out) throws IOException {
        List<byte[]> batch = new ArrayList<>();
        if (knownVersion.equals(version) && wanted >= offset) {
            for (; offset < wanted && !records.isEmpty(); offset++) {
                bytes -= records.remove().length;
            }
            Iterator<byte[]> rest = records.iterator();
            for (long size = 0; size < BATCH_BYTES && rest.hasNext(); size += batch.get(batch.size() - 1).length) {
                batch.add(rest.next());
            }
        }
        new CollectCoordinationResponse(version, checkpointedOffset, batch).serialize(out);
    }

    @Override
    public void snapshotState(StateSnapshotContext context) throws Exception {
        savedRecords.update(List.copyOf(records));
        savedOffset.update(List.of(offset));
        offsetsOfCheckpoints.put(context.getCheckpointId(), offset);
    }

    @Override
    public void notifyCheckpointComplete(long checkpoint) {
        checkpointedOffset = offsetsOfCheckpoints.getOrDefault(checkpoint, checkpointedOffset);
        offsetsOfCheckpoints.headMap(checkpoint, true).clear();
    }

    /** The last records reach the program in an accumulator. */
    @Override
    public void close() throws Exception {
        SerializedListAccumulator<byte[]> rest = new SerializedListAccumulator<>();
        rest.add(CollectSinkFunction.serializeAccumulatorResult(offset, version, checkpointedOffset, List.copyOf(records)),
            BytePrimitiveArraySerializer.INSTANCE);
        getRuntimeContext().addAccumulator(accumulator, rest);
        super.close();
    }
}
