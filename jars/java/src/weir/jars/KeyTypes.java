package weir.jars;

import java.util.Arrays;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.EnumSerializer;
import org.apache.flink.api.common.typeutils.base.TypeSerializerSingleton;
import org.apache.flink.api.java.typeutils.runtime.TupleSerializer;

/** Flink's heap backend compares keys with equals(), and RocksDB by their bytes. This class knows the types for which that is the same. */
final class KeyTypes {
    private KeyTypes() {}

    /** Reports whether keys are equal exactly if their bytes are. That is unknown for the classes of a program. */
    static boolean equalsMatchesBytes(TypeSerializer<?> serializer) {
        if (serializer instanceof TupleSerializer<?> tuple) {
            return isFlinks(tuple.getTupleClass()) && Arrays.stream(tuple.getFieldSerializers()).allMatch(KeyTypes::equalsMatchesBytes);
        }
        return serializer instanceof EnumSerializer
            || serializer instanceof TypeSerializerSingleton && serializer.isImmutableType() && isFlinks(serializer.getClass());
    }

    /** Reports whether an object is as good a key as its bytes, also because it cannot change. */
    static boolean isPlain(TypeSerializer<?> serializer) {
        return serializer.isImmutableType() && equalsMatchesBytes(serializer);
    }

    private static boolean isFlinks(Class<?> type) {
        return type.getClassLoader() == TypeSerializer.class.getClassLoader();
    }
}
