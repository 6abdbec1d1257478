import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.types.Row;

/** The types of keys and values in generated programs. Equal numbers give equal objects. */
@SuppressWarnings({"unchecked", "rawtypes"})
enum RandomType {
    LONG, STRING, TEXT, TUPLE, POJO, KRYO, ROW, SUBCLASS, ARRAY, LIST;

    public static class Bean {
        public long number;
        public String text;

        Bean with(long n) {
            number = n;
            text = n % 3 == 0 ? null : "t" + n;
            return this;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Bean && toString().equals(other.toString());
        }

        @Override
        public int hashCode() {
            return toString().hashCode();
        }

        @Override
        public String toString() {
            return getClass().getSimpleName() + number + text;
        }
    }

    public static class Derived extends Bean {}

    static RandomType ofKeys(Random random) {
        return values()[random.nextInt(SUBCLASS.ordinal())];
    }

    static RandomType ofValues(Random random) {
        return values()[random.nextInt(values().length)];
    }

    TypeInformation<Object> info() {
        return (TypeInformation) switch (this) {
            case LONG -> Types.LONG;
            case STRING, TEXT -> Types.STRING;
            case TUPLE -> Types.TUPLE(Types.LONG, Types.STRING);
            case POJO, SUBCLASS -> Types.POJO(Bean.class);
            case KRYO -> Types.GENERIC(Bean.class);
            case ROW -> Types.ROW(Types.LONG, Types.STRING);
            case ARRAY -> Types.PRIMITIVE_ARRAY(Types.LONG);
            case LIST -> Types.LIST(Types.LONG);
        };
    }

    Object of(long n) {
        return switch (this) {
            case LONG -> n - 5;
            case STRING -> n == 0 ? "" : "\u00e9," + n;
            case TEXT -> n + "x".repeat((int) (n * 131 % 400));
            case TUPLE -> Tuple2.of(n / 2, "t" + n % 2);
            case POJO, KRYO -> new Bean().with(n);
            case SUBCLASS -> (n % 7 == 0 ? new Derived() : new Bean()).with(n);
            case ROW -> Row.of(n, n % 2 == 0 ? null : "r");
            case ARRAY -> new long[] {n, -n};
            case LIST -> new ArrayList<>(List.of(n));
        };
    }

    /** Leaves null and immutable objects as they are. */
    static void modify(Object value) {
        if (value instanceof Bean bean) {
            bean.number++;
        } else if (value instanceof Tuple2 tuple) {
            tuple.f1 = "modified";
        } else if (value instanceof Row row) {
            row.setField(1, "modified");
        } else if (value instanceof long[] array) {
            array[0]++;
        } else if (value instanceof List list) {
            list.add(1L);
        }
    }

    /** Is not negative, and the same in every JVM. */
    static long digest(Object value) {
        return (value instanceof long[] array ? Arrays.hashCode(array) : value == null ? 1 : value.hashCode()) & Integer.MAX_VALUE;
    }
}
