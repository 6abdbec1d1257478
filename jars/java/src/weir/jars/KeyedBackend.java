package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RunnableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.flink.api.common.state.State;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.CheckpointOptions;
import org.apache.flink.runtime.state.CheckpointStreamFactory;
import org.apache.flink.runtime.state.CheckpointableKeyedStateBackend;
import org.apache.flink.runtime.state.DoneFuture;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.KeyGroupedInternalPriorityQueue;
import org.apache.flink.runtime.state.KeyedStateFunction;
import org.apache.flink.runtime.state.OperatorStateBackend;
import org.apache.flink.runtime.state.SavepointResources;
import org.apache.flink.runtime.state.SnapshotResult;
import org.apache.flink.runtime.state.StateBackend;
import org.apache.flink.runtime.state.StateSnapshotTransformer;
import org.apache.flink.runtime.state.hashmap.HashMapStateBackend;
import org.apache.flink.runtime.state.internal.InternalKvState;
import org.apache.flink.runtime.state.ttl.TtlStateFactory;
import org.apache.flink.util.function.FunctionUtils;

/** The keyed states and timers of one operator. Their changes go to a StateTable at each snapshot, and when the heap runs short. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class KeyedBackend implements Release.Backend {
    /** table is null for an operator without keys. */
    record Factory(StateTable table, Consumer<KeyedBackend> created) implements StateBackend {
        @Override
        public CheckpointableKeyedStateBackend createKeyedStateBackend(KeyedStateBackendParameters parameters) {
            KeyedBackend backend = new KeyedBackend(parameters, table);
            created.accept(backend);
            return backend;
        }

        @Override
        public OperatorStateBackend createOperatorStateBackend(OperatorStateBackendParameters parameters) throws Exception {
            return new HashMapStateBackend().createOperatorStateBackend(parameters);
        }
    }

    /** A queue of timers. */
    interface Queue extends KeyGroupedInternalPriorityQueue {
        void writeChanges() throws IOException;

        default void dropCache() {}

        /** Prepares for new timers of keys. */
        default void expect(List<Object> keys) {}
    }

    final StateTable table;
    /** Whether states behave like those of RocksDB, and not like those of the heap backend. */
    final boolean likeRocksDb;
    /** Is for serializing one object at a time. */
    final DataOutputSerializer scratch = Wire.buffer();
    /** Whether the states note for their Forecast what the current record uses. */
    boolean sampling;
    private final boolean packsKeys;
    private final StateBackend.KeyedStateBackendParameters parameters;
    /** The states as operators see them, which may have a TTL. */
    private final Map<String, InternalKvState> declared = new HashMap<>();
    private final Map<String, Cells> states = new HashMap<>();
    private final Map<String, Queue> timers = new HashMap<>();
    private final List<KeySelectionListener> listeners = new ArrayList<>();
    private Object key;
    private Object cacheKey;
    private int shortages = Heap.shortages();

    private KeyedBackend(StateBackend.KeyedStateBackendParameters parameters, StateTable table) {
        this.parameters = parameters;
        this.table = table;
        likeRocksDb = parameters.getEnv().getJobConfiguration().containsKey(JobSettings.COMPARES_BYTES);
        packsKeys = likeRocksDb && !KeyTypes.isPlain(parameters.getKeySerializer());
    }

    ClassLoader loader() {
        return parameters.getEnv().getUserCodeClassLoader().asClassLoader();
    }

    boolean hasRoom() {
        return shortages == Heap.shortages();
    }

    /** Is called only where no function holds a value of a state: between keys, and at a snapshot. */
    private void makeRoom() {
        if (!hasRoom()) {
            states.values().forEach(FunctionUtils.uncheckedConsumer(Cells::dropCache));
            timers.values().forEach(Queue::dropCache);
            shortages = Heap.shortages();
        }
    }

    /** Reports whether {@link #expect} is worth its cost. */
    boolean isLarge() {
        for (Cells state : states.values()) {
            if (state.isLarge()) {
                return true;
            }
        }
        return false;
    }

    /** Takes the cacheKey of each of the next records. It is called between records. */
    void expect(List<Object> keys) throws IOException {
        makeRoom();
        for (Cells state : states.values()) {
            state.expect(keys);
        }
        for (Queue queue : timers.values()) {
            queue.expect(keys);
        }
    }

    /** Returns a key as the caches of the states have it. */
    Object cacheKey(Object of) {
        return !packsKeys || of == null ? of
            : new Packed(Packed.serialize(getKeySerializer(), of, scratch), KeyGroupRangeAssignment.assignToKeyGroup(of, groups()));
    }

    Object currentCacheKey() {
        if (cacheKey == null) {
            throw new NullPointerException("No key set. This method should not be called outside of a keyed context.");
        }
        return cacheKey;
    }

    int groups() {
        return parameters.getNumberOfKeyGroups();
    }

    private int anyGroupOf(Object of) {
        return of instanceof Packed packed ? packed.group() : KeyGroupRangeAssignment.assignToKeyGroup(of, groups());
    }

    boolean owns(Object of) {
        return getKeyGroupRange().contains(anyGroupOf(of));
    }

    /** Takes a key, or its form in a cache. */
    int groupOf(Object of) {
        int group = anyGroupOf(of);
        if (!getKeyGroupRange().contains(group)) {
            throw new Refusal("key group " + group + " is not in " + getKeyGroupRange() + ": the key selector and the hashCode() of "
                + Cells.unpackKey(getKeySerializer(), of).getClass().getName() + " must give the same result in every JVM");
        }
        return group;
    }

    @Override
    public RunnableFuture snapshot(long id, long time, CheckpointStreamFactory streams, CheckpointOptions options) throws IOException {
        makeRoom();
        for (Cells state : states.values()) {
            state.writeChanges();
        }
        for (Queue queue : timers.values()) {
            queue.writeChanges();
        }
        table.flush();
        return DoneFuture.of(SnapshotResult.empty());
    }

    @Override
    public State getOrCreateKeyedState(TypeSerializer namespaces, StateDescriptor descriptor) throws Exception {
        InternalKvState state = declared.get(descriptor.getName());
        if (state == null) {
            descriptor.initializeSerializerUnlessSet(parameters.getEnv().getExecutionConfig());
            Expiry.replaceCleanups(descriptor);
            state = (InternalKvState) TtlStateFactory.createStateAndWrapWithTtlIfEnabled(namespaces, descriptor, this,
                parameters.getTtlTimeProvider());
            declared.put(descriptor.getName(), state);
        }
        return state;
    }

    @Override
    public State getPartitionedState(Object namespace, TypeSerializer namespaces, StateDescriptor descriptor) throws Exception {
        InternalKvState state = (InternalKvState) getOrCreateKeyedState(namespaces, descriptor);
        state.setCurrentNamespace(namespace);
        return state;
    }

    @Override
    public State createOrUpdateInternalState(TypeSerializer namespaces, StateDescriptor descriptor,
        StateSnapshotTransformer.StateSnapshotTransformFactory transformers) throws IOException {
        Cells state = States.create(descriptor, likeRocksDb);
        state.open(this, namespaces, descriptor);
        states.put(descriptor.getName(), state);
        return state;
    }

    @Override
    public KeyGroupedInternalPriorityQueue create(String name, TypeSerializer serializer) {
        try {
            if (!timers.containsKey(name)) {
                timers.put(name, likeRocksDb ? new PackedTimers(this, name, serializer) : new Timers(this, name, serializer));
            }
            return timers.get(name);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void applyToAllKeys(Object namespace, TypeSerializer namespaces, StateDescriptor descriptor, KeyedStateFunction function)
        throws Exception {
        State state = getPartitionedState(namespace, namespaces, descriptor);
        for (Iterator<Object> keys = getKeys(descriptor.getName(), namespace).iterator(); keys.hasNext();) {
            Object each = keys.next();
            setCurrentKey(each);
            function.process(each, state);
        }
    }

    @Override
    public Stream<Object> getKeys(String state, Object namespace) {
        return getKeysAndNamespaces(state).filter(slot -> slot.f1.equals(namespace)).map(slot -> slot.f0);
    }

    @Override
    public Stream<Object> getKeys(List names, Object namespace) {
        return ((List<String>) names).stream().flatMap(name -> getKeys(name, namespace)).distinct();
    }

    @Override
    public Stream<Tuple2<Object, Object>> getKeysAndNamespaces(String state) {
        try {
            if (states.containsKey(state)) {
                return states.get(state).slots();
            } else if (table.ofGroups(getKeyGroupRange(), state, StateTable.HEADER).stream().anyMatch(Objects::nonNull)) {
                throw Refusal.unsupported("the keys of state \"" + state + "\" before it is declared");
            }
            return Stream.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void setCurrentKey(Object next) {
        makeRoom();
        for (int i = 0; i < listeners.size(); i++) {
            listeners.get(i).keySelected(next);
        }
        key = next;
        cacheKey = cacheKey(next);
    }

    @Override
    public Object getCurrentKey() {
        return key;
    }

    @Override
    public TypeSerializer getKeySerializer() {
        return parameters.getKeySerializer();
    }

    @Override
    public KeyGroupRange getKeyGroupRange() {
        return parameters.getKeyGroupRange();
    }

    @Override
    public void registerKeySelectionListener(KeySelectionListener listener) {
        listeners.add(listener);
    }

    @Override
    public boolean deregisterKeySelectionListener(KeySelectionListener listener) {
        return listeners.remove(listener);
    }

    @Override
    public SavepointResources savepoint() {
        throw Refusal.unsupported("the method savepoint() of a state backend");
    }

    @Override
    public void dispose() {}

    @Override
    public void close() {}
}
