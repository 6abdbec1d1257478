package weir.jars;

import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.function.ThrowingRunnable;

/**
 * Tells a state backend the keys of the next records before they are processed. It can then fetch their state in one request, or wait for
 * many misses of the processor's cache at once. Elements keep their order, and none stays here after its request.
 */
final class Lookahead {
    interface Processor {
        void take(int input, StreamRecord<Object> record) throws Exception;
    }

    private static final int ELEMENTS = StateTable.BATCH;

    private final KeyedBackend backend;
    /** By input; null for one without keys. */
    private final List<KeySelector<Object, ?>> selectors;
    private final Processor processor;
    private final int[] inputs = new int[ELEMENTS];
    /** Has records and signals. It is replaced after each use, because references from an old array burden the garbage collector. */
    private List<Object> elements = new ArrayList<>();

    Lookahead(KeyedBackend backend, List<KeySelector<Object, ?>> selectors, Processor processor) {
        this.backend = backend;
        this.selectors = selectors;
        this.processor = processor;
    }

    boolean isUseful() {
        return backend.isLarge();
    }

    void add(int input, StreamRecord<Object> record) throws Exception {
        inputs[elements.size()] = input;
        add(record);
    }

    /** Runs signal after the records so far. */
    void addSignal(ThrowingRunnable<Exception> signal) throws Exception {
        add(signal);
    }

    private void add(Object element) throws Exception {
        elements.add(element);
        if (elements.size() == ELEMENTS) {
            drain();
        }
    }

    /** Announces the keys of the buffered records to the backend, and then processes all elements in order. */
    @SuppressWarnings("unchecked")
    void drain() throws Exception {
        List<Object> due = elements;
        if (due.isEmpty()) {
            return;
        }
        elements = new ArrayList<>(due.size());
        backend.expect(keysOf(due));
        for (int i = 0; i < due.size(); i++) {
            if (due.get(i) instanceof StreamRecord<?> record) {
                // A prefetch needs namespaces, such as windows, as well as keys. The states note which namespaces the
                // last records of this batch use, and Forecast predicts those of the next batch from that sample.
                backend.sampling = i >= due.size() - Forecast.SAMPLE;
                processor.take(inputs[i], (StreamRecord<Object>) record);
                backend.sampling = false;
            } else {
                ((ThrowingRunnable<Exception>) due.get(i)).run();
            }
        }
    }

    private List<Object> keysOf(List<Object> due) throws Exception {
        List<Object> keys = new ArrayList<>(due.size());
        for (int i = 0; i < due.size(); i++) {
            if (due.get(i) instanceof StreamRecord<?> record && selectors.get(inputs[i]) != null) {
                Object key = selectors.get(inputs[i]).getKey(record.getValue());
                if (key != null) {
                    keys.add(backend.cacheKey(key));
                }
            }
        }
        return keys;
    }
}
