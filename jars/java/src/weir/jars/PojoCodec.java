package weir.jars;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Arrays;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.DoubleSerializer;
import org.apache.flink.api.common.typeutils.base.IntSerializer;
import org.apache.flink.api.common.typeutils.base.LongSerializer;
import org.apache.flink.api.java.typeutils.runtime.PojoSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/**
 * Handles a POJO of exactly its declared class, without boxing numbers or creating default values for its fields. Flink's format for that
 * is the byte EXACT, and for each field whether it is null, followed by its value if it is not.
 */
final class PojoCodec extends Codec {
    private static final int EXACT = 2;
    /** How a field is accessed. */
    private static final int OBJECT = 0, LONG = 1, INT = 2, DOUBLE = 3;
    private static final Object[] NO_ARGUMENTS = {};

    private record Member(Field field, int kind, Codec codec) {}

    private final Class<?> type;
    private final Constructor<?> constructor;
    private final Member[] members;

    private PojoCodec(PojoSerializer<?> serializer, Constructor<?> constructor, Field[] fields) {
        super(serializer);
        this.constructor = constructor;
        type = constructor.getDeclaringClass();
        var serializers = (TypeSerializer<?>[]) Support.field(PojoSerializer.class, serializer, "fieldSerializers");
        members = new Member[fields.length];
        Arrays.setAll(members, i -> new Member(fields[i], kind(fields[i].getType(), serializers[i]), of(serializers[i])));
    }

    /** Returns a plain Codec for a Java record, for a class without a public default constructor, and for one that has lost a field. */
    static Codec tryOf(PojoSerializer<?> serializer) {
        var type = (Class<?>) Support.field(PojoSerializer.class, serializer, "clazz");
        var fields = (Field[]) Support.field(PojoSerializer.class, serializer, "fields");
        if (!type.isRecord() && !Arrays.asList(fields).contains(null)) {
            for (Constructor<?> constructor : type.getConstructors()) {
                if (constructor.getParameterCount() == 0 && constructor.trySetAccessible()) {
                    return new PojoCodec(serializer, constructor, fields);
                }
            }
        }
        return new Codec(serializer);
    }

    private static int kind(Class<?> declared, TypeSerializer<?> serializer) {
        if (declared == long.class && serializer instanceof LongSerializer) {
            return LONG;
        } else if (declared == int.class && serializer instanceof IntSerializer) {
            return INT;
        }
        return declared == double.class && serializer instanceof DoubleSerializer ? DOUBLE : OBJECT;
    }

    @Override
    void write(Object value, DataOutputSerializer out) throws IOException {
        if (value == null || value.getClass() != type) {
            super.write(value, out);
            return;
        }
        out.writeByte(EXACT);
        try {
            for (Member member : members) {
                Object held = member.kind == OBJECT ? member.field.get(value) : null;
                boolean isNull = member.kind == OBJECT && held == null;
                out.writeBoolean(isNull);
                if (isNull) {
                    continue;
                }
                switch (member.kind) {
                    case LONG -> out.writeLong(member.field.getLong(value));
                    case INT -> out.writeInt(member.field.getInt(value));
                    case DOUBLE -> out.writeDouble(member.field.getDouble(value));
                    default -> member.codec.write(held, out);
                }
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot serialize " + type.getName(), e);
        }
    }

    @Override
    Object read(DataInputDeserializer in) throws IOException {
        int start = in.getPosition();
        if (in.readByte() != EXACT) {
            return reread(in, start);
        }
        try {
            Object value = constructor.newInstance(NO_ARGUMENTS);
            for (Member member : members) {
                if (in.readBoolean()) {
                    member.field.set(value, null);
                    continue;
                }
                switch (member.kind) {
                    case LONG -> member.field.setLong(value, in.readLong());
                    case INT -> member.field.setInt(value, in.readInt());
                    case DOUBLE -> member.field.setDouble(value, in.readDouble());
                    default -> member.field.set(value, member.codec.read(in));
                }
            }
            return value;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot deserialize " + type.getName(), e);
        }
    }

    @Override
    Object copy(Object value) {
        if (value == null || value.getClass() != type) {
            return super.copy(value);
        }
        try {
            Object copy = constructor.newInstance(NO_ARGUMENTS);
            for (Member member : members) {
                Field field = member.field;
                switch (member.kind) {
                    case LONG -> field.setLong(copy, field.getLong(value));
                    case INT -> field.setInt(copy, field.getInt(value));
                    case DOUBLE -> field.setDouble(copy, field.getDouble(value));
                    default -> {
                        Object held = field.get(value);
                        field.set(copy, held == null ? null : member.codec.copy(held));
                    }
                }
            }
            return copy;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot copy " + type.getName(), e);
        }
    }
}
