package weir.jars;

import java.io.IOException;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.api.common.typeutils.base.StringSerializer;
import org.apache.flink.api.java.typeutils.runtime.PojoSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/**
 * Serializes and copies values for one of Flink's serializers. Its subclasses do that faster for common values, and leave the others to
 * the serializer. The bytes are always the serializer's, so either can read what the other has written. It is not thread-safe.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
class Codec {
    final TypeSerializer serializer;

    Codec(TypeSerializer serializer) {
        this.serializer = serializer;
    }

    static Codec of(TypeSerializer serializer) {
        if (serializer instanceof StringSerializer) {
            return new StringCodec();
        } else if (serializer instanceof ListSerializer list) {
            return new ListCodec(list);
        }
        return serializer instanceof PojoSerializer pojo ? PojoCodec.tryOf(pojo) : new Codec(serializer);
    }

    void write(Object value, DataOutputSerializer out) throws IOException {
        serializer.serialize(value, out);
    }

    Object read(DataInputDeserializer in) throws IOException {
        return serializer.deserialize(in);
    }

    Object copy(Object value) {
        return serializer.copy(value);
    }

    /** Lets the serializer read a value that began at an earlier position. */
    final Object reread(DataInputDeserializer in, int start) throws IOException {
        in.skipBytes(start - in.getPosition());
        return serializer.deserialize(in);
    }
}
