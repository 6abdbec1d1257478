package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** A key or a value as RocksDB has it: serialized, and equal to those with the same bytes. group is the key group of a key. */
@SuppressWarnings({"unchecked", "rawtypes"})
record Packed(byte[] bytes, int group) implements Section.Serialized {
    static final byte[] NOTHING = {};

    static byte[] serialize(TypeSerializer serializer, Object value, DataOutputSerializer scratch) {
        return serialize(new Codec(serializer), value, scratch);
    }

    /** Overwrites scratch. */
    static byte[] serialize(Codec codec, Object value, DataOutputSerializer scratch) {
        scratch.clear();
        try {
            codec.write(value, scratch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return scratch.getCopyOfBuffer();
    }

    static void append(TypeSerializer serializer, Object value, DataOutputSerializer to) {
        try {
            serializer.serialize(value, to);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Object deserialize(TypeSerializer serializer, byte[] bytes, int from) {
        return deserialize(new Codec(serializer), bytes, from);
    }

    static Object deserialize(Codec codec, byte[] bytes, int from) {
        try {
            return codec.read(new DataInputDeserializer(bytes, from, bytes.length - from));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void writeTo(DataOutputSerializer out) throws IOException {
        out.write(bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Packed packed && group == packed.group && Arrays.equals(bytes, packed.bytes);
    }

    @Override
    public int hashCode() {
        int hash = 0;
        for (byte b : bytes) { // with the usual factor of 31, consecutive integers would collide
            hash = hash * 0x01000193 + b;
        }
        return hash;
    }
}
