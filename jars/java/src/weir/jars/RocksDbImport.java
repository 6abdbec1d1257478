package weir.jars;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.runtime.state.CompositeKeySerializationUtils;
import org.apache.flink.runtime.state.IncrementalRemoteKeyedStateHandle;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.util.FileUtils;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Reads a full or incremental snapshot of Flink's RocksDB backend, from a temporary copy. Each state is a column family. */
final class RocksDbImport {
    /** The operator with which Flink appends to lists. */
    private static final String MERGE_OPERATOR = "stringappendtest";
    /** Each open file has its index in memory, and a scan needs only a few at a time. */
    private static final int OPEN_FILES = 128;

    private RocksDbImport() {}

    static void copy(IncrementalRemoteKeyedStateHandle handle, KeyGroupRange range, int groupBytes, List<ImportedState> states)
        throws IOException {
        Path dir = Files.createTempDirectory(Main.dir.toPath(), "rocksdb");
        try {
            NativeLibraryLoader.getInstance().loadLibrary(Main.dir.getPath()); // by default it would leave its file behind
            RocksDB.loadLibrary();
            for (var file : Stream.concat(handle.getSharedState().stream(), handle.getPrivateState().stream()).toList()) {
                try (InputStream in = file.getHandle().openInputStream()) {
                    Files.copy(in, dir.resolve(Path.of(file.getLocalPath()).getFileName()));
                }
            }
            read(dir, range, groupBytes, states);
        } catch (RocksDBException | UnsatisfiedLinkError e) {
            throw new Refusal("the RocksDB of Flink " + Release.NAME + " cannot read the files of " + handle.getKeyGroupRange() + ": "
                + e.getMessage() + "; resume from another checkpoint, or from a canonical savepoint");
        } finally {
            FileUtils.deleteDirectoryQuietly(dir.toFile());
        }
    }

    private static void read(Path dir, KeyGroupRange range, int groupBytes, List<ImportedState> states)
        throws IOException, RocksDBException {
        try (DBOptions options = new DBOptions().setMaxOpenFiles(OPEN_FILES); ReadOptions once = new ReadOptions().setFillCache(false);
            ColumnFamilyOptions family = new ColumnFamilyOptions().setMergeOperatorName(MERGE_OPERATOR)) {
            List<ColumnFamilyDescriptor> names = new ArrayList<>();
            states.forEach(state -> names.add(new ColumnFamilyDescriptor(state.name.getBytes(StandardCharsets.UTF_8), family)));
            names.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, family));
            List<ColumnFamilyHandle> families = new ArrayList<>();
            RocksDB database = RocksDB.openReadOnly(options, dir.toString(), names, families);
            try {
                for (int i = 0; i < states.size(); i++) {
                    try (RocksIterator entries = database.newIterator(families.get(i), once)) {
                        scan(entries, range, groupBytes, states.get(i));
                    }
                }
            } finally {
                families.forEach(ColumnFamilyHandle::close);
                database.close();
            }
        }
    }

    private static void scan(RocksIterator entries, KeyGroupRange range, int groupBytes, ImportedState to)
        throws IOException, RocksDBException {
        byte[] first = new byte[groupBytes];
        CompositeKeySerializationUtils.serializeKeyGroup(range.getStartKeyGroup(), first);
        for (entries.seek(first); entries.isValid(); entries.next()) {
            byte[] key = entries.key();
            int group = CompositeKeySerializationUtils.readKeyGroup(groupBytes, new DataInputDeserializer(key));
            if (!range.contains(group)) {
                break;
            }
            to.addPair(group, key, entries.value());
        }
        entries.status(); // an error also ends the loop
        to.endMap();
    }
}
