package weir.jars;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.ReduceFunction;
import org.apache.flink.api.common.state.AggregatingStateDescriptor;
import org.apache.flink.api.common.state.ReducingStateDescriptor;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.runtime.state.internal.InternalAggregatingState;
import org.apache.flink.runtime.state.internal.InternalListState;
import org.apache.flink.runtime.state.internal.InternalMapState;
import org.apache.flink.runtime.state.internal.InternalReducingState;
import org.apache.flink.runtime.state.internal.InternalValueState;

/** Flink's five kinds of keyed state, of which RocksDB has its own list and map. Here a list or a map is one value. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class States {
    private States() {}

    static Cells create(StateDescriptor descriptor, boolean likeRocksDb) {
        return switch (descriptor.getType()) {
            case VALUE -> new Value();
            case LIST -> likeRocksDb ? new PackedList() : new Elements();
            case MAP -> likeRocksDb ? new PackedMap() : new Entries();
            case REDUCING -> new Reducing();
            case AGGREGATING -> new Aggregating();
            default -> throw Refusal.unsupported("state of the kind " + descriptor.getType());
        };
    }

    private static final class Value extends Cells implements InternalValueState {
        @Override
        public Object value() {
            Object value = read();
            return value == null ? descriptor.getDefaultValue() : value;
        }

        @Override
        public void update(Object value) {
            write(value);
        }
    }

    private abstract static class Appending extends Cells {
        /** The heap backend takes null as the request to clear the state. RocksDB passes it to the function. */
        boolean clears(Object added) {
            return added == null && !backend.likeRocksDb;
        }

        public Object getInternal() {
            return read();
        }

        public void updateInternal(Object value) {
            write(value);
        }
    }

    private static final class Elements extends Appending implements InternalListState {
        @Override
        public Object get() {
            return read();
        }

        @Override
        public void add(Object value) {
            Objects.requireNonNull(value, "You cannot add null to a ListState.");
            List list = (List) read();
            if (list == null) {
                write(list = new ArrayList());
            }
            list.add(value);
        }

        @Override
        public void addAll(List values) {
            new ArrayList(values).forEach(this::add);
        }

        @Override
        public void update(List values) {
            clear();
            addAll(values);
        }

        @Override
        public void mergeNamespaces(Object target, Collection sources) throws Exception {
            merge(target, sources, (a, b) -> {
                ((List) a).addAll((List) b);
                return a;
            });
        }
    }

    private static final class Entries extends Cells implements InternalMapState {
        private Map view() {
            Object map = read();
            return map == null ? Collections.emptyMap() : (Map) map;
        }

        @Override
        boolean isVacant(Object value) {
            return ((Map) value).isEmpty();
        }

        @Override
        public Object get(Object key) {
            return view().get(key);
        }

        @Override
        public boolean contains(Object key) {
            return view().containsKey(key);
        }

        @Override
        public boolean isEmpty() {
            return view().isEmpty();
        }

        @Override
        public void put(Object key, Object value) {
            Map map = (Map) read();
            if (map == null) {
                write(map = new HashMap());
            }
            map.put(key, value);
        }

        @Override
        public void putAll(Map entries) {
            if (entries != null) {
                entries.forEach(this::put);
            }
        }

        @Override
        public void remove(Object key) {
            Map map = view();
            map.remove(key);
            if (map.isEmpty()) {
                clear();
            }
        }

        @Override
        public Iterable entries() {
            return view().entrySet();
        }

        @Override
        public Iterable keys() {
            return view().keySet();
        }

        @Override
        public Iterable values() {
            return view().values();
        }

        @Override
        public Iterator iterator() {
            return entries().iterator();
        }
    }

    private static final class Reducing extends Appending implements InternalReducingState {
        private ReduceFunction function() {
            return ((ReducingStateDescriptor) descriptor).getReduceFunction();
        }

        @Override
        public Object get() {
            return read();
        }

        @Override
        public void add(Object value) throws Exception {
            Object before = read();
            replace(before, clears(value) || before == null ? value : function().reduce(before, value));
        }

        @Override
        public void mergeNamespaces(Object target, Collection sources) throws Exception {
            merge(target, sources, function()::reduce);
        }
    }

    private static final class Aggregating extends Appending implements InternalAggregatingState {
        private AggregateFunction function() {
            return ((AggregatingStateDescriptor) descriptor).getAggregateFunction();
        }

        @Override
        public Object get() {
            Object accumulator = read();
            return accumulator == null ? null : function().getResult(accumulator);
        }

        @Override
        public void add(Object value) {
            Object accumulator = read();
            replace(accumulator,
                clears(value) ? null : function().add(value, accumulator == null ? function().createAccumulator() : accumulator));
        }

        @Override
        public void mergeNamespaces(Object target, Collection sources) throws Exception {
            merge(target, sources, function()::merge);
        }
    }
}
