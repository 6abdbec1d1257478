package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.util.InstantiationUtil;

/**
 * Says how the entries of one state in one key group are stored. The snapshots are those of the key, the namespace and the value, or
 * the one of a timer. If paged is set, any list or map may be a PageTree, and all timers are the keys of one.
 */
record Header(Kind kind, boolean paged, List<TypeSerializerSnapshot<?>> snapshots) {
    /** Their ordinals are stored. Except for TIMERS, their names are Flink's. Release 0.4 has stored none, which is read as UNKNOWN. */
    enum Kind { UNKNOWN, VALUE, LIST, MAP, REDUCING, AGGREGATING, TIMERS }

    /** It stands where release 0.4 expects the name of a class, so that this fails, and does not take a tree for an empty list or map. */
    private static final String PAGED = "paged state of Weir 0.5";

    static Header parse(byte[] stored, ClassLoader loader) throws IOException {
        DataInputDeserializer in = new DataInputDeserializer(stored);
        boolean paged = in.readUTF().equals(PAGED);
        if (!paged) {
            in.setBuffer(stored);
        }
        List<TypeSerializerSnapshot<?>> snapshots = new ArrayList<>();
        while (in.available() > 1) {
            snapshots.add(TypeSerializerSnapshot.readVersionedSnapshot(in, loader));
        }
        Kind kind = in.available() > 0 ? Kind.values()[in.readByte()] : snapshots.size() == 1 ? Kind.TIMERS : Kind.UNKNOWN;
        return new Header(kind, paged, snapshots);
    }

    DataOutputSerializer serialize() throws IOException {
        DataOutputSerializer out = Wire.buffer();
        if (paged) {
            out.writeUTF(PAGED);
        }
        for (TypeSerializerSnapshot<?> snapshot : snapshots) {
            TypeSerializerSnapshot.writeVersionedSnapshot(out, snapshot);
        }
        out.writeByte(kind.ordinal());
        return out;
    }

    /** Returns the serializers that have written the entries. */
    TypeSerializer<?>[] serializers() {
        return snapshots.stream().map(TypeSerializerSnapshot::restoreSerializer).toArray(TypeSerializer<?>[]::new);
    }

    /** Reports whether the serializers of each header read the entries of the other, without being reconfigured. */
    boolean sharesEncoding(Header other, ClassLoader loader) throws IOException {
        for (int i = 0; i < snapshots.size(); i++) {
            TypeSerializerSnapshot<?> a = snapshots.get(i), b = other.snapshots.get(i);
            if (!(readsAsIs(a, b) && readsAsIs(b, a)) && !Arrays.equals(withoutSubclasses(a, loader), withoutSubclasses(b, loader))) {
                return false;
            }
        }
        return true;
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static boolean readsAsIs(TypeSerializerSnapshot reader, TypeSerializerSnapshot writer) {
        return reader.restoreSerializer().snapshotConfiguration().resolveSchemaCompatibility(writer).isCompatibleAsIs();
    }

    /** The snapshot of a POJO lists the subclasses that its serializer has seen, which differ between subtasks. A clone has seen none. */
    private static byte[] withoutSubclasses(TypeSerializerSnapshot<?> snapshot, ClassLoader loader) throws IOException {
        try {
            TypeSerializer<?> clone = InstantiationUtil.clone(snapshot.restoreSerializer(), loader);
            DataOutputSerializer out = Wire.buffer();
            TypeSerializerSnapshot.writeVersionedSnapshot(out, clone.snapshotConfiguration());
            return out.getCopyOfBuffer();
        } catch (ClassNotFoundException e) {
            throw new IOException(e);
        }
    }

    boolean isTree(byte[] value) {
        return paged && PageTree.isRoot(value);
    }
}
