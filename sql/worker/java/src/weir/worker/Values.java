package weir.worker;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.table.data.StringData;
import org.apache.flink.types.Row;
import weir.worker.Type.Kind;

/**
 * Converts between Java's objects and the values of the protocol: integers, floats, and bytes.
 * docs/internals/worker-protocol.md defines these.
 */
final class Values {
    static final int INTEGERS = 0;
    static final int FLOATS = 1;
    static final int BYTES = 2;

    private static final int DECIMAL_BYTES = 16;
    private static final int SHORT_DECIMAL_DIGITS = 18;
    private static final long BILLION = 1_000_000_000;

    private Values() {}

    static int form(Type t) {
        switch (t.kind) {
            case FLOAT: case DOUBLE:
                return FLOATS;
            case DECIMAL:
                return t.precision <= SHORT_DECIMAL_DIGITS ? INTEGERS : BYTES;
            case CHAR: case VARCHAR: case BINARY: case VARBINARY: case ARRAY: case MAP: case MULTISET: case ROW:
                return BYTES;
            default:
                return INTEGERS;
        }
    }

    /** Reports whether values of a type can be objects of a class. */
    static boolean supports(Type t, Class<?> declared) {
        Class<?> c = Extraction.boxed(declared);
        switch (t.kind) {
            case CHAR: case VARCHAR:
                return c == String.class || StringData.class.isAssignableFrom(c) || c == byte[].class;
            case DATE:
                return c == LocalDate.class || c == java.sql.Date.class || c == Integer.class;
            case TIME:
                return c == LocalTime.class || c == Time.class || c == Integer.class || c == Long.class;
            case TIMESTAMP:
                return c == LocalDateTime.class || c == Timestamp.class;
            case TIMESTAMP_LTZ:
                return c == Instant.class || c == Timestamp.class || c == Long.class || c == Integer.class;
            case INTERVAL_MONTHS:
                return c == Period.class || c == Integer.class;
            case INTERVAL_SECONDS:
                return c == Duration.class || c == Long.class;
            case ARRAY:
                return c.isArray() || c.isAssignableFrom(ArrayList.class);
            case MAP: case MULTISET:
                return c.isAssignableFrom(HashMap.class);
            case ROW:
                return c == Row.class || !c.isInterface() && !Struct.isBuiltIn(c) && Struct.of(c).fields.length == t.parts.size();
            default:
                return t.kind == Kind.NULL || c == t.kind.java;
        }
    }

    /** Returns the fields of a ROW's class in the order of the type: by name if it has these names, and else by position. */
    static Field[] fields(Type t) {
        Field[] declared = Struct.of(t.java).fields;
        Field[] ordered = new Field[declared.length];
        for (Field field : declared) {
            int at = t.names.indexOf(field.getName());
            if (at < 0) {
                return declared;
            }
            ordered[at] = field;
        }
        return ordered;
    }

    static Object ofInteger(Type t, long v) {
        switch (t.kind) {
            case BIGINT:
                return v;
            case INT:
                return (int) v;
            case SMALLINT:
                return (short) v;
            case TINYINT:
                return (byte) v;
            case BOOLEAN:
                return v != 0;
            case DECIMAL:
                return BigDecimal.valueOf(v, t.scale);
            case NULL:
                return null;
            default:
                return ofTime(t, v);
        }
    }

    private static Object ofTime(Type t, long v) {
        Class<?> c = t.java == int.class ? Integer.class : t.java == long.class ? Long.class : t.java;
        switch (t.kind) {
            case DATE:
                return c == Integer.class ? (Object) (int) v : c == LocalDate.class ? LocalDate.ofEpochDay(v)
                        : java.sql.Date.valueOf(LocalDate.ofEpochDay(v));
            case TIME:
                if (c == Integer.class || c == Long.class) {
                    return c == Long.class ? (Object) v : (Object) (int) (v / 1_000_000);
                }
                return c == Time.class ? Time.valueOf(LocalTime.ofNanoOfDay(v)) : LocalTime.ofNanoOfDay(v);
            case INTERVAL_MONTHS:
                return c == Period.class ? Period.ofMonths((int) v) : (Object) (int) v;
            case INTERVAL_SECONDS:
                return c == Duration.class ? Duration.ofMillis(v) : (Object) v;
            default:
                long perSecond = ticksPerSecond(t);
                Instant at = Instant.ofEpochSecond(Math.floorDiv(v, perSecond), Math.floorMod(v, perSecond) * (BILLION / perSecond));
                if (t.kind == Kind.TIMESTAMP) {
                    LocalDateTime local = LocalDateTime.ofEpochSecond(at.getEpochSecond(), at.getNano(), ZoneOffset.UTC);
                    return c == Timestamp.class ? Timestamp.valueOf(local) : local;
                }
                if (c == Integer.class || c == Long.class) {
                    return c == Long.class ? (Object) at.toEpochMilli() : (Object) (int) at.getEpochSecond();
                }
                return c == Timestamp.class ? Timestamp.from(at) : at;
        }
    }

    private static long ticksPerSecond(Type t) {
        return t.precision > 6 ? BILLION : 1_000_000;
    }

    static Object ofFloat(Type t, double v) {
        return t.kind == Kind.FLOAT ? (Object) (float) v : (Object) v;
    }

    /** Reads a value that takes the next length bytes. */
    static Object ofBytes(Type t, ByteBuffer in, int length) throws ReflectiveOperationException {
        if (!t.parts.isEmpty()) {
            return unpack(t, in);
        }
        int start = in.position();
        in.position(start + length);
        if (t.java == String.class || t.java == StringData.class) {
            String text = new String(in.array(), start, length, StandardCharsets.UTF_8);
            return t.java == String.class ? text : StringData.fromString(text);
        }
        byte[] bytes = Arrays.copyOfRange(in.array(), start, start + length);
        if (t.kind != Kind.DECIMAL) {
            return bytes;
        }
        bytes[0] ^= 0x80;
        return new BigDecimal(new BigInteger(bytes), t.scale);
    }

    static long readVarint(ByteBuffer in) {
        long v = 0;
        for (int shift = 0; ; shift += 7) {
            byte b = in.get();
            v |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return v;
            }
        }
    }

    static long readZigzag(ByteBuffer in) {
        long v = readVarint(in);
        return v >>> 1 ^ -(v & 1);
    }

    private static Object unpackPart(Type t, ByteBuffer in) throws ReflectiveOperationException {
        if (in.get() == 0) {
            return null;
        }
        if (t.kind == Kind.BOOLEAN) {
            return in.get() != 0;
        }
        if (t.kind == Kind.DECIMAL || !t.parts.isEmpty()) {
            return ofBytes(t, in, DECIMAL_BYTES);
        }
        if (form(t) == FLOATS) {
            return ofFloat(t, Double.longBitsToDouble(Long.reverseBytes(in.getLong())));
        }
        return form(t) == BYTES ? ofBytes(t, in, (int) readVarint(in)) : ofInteger(t, readZigzag(in));
    }

    private static Object unpack(Type t, ByteBuffer in) throws ReflectiveOperationException {
        int count = t.kind == Kind.ROW ? t.parts.size() : (int) readVarint(in);
        if (t.kind == Kind.MAP || t.kind == Kind.MULTISET) {
            Map<Object, Object> map = new LinkedHashMap<>();
            for (int i = 0; i < count; i++) {
                map.put(unpackPart(t.parts.get(0), in), t.kind == Kind.MAP ? unpackPart(t.parts.get(1), in) : (Object) (int) readZigzag(in));
            }
            return map;
        }
        Object[] values = new Object[count];
        for (int i = 0; i < count; i++) {
            values[i] = unpackPart(t.parts.get(t.kind == Kind.ROW ? i : 0), in);
        }
        if (t.kind == Kind.ROW) {
            return t.java == Row.class ? new Row(values, t) : struct(t, values);
        }
        if (!t.java.isArray()) {
            return new ArrayList<>(Arrays.asList(values));
        }
        Object array = Array.newInstance(t.java.getComponentType(), count);
        for (int i = 0; i < count; i++) {
            if (values[i] == null && t.java.getComponentType().isPrimitive()) {
                throw new Failure("an array has a NULL, which %s cannot hold", t.java.getTypeName());
            }
            Array.set(array, i, values[i]);
        }
        return array;
    }

    private static Object struct(Type t, Object[] values) throws ReflectiveOperationException {
        Struct struct = Struct.of(t.java);
        List<Field> order = Arrays.asList(fields(t));
        Object[] declared = new Object[values.length];
        for (int i = 0; i < values.length; i++) {
            declared[i] = values[order.indexOf(struct.fields[i])];
            if (declared[i] == null && struct.fields[i].getType().isPrimitive()) {
                throw new Failure("a row has a NULL, which the field %s cannot hold", struct.fields[i]);
            }
        }
        return struct.make(declared);
    }

    static Failure wrong(Type t, Object v) {
        return new Failure("it has returned %s where its result has the type %s", v == null ? "null" : "a " + v.getClass().getTypeName(), t);
    }

    /** Returns a result as it is sent: as in Flink, a decimal that is too large for its type is NULL. */
    static Object normal(Type t, Object v) {
        if (t.kind == Kind.DECIMAL && v instanceof BigDecimal) {
            BigDecimal rounded = ((BigDecimal) v).setScale(t.scale, RoundingMode.HALF_UP);
            v = rounded.precision() > t.precision ? null : rounded;
        }
        if (v == null && !t.nullable) {
            throw wrong(t, null);
        }
        return v;
    }

    static long integer(Type t, Object v) {
        if (t.kind.compareTo(Kind.BIGINT) <= 0 && v.getClass() == t.kind.java) {
            return ((Number) v).longValue();
        }
        if (t.kind == Kind.NULL || !supports(t, v.getClass())) {
            throw wrong(t, v);
        }
        switch (t.kind) {
            case BOOLEAN:
                return (Boolean) v ? 1 : 0;
            case DECIMAL:
                return ((BigDecimal) v).unscaledValue().longValue();
            case DATE:
                return v instanceof Integer ? (Integer) v : (v instanceof LocalDate ? (LocalDate) v : ((java.sql.Date) v).toLocalDate()).toEpochDay();
            case TIME:
                if (v instanceof Number) {
                    return v instanceof Long ? (Long) v : (Integer) v * 1_000_000L;
                }
                return (v instanceof Time ? ((Time) v).toLocalTime() : (LocalTime) v).toNanoOfDay() / 1_000_000 * 1_000_000;
            case INTERVAL_MONTHS:
                return v instanceof Period ? ((Period) v).toTotalMonths() : (Integer) v;
            case INTERVAL_SECONDS:
                return v instanceof Duration ? ((Duration) v).toMillis() : (Long) v;
            default:
                return ticks(t, v);
        }
    }

    private static long ticks(Type t, Object v) {
        Instant at;
        if (t.kind == Kind.TIMESTAMP) {
            at = (v instanceof Timestamp ? ((Timestamp) v).toLocalDateTime() : (LocalDateTime) v).toInstant(ZoneOffset.UTC);
        } else if (v instanceof Number) {
            at = v instanceof Long ? Instant.ofEpochMilli((Long) v) : Instant.ofEpochSecond((Integer) v);
        } else {
            at = v instanceof Timestamp ? ((Timestamp) v).toInstant() : (Instant) v;
        }
        long perSecond = ticksPerSecond(t);
        long nanos = at.getNano() - at.getNano() % (long) Math.pow(10, 9 - t.precision);
        try {
            return Math.addExact(Math.multiplyExact(at.getEpochSecond(), perSecond), nanos / (BILLION / perSecond));
        } catch (ArithmeticException e) {
            throw new Failure("it has returned %s, which is out of the range of %s: write @DataTypeHint(\"%s(6)\")", v, t, t.kind);
        }
    }

    static double floating(Type t, Object v) {
        if (v.getClass() != t.kind.java) {
            throw wrong(t, v);
        }
        return ((Number) v).doubleValue();
    }

    private static byte[] bytes(Type t, Object v) {
        if (!supports(t, v.getClass())) {
            throw wrong(t, v);
        }
        return v instanceof byte[] ? (byte[]) v : v.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Writes a value of the form BYTES, without its length. */
    static void write(Type t, Object v, Output out) throws ReflectiveOperationException {
        if (t.kind == Kind.DECIMAL && v instanceof BigDecimal) {
            BigInteger unscaled = ((BigDecimal) v).unscaledValue();
            out.i64(Long.reverseBytes(unscaled.shiftRight(Long.SIZE).longValue() ^ Long.MIN_VALUE));
            out.i64(Long.reverseBytes(unscaled.longValue()));
        } else if (t.parts.isEmpty()) {
            out.bytes(bytes(t, v));
        } else if (t.kind == Kind.ROW) {
            Object[] values = fieldsOf(t, v);
            for (int i = 0; i < values.length; i++) {
                pack(t.parts.get(i), values[i], out);
            }
        } else if (t.kind != Kind.ARRAY && v instanceof Map) {
            writeMap(t, (Map<?, ?>) v, out);
        } else if (t.kind == Kind.ARRAY && (v instanceof Collection || v.getClass().isArray())) {
            Object array = v instanceof Collection ? ((Collection<?>) v).toArray() : v;
            out.varint(Array.getLength(array));
            for (int i = 0; i < Array.getLength(array); i++) {
                pack(t.parts.get(0), Array.get(array, i), out);
            }
        } else {
            throw wrong(t, v);
        }
    }

    private static void writeMap(Type t, Map<?, ?> map, Output out) throws ReflectiveOperationException {
        out.varint(map.size());
        List<byte[]> counted = new ArrayList<>();
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            Output to = t.kind == Kind.MAP ? out : new Output();
            pack(t.parts.get(0), entry.getKey(), to);
            if (t.kind == Kind.MAP) {
                pack(t.parts.get(1), entry.getValue(), to);
            } else {
                to.zigzag(integer(t.parts.get(1), entry.getValue()));
                counted.add(to.toArray());
            }
        }
        counted.sort(Arrays::compareUnsigned);
        counted.forEach(out::bytes);
    }

    /** Returns the fields of a Row, a tuple or a POJO. */
    static Object[] fieldsOf(Type t, Object v) throws ReflectiveOperationException {
        if (v instanceof Row) {
            Object[] values = ((Row) v).fields(t);
            if (values.length != t.parts.size()) {
                throw new Failure("it has returned a Row of %d fields where its result has the type %s", values.length, t);
            }
            return values;
        }
        if (t.java == Row.class || !t.java.isInstance(v)) {
            throw wrong(t, v);
        }
        Field[] fields = fields(t);
        Object[] values = new Object[fields.length];
        for (int i = 0; i < values.length; i++) {
            values[i] = fields[i].get(v);
        }
        return values;
    }

    private static void pack(Type t, Object value, Output out) throws ReflectiveOperationException {
        Object v = normal(t, value);
        out.u8(v == null ? 0 : 1);
        if (v == null) {
            return;
        }
        if (t.kind == Kind.DECIMAL || !t.parts.isEmpty()) {
            write(t, v, out);
        } else if (t.kind == Kind.BOOLEAN) {
            out.u8((int) integer(t, v));
        } else if (form(t) == INTEGERS) {
            out.zigzag(integer(t, v));
        } else if (form(t) == FLOATS) {
            out.i64(Long.reverseBytes(Double.doubleToLongBits(floating(t, v))));
        } else {
            byte[] bytes = bytes(t, v);
            out.varint(bytes.length);
            out.bytes(bytes);
        }
    }
}
