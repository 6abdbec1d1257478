package weir.jars;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.io.IOUtils;
import org.apache.commons.io.input.TeeInputStream;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.core.fs.FSDataInputStream;
import org.apache.flink.core.memory.DataInputViewStreamWrapper;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.state.CompositeKeySerializationUtils;
import org.apache.flink.runtime.state.IncrementalRemoteKeyedStateHandle;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.KeyGroupsSavepointStateHandle;
import org.apache.flink.runtime.state.KeyGroupsStateHandle;
import org.apache.flink.runtime.state.KeyedBackendSerializationProxy;
import org.apache.flink.runtime.state.KeyedStateHandle;
import org.apache.flink.runtime.state.SnappyStreamCompressionDecorator;
import org.apache.flink.runtime.state.StreamCompressionDecorator;
import org.apache.flink.runtime.state.UncompressedStreamCompressionDecorator;
import org.apache.flink.runtime.state.changelog.ChangelogStateBackendHandle;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot;

/**
 * Copies keyed state and timers from a savepoint or checkpoint of Flink into a StateTable, with the snapshots of their old serializers.
 * This class reads the two formats that have one file for a subtask, and RocksDbImport the third.
 *
 * <p>In the canonical format, a key group is the number of a state, and then pairs of key and value as RocksDB has them. The top bit of
 * a key says that the number of the next state follows the pair.
 *
 * <p>In the heap backend's format, a key group is its own number and, for each state, the state's number, a count, and so many entries.
 */
final class KeyedImport {
    static final int END_OF_GROUP = 0xFFFF;

    private KeyedImport() {}

    /** Returns null if a handle can be read, and otherwise what it is. */
    static String unreadable(KeyedStateHandle handle) {
        return handle instanceof KeyGroupsStateHandle || handle instanceof IncrementalRemoteKeyedStateHandle ? null
            : handle instanceof ChangelogStateBackendHandle ? "the changelog of state.changelog.enabled"
            : "keyed state in a " + handle.getClass().getName();
    }

    /** Copies the key groups of one subtask. */
    static void copy(OperatorState operator, TaskInfo info, StateTable table, ClassLoader loader) throws IOException {
        KeyGroupRange own = KeyGroupRangeAssignment.computeKeyGroupRangeForOperatorIndex(info.getMaxNumberOfParallelSubtasks(),
            info.getNumberOfParallelSubtasks(), info.getIndexOfThisSubtask());
        for (OperatorSubtaskState subtask : operator.getStates()) {
            for (KeyedStateHandle handle : subtask.getManagedKeyedState()) {
                KeyGroupRange range = handle.getKeyGroupRange().getIntersection(own);
                try {
                    if (range.getNumberOfKeyGroups() > 0) {
                        copy(handle, range, operator.getMaxParallelism(), table, loader);
                    }
                } catch (FileNotFoundException e) {
                    throw new Refusal("a file of Flink's savepoint or checkpoint is missing: " + e.getMessage()
                        + "; all nodes need its files, and those of a checkpoint must stay where Flink has written them");
                }
            }
        }
    }

    private static void copy(KeyedStateHandle handle, KeyGroupRange range, int groups, StateTable table, ClassLoader loader)
        throws IOException {
        int groupBytes = CompositeKeySerializationUtils.computeRequiredBytesInKeyGroupPrefix(groups);
        try (FSDataInputStream file = handle instanceof IncrementalRemoteKeyedStateHandle database
            ? database.getMetaDataStateHandle().openInputStream() : ((KeyGroupsStateHandle) handle).openInputStream()) {
            KeyedBackendSerializationProxy<?> header = new KeyedBackendSerializationProxy<>(loader);
            header.read(new DataInputViewStreamWrapper(file));
            List<ImportedState> states = new ArrayList<>();
            for (StateMetaInfoSnapshot meta : header.getStateMetaInfoSnapshots()) {
                states.add(new ImportedState(meta, header.getKeySerializerSnapshot(), groupBytes, table, range));
            }
            if (handle instanceof KeyGroupsStateHandle single) {
                copyFile(file, single, range, header.isUsingKeyGroupCompression() ? SnappyStreamCompressionDecorator.INSTANCE
                    : UncompressedStreamCompressionDecorator.INSTANCE, states);
            } else {
                RocksDbImport.copy((IncrementalRemoteKeyedStateHandle) handle, range, groupBytes, states);
            }
        }
    }

    private static void copyFile(FSDataInputStream file, KeyGroupsStateHandle handle, KeyGroupRange range,
        StreamCompressionDecorator compression, List<ImportedState> states) throws IOException {
        boolean heap = isOfHeap(file, handle);
        for (int group : range) {
            if (handle.getOffsetForKeyGroup(group) == 0) {
                continue;
            }
            file.seek(handle.getOffsetForKeyGroup(group) + (heap ? Integer.BYTES : 0));
            try (InputStream in = compression.decorateWithCompression(new BufferedInputStream(file))) {
                if (heap) {
                    copyHeapGroup(group, states, in);
                } else {
                    copyCanonicalGroup(group, states, new DataInputStream(in));
                }
            }
        }
    }

    /** Older releases of Flink wrote the full checkpoints of RocksDB in the canonical format, but with the heap backend's handle. */
    static boolean isOfHeap(FSDataInputStream file, KeyGroupsStateHandle handle) throws IOException {
        int last = handle.getKeyGroupRange().getEndKeyGroup();
        if (handle instanceof KeyGroupsSavepointStateHandle || handle.getOffsetForKeyGroup(last) == 0) {
            return false;
        }
        file.seek(handle.getOffsetForKeyGroup(last));
        if (last > 0) {
            return new DataInputStream(file).readInt() == last;
        }
        DataInputStream in = new DataInputStream(new BufferedInputStream(file));
        in.mark(Integer.BYTES);
        boolean zeros = in.readInt() == 0; // the number of the group, or else state 0 and half the length of a key
        in.reset();
        return zeros && !isCanonicalGroup(in);
    }

    /** Reports whether the rest of a stream has the structure of exactly one key group, without compression. */
    private static boolean isCanonicalGroup(DataInputStream in) throws IOException {
        try {
            while (in.readUnsignedShort() != END_OF_GROUP) {
                for (int first = 0; first >= 0;) {
                    int keyBytes = in.readInt();
                    if (keyBytes < 1) {
                        return false;
                    }
                    first = in.readByte();
                    IOUtils.skipFully(in, keyBytes - 1); // it reads, whereas a seek past the end may fail in any way
                    IOUtils.skipFully(in, Integer.toUnsignedLong(in.readInt()));
                }
            }
            return in.read() < 0;
        } catch (EOFException e) {
            return false;
        }
    }

    private static void copyCanonicalGroup(int group, List<ImportedState> states, DataInputStream in) throws IOException {
        for (int number = in.readUnsignedShort(); number != END_OF_GROUP; number = in.readUnsignedShort()) {
            byte[] key;
            do {
                key = Wire.readBytes(in);
                states.get(number).addPair(group, key, Wire.readBytes(in));
            } while (key[0] >= 0);
            states.get(number).endMap();
        }
    }

    private static void copyHeapGroup(int group, List<ImportedState> states, InputStream stream) throws IOException {
        ByteArrayOutputStream consumed = new ByteArrayOutputStream();
        DataInputViewStreamWrapper in = new DataInputViewStreamWrapper(new TeeInputStream(stream, consumed) {
            @Override
            public long skip(long bytes) throws IOException {
                return readNBytes((int) bytes).length;
            }
        });
        for (int i = 0; i < states.size(); i++) {
            ImportedState state = states.get(in.readUnsignedShort());
            for (int n = in.readInt(); n > 0; n--) {
                state.addObjects(group, serializer -> {
                    consumed.reset();
                    serializer.deserialize(in);
                    return consumed.toByteArray();
                });
            }
        }
    }
}
