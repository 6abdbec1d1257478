package weir.jars;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.ExecutionConfig;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.api.java.tuple.Tuple4;
import org.apache.flink.api.java.typeutils.TupleTypeInfo;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.memory.MemoryManager;
import org.apache.flink.runtime.operators.sort.ExternalSorter;
import org.apache.flink.runtime.operators.sort.PushSorter;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.co.BatchCoBroadcastWithNonKeyedOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.MutableObjectIterator;

/**
 * Holds back the inputs of an operator in the BATCH mode until all have ended, and spills them to disk. Keyed inputs are then passed on
 * key by key, in the order of their timestamps. A broadcast input is not held, so it comes first.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class SortedInputs implements AutoCloseable {
    /** The sorter's memory outside the heap, in bytes. It also limits the size of a record. */
    private static final int MEMORY_BYTES = 32 << 20;
    /** The most records of one call of release, after which Weir looks for backpressure. */
    private static final int RELEASE_RECORDS = 1024;

    private final MemoryManager memory = MemoryManager.create(MEMORY_BYTES, MemoryManager.DEFAULT_PAGE_SIZE);
    /** An entry is the serialized key, the timestamp, the number of its arrival, and the record. */
    private final PushSorter<Tuple4<String, Long, Long, byte[]>> sorter;
    private final DataOutputSerializer scratch = Wire.buffer();
    private final Operator head;
    private final TypeSerializer keys;
    private final KeySelector[] selectors;
    private final List<Target> inputs;
    private final List<Codec> codecs;
    /** Is null until the inputs have ended. */
    private MutableObjectIterator<Tuple4<String, Long, Long, byte[]>> sorted;
    private long arrivals;

    SortedInputs(Task task, Operator head, Bundle bundle, List<Target> inputs, List<Codec> codecs) throws Exception {
        StreamConfig config = head.config;
        this.head = head;
        this.inputs = inputs;
        this.codecs = codecs;
        keys = config.getStateKeySerializer(bundle.loader);
        selectors = new KeySelector[inputs.size()];
        Arrays.setAll(selectors, input -> config.getStatePartitioner(input, bundle.loader));
        TupleTypeInfo<Tuple4<String, Long, Long, byte[]>> entry =
            new TupleTypeInfo<>(Types.STRING, Types.LONG, Types.LONG, Types.PRIMITIVE_ARRAY(Types.BYTE));
        ExecutionConfig plain = new ExecutionConfig();
        sorter = ExternalSorter.newBuilder(memory, task, entry.createSerializer(plain.getSerializerConfig()),
                entry.createComparator(new int[] {0, 1, 2}, new boolean[] {true, true, true}, 0, plain), plain)
            .enableSpilling(bundle.spilling()).build();
    }

    /** Reports whether an operator gets its records key by key. */
    static boolean sorts(StreamConfig config, ClassLoader loader) {
        return Arrays.stream(config.getInputs(loader)).anyMatch(StreamConfig::requiresSorting);
    }

    /** Reports whether an operator without keys must get its broadcast input first. */
    static boolean awaitsBroadcast(Class<?> operator) {
        return operator == BatchCoBroadcastWithNonKeyedOperator.class;
    }

    private boolean holds(int input) {
        return keys == null ? input == 0 : selectors[input] != null;
    }

    void add(int input, StreamRecord record) throws Exception {
        if (!holds(input)) {
            inputs.get(input).record(record);
            return;
        }
        scratch.clear();
        if (keys != null) {
            keys.serialize(selectors[input].getKey(record.getValue()), scratch);
        }
        String key = new String(scratch.getSharedBuffer(), 0, scratch.length(), StandardCharsets.ISO_8859_1);
        scratch.clear();
        scratch.writeByte(input);
        Exits.write(scratch, record, codecs.get(input));
        sorter.writeRecord(Tuple4.of(key, keys == null ? 0 : record.getTimestamp(), arrivals++, scratch.getCopyOfBuffer()));
    }

    /** Passes some records to the operator, and reports whether they were the last. */
    boolean release() throws Exception {
        if (sorted == null) {
            for (int input = 0; input < inputs.size(); input++) {
                if (!holds(input)) {
                    head.endInput(input);
                }
            }
            sorter.finishReading();
            sorted = sorter.getIterator();
        }
        for (int i = 0; i < RELEASE_RECORDS; i++) {
            var entry = sorted.next();
            if (entry == null) {
                return true;
            }
            DataInputDeserializer in = new DataInputDeserializer(entry.f3);
            int input = in.readByte();
            inputs.get(input).record(Exits.read(in, codecs.get(input)));
        }
        return false;
    }

    @Override
    public void close() {
        IOUtils.closeAllQuietly(sorter, memory::shutdown);
    }
}
