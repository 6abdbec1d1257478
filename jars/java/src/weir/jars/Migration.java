package weir.jars;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSchemaCompatibility;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** Rewrites the entries of a restored state if its serializers have changed, or if the job has switched between heap and RocksDB. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Migration {
    private static final int VALUE = 2;

    private final Section to;
    private final Header old;
    /** The serializers that read the old entries. */
    private final TypeSerializer[] readers;
    private final boolean sameTypes;
    private final boolean keepsTrees;
    private final DataOutputSerializer scratch = Wire.buffer();

    /** Refuses a header whose entries cannot be read. */
    Migration(byte[] header, Section to, ClassLoader loader) throws IOException {
        this.to = to;
        old = Header.parse(header, loader);
        readers = to.serializers.clone();
        boolean same = true;
        for (int i = 0; i < readers.length; i++) {
            TypeSerializerSnapshot before = old.snapshots().get(i);
            TypeSerializerSchemaCompatibility fit = to.serializers[i].snapshotConfiguration().resolveSchemaCompatibility(before);
            if (i == VALUE && fit.isIncompatible() && Release.migratesTtl(before, to.serializers[i].snapshotConfiguration())) {
                readers[i] = Header.parse(header, loader).snapshots().get(i).restoreSerializer(); // that check has modified before
            } else if (fit.isCompatibleWithReconfiguredSerializer()) {
                readers[i] = fit.getReconfiguredSerializer();
            } else if (fit.isCompatibleAfterMigration() && i == VALUE) {
                readers[i] = before.restoreSerializer();
            } else if (!fit.isCompatibleAsIs()) {
                throw new Refusal("cannot restore state \"" + to.name + "\": the type of its " + (i == VALUE ? "values" : "keys")
                    + " has changed incompatibly");
            }
            same &= fit.isCompatibleAsIs();
        }
        sameTypes = same;
        keepsTrees = to.paged && to.kind == old.kind();
    }

    void apply(int group) throws IOException {
        if (to.kind == Header.Kind.TIMERS && (!sameTypes || old.paged() != to.paged)) {
            rewriteTimers(group);
        } else if (!sameTypes || old.paged() && !keepsTrees) {
            rewriteEntries(group);
        }
    }

    /** All old entries are deleted first, because the new key of one may be the old one of another. */
    private void rewriteTimers(int group) throws IOException {
        List<byte[]> keys = to.scan(group).keys();
        PageTree before = old.paged() && !keys.isEmpty() ? new PageTree(to.pages(group), to.table.get(keys).get(0))
            : new PageTree(to.pages(group));
        for (byte[] key : keys) {
            to.table.put(key, null);
            if (!old.paged()) {
                before.put(Arrays.copyOfRange(key, to.prefixBytes, key.length), Packed.NOTHING);
            }
        }
        PageTree after = new PageTree(to.pages(group));
        before.forEach(timer -> {
            if (to.paged) {
                after.put(convert(0, timer.key()), Packed.NOTHING);
            } else {
                to.put(group, new Packed(convert(0, timer.key()), group));
            }
        });
        before.clear();
        if (to.paged) {
            to.putTimers(group, after);
        }
    }

    /** An entry whose key changes is written last, because its new key may be the old one of another. */
    private void rewriteEntries(int group) throws IOException {
        List<Object[]> moved = new ArrayList<>();
        to.table.forEach(to.scan(group).keys(), (key, value) -> {
            DataInputDeserializer in = new DataInputDeserializer(key, to.prefixBytes, key.length - to.prefixBytes);
            Object[] parts = {readers[0].deserialize(in), readers[1].deserialize(in),
                old.isTree(value) ? convertTree(group, value) : new Packed(convert(VALUE, value), 0)};
            if (Arrays.equals(key, to.key(group, parts))) {
                to.put(group, parts);
            } else {
                to.table.put(key, null);
                moved.add(parts);
            }
        });
        for (Object[] parts : moved) {
            to.put(group, parts);
        }
    }

    /** Converts each entry of a tree as a small list or map. Returns the root of a new tree, or else the whole list or map. */
    private Packed convertTree(int group, byte[] root) throws IOException {
        PageTree before = new PageTree(to.pages(group), root), after = new PageTree(to.pages(group));
        DataOutputSerializer value = Wire.buffer();
        value.writeInt(0);
        boolean list = old.kind() == Header.Kind.LIST;
        before.forEach(item -> {
            byte[] part = convert(VALUE, list ? item.value() : ByteBuffer.allocate(Integer.BYTES + item.key().length + item.value().length)
                .putInt(1).put(item.key()).put(item.value()).array());
            if (!keepsTrees) {
                value.write(part, Integer.BYTES, part.length - Integer.BYTES);
                ByteBuffer whole = ByteBuffer.wrap(value.getSharedBuffer());
                whole.putInt(0, whole.getInt(0) + ByteBuffer.wrap(part).getInt());
            } else if (list) {
                after.put(item.key(), part);
            } else {
                PackedMap.split(to.serializers[VALUE], part).forEach(after::put);
            }
        });
        before.clear();
        if (keepsTrees) {
            value.clear();
            after.writeTo(value);
        }
        return new Packed(value.getCopyOfBuffer(), 0);
    }

    private byte[] convert(int part, byte[] bytes) {
        return sameTypes ? bytes : Packed.serialize(to.serializers[part],
            Expiry.convert(Packed.deserialize(readers[part], bytes, 0), readers[part], to.serializers[part]), scratch);
    }
}
