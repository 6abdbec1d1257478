package weir.jars;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.core.fs.FSDataInputStream;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataInputViewStreamWrapper;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.state.CompositeKeySerializationUtils;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.KeyGroupsStateHandle;
import org.apache.flink.runtime.state.KeyedBackendSerializationProxy;
import org.apache.flink.runtime.state.KeyedStateHandle;
import org.apache.flink.runtime.state.SnappyStreamCompressionDecorator;
import org.apache.flink.runtime.state.StreamCompressionDecorator;
import org.apache.flink.runtime.state.UncompressedStreamCompressionDecorator;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot;

/**
 * Copies keyed state and timers from a file of Flink's canonical format into a StateTable, with the snapshots of their old serializers.
 *
 * <p>A key group in the file is the number of a state, and then pairs of key and value. The top bit of a key says that the number of the
 * next state follows the pair. A key is the key group, the key, the namespace and, in a map, the entry's key.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class KeyedImport {
    private static final int END_OF_GROUP = 0xFFFF;

    private final StateTable table;
    private final int groupBytes;
    private final TypeSerializerSnapshot keySnapshot;
    private final TypeSerializer keys;
    private final DataOutputSerializer key = Wire.buffer();
    private final DataOutputSerializer value = Wire.buffer();
    /** The key of the map that value has so many entries of. The entries of one map are adjacent in the file. */
    private byte[] mapKey;
    private int mapSize;

    private KeyedImport(StateTable table, int groups, TypeSerializerSnapshot keySnapshot) {
        this.table = table;
        this.keySnapshot = keySnapshot;
        groupBytes = CompositeKeySerializationUtils.computeRequiredBytesInKeyGroupPrefix(groups);
        keys = keySnapshot.restoreSerializer();
    }

    /** Copies the key groups of one subtask. */
    static void copy(OperatorState operator, TaskInfo info, StateTable table, ClassLoader loader) throws IOException {
        KeyGroupRange range = KeyGroupRangeAssignment.computeKeyGroupRangeForOperatorIndex(info.getMaxNumberOfParallelSubtasks(),
            info.getNumberOfParallelSubtasks(), info.getIndexOfThisSubtask());
        for (OperatorSubtaskState subtask : operator.getStates()) {
            for (KeyedStateHandle whole : subtask.getManagedKeyedState()) {
                if (whole.getIntersection(range) instanceof KeyGroupsStateHandle part) {
                    copy(part, operator.getMaxParallelism(), table, loader);
                }
            }
        }
    }

    private static void copy(KeyGroupsStateHandle handle, int groups, StateTable table, ClassLoader loader) throws IOException {
        try (FSDataInputStream file = handle.openInputStream()) {
            KeyedBackendSerializationProxy<?> header = new KeyedBackendSerializationProxy<>(loader);
            header.read(new DataInputViewStreamWrapper(file));
            KeyedImport to = new KeyedImport(table, groups, header.getKeySerializerSnapshot());
            List<StoredState> states = header.getStateMetaInfoSnapshots().stream().map(meta -> to.new StoredState(meta)).toList();
            StreamCompressionDecorator compression = header.isUsingKeyGroupCompression() ? SnappyStreamCompressionDecorator.INSTANCE
                : UncompressedStreamCompressionDecorator.INSTANCE;
            for (Tuple2<Integer, Long> at : handle.getGroupRangeOffsets()) {
                if (at.f1 != 0) {
                    file.seek(at.f1);
                    try (InputStream in = compression.decorateWithCompression(new BufferedInputStream(file))) {
                        to.copyGroup(at.f0, states, new DataInputStream(in));
                    }
                }
            }
        }
    }

    private void copyGroup(int group, List<StoredState> states, DataInputStream in) throws IOException {
        for (int number = in.readUnsignedShort(); number != END_OF_GROUP; number = in.readUnsignedShort()) {
            StoredState state = states.get(number);
            table.putHeader(group, state.name, state.snapshots);
            byte[] storedKey;
            do {
                storedKey = Wire.readBytes(in);
                state.copy(group, storedKey, Wire.readBytes(in));
            } while (storedKey[0] >= 0);
            endMap();
        }
    }

    private void endMap() throws IOException {
        if (mapKey != null) {
            ByteBuffer.wrap(value.getSharedBuffer()).putInt(0, mapSize);
            table.put(mapKey, value);
            mapKey = null;
        }
    }

    private final class StoredState {
        final String name;
        final List<TypeSerializerSnapshot<?>> snapshots;
        private final String kind;
        /** Is null for timers. */
        private final TypeSerializer namespaces;
        /** Is null unless it is a list. */
        private final TypeSerializer elements;

        StoredState(StateMetaInfoSnapshot meta) {
            name = meta.getName();
            kind = meta.getOption(StateMetaInfoSnapshot.CommonOptionsKeys.KEYED_STATE_TYPE);
            var namespace = meta.getTypeSerializerSnapshot(StateMetaInfoSnapshot.CommonSerializerKeys.NAMESPACE_SERIALIZER);
            var values = meta.getTypeSerializerSnapshot(StateMetaInfoSnapshot.CommonSerializerKeys.VALUE_SERIALIZER);
            snapshots = namespace == null ? List.of(values) : List.of(keySnapshot, namespace, values);
            namespaces = namespace == null ? null : namespace.restoreSerializer();
            elements = "LIST".equals(kind) ? ((ListSerializer) values.restoreSerializer()).getElementSerializer() : null;
        }

        void copy(int group, byte[] storedKey, byte[] storedValue) throws IOException {
            StateTable.prefix(key, group, name, StateTable.ENTRY);
            DataInputDeserializer in = new DataInputDeserializer(storedKey, groupBytes, storedKey.length - groupBytes);
            if (namespaces == null) {
                key.write(storedKey, groupBytes, in.available());
            } else {
                boolean withLengths = CompositeKeySerializationUtils.isAmbiguousKeyPossible(keys, namespaces);
                keys.serialize(CompositeKeySerializationUtils.readKey(keys, in, withLengths), key);
                namespaces.serialize(CompositeKeySerializationUtils.readNamespace(namespaces, in, withLengths), key);
            }
            if ("MAP".equals(kind)) {
                addToMap(key.getCopyOfBuffer(), Arrays.copyOfRange(storedKey, in.getPosition(), storedKey.length), storedValue);
                return;
            }
            value.clear();
            if (elements == null) {
                value.write(storedValue);
            } else {
                copyList(storedValue);
            }
            table.put(key.getCopyOfBuffer(), value);
        }

        private void addToMap(byte[] of, byte[] entryKey, byte[] entryValue) throws IOException {
            if (!Arrays.equals(of, mapKey)) {
                endMap();
                mapKey = of;
                mapSize = 0;
                value.clear();
                value.writeInt(0);
            }
            mapSize++;
            value.write(entryKey);
            value.write(entryValue, 0, entryValue[0] == 0 ? entryValue.length : 1); // Flink writes more after the flag of a null
        }

        /** Removes the byte between two elements. They are not serialized again, which the serializer of an old type may be unable to. */
        private void copyList(byte[] stored) throws IOException {
            value.writeInt(0);
            int size = 0;
            for (DataInputDeserializer in = new DataInputDeserializer(stored); in.available() > 0; in.skipBytes(1)) {
                int from = in.getPosition();
                elements.deserialize(in);
                value.write(stored, from, in.getPosition() - from);
                size++;
            }
            ByteBuffer.wrap(value.getSharedBuffer()).putInt(0, size);
        }
    }
}
