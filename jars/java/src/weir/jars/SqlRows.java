package weir.jars;

import java.io.IOException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.table.data.ArrayData;
import org.apache.flink.table.data.DecimalData;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.MapData;
import org.apache.flink.table.data.RawValueData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.logical.DecimalType;
import org.apache.flink.table.types.logical.IntType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RawType;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.apache.flink.table.types.logical.utils.LogicalTypeUtils;

/**
 * Converts between Flink's internal values and the columns of Weir's SQL engine. rows.go in package tablebridge describes a row, and
 * pack.go in package types the packed form of constructed values.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class SqlRows {
    private static final int MILLIS = 3, MICROS = 6, SMALL_DECIMAL = 18, DECIMAL_BYTES = 16;
    private static final LogicalType COUNT = new IntType();

    private SqlRows() {}

    static void writeColumn(LogicalType type, Object value, DataOutputSerializer out) throws IOException {
        out.writeBoolean(value != null);
        if (value == null) {
            return;
        }
        switch (type.getTypeRoot()) {
            case CHAR, VARCHAR -> Wire.writeBytes(out, ((StringData) value).toBytes());
            case BINARY, VARBINARY -> Wire.writeBytes(out, (byte[]) value);
            case FLOAT, DOUBLE -> out.writeDouble(((Number) value).doubleValue());
            default -> {
                if (isPacked(type)) {
                    DataOutputSerializer packed = Wire.buffer();
                    pack(type, value, packed);
                    Wire.writeBytes(out, packed);
                } else {
                    out.writeLong(toLong(type, value));
                }
            }
        }
    }

    static Object readColumn(LogicalType type, DataInputDeserializer in) throws IOException {
        return !in.readBoolean() ? null : switch (type.getTypeRoot()) {
            case CHAR, VARCHAR -> StringData.fromBytes(Wire.readBytes(in));
            case BINARY, VARBINARY -> Wire.readBytes(in);
            case FLOAT, DOUBLE -> unpack(type, in);
            default -> isPacked(type) ? unpack(type, new DataInputDeserializer(Wire.readBytes(in))) : fromLong(type, in.readLong());
        };
    }

    private static boolean isPacked(LogicalType type) {
        return switch (type.getTypeRoot()) {
            case ARRAY, MAP, MULTISET, ROW, STRUCTURED_TYPE, RAW -> true;
            case DECIMAL -> ((DecimalType) type).getPrecision() > SMALL_DECIMAL;
            default -> false;
        };
    }

    private static long toLong(LogicalType type, Object value) {
        return switch (type.getTypeRoot()) {
            case BOOLEAN -> (Boolean) value ? 1 : 0;
            case DECIMAL -> ((DecimalData) value).toUnscaledLong();
            case TIME_WITHOUT_TIME_ZONE -> (Integer) value * 1_000_000L;
            case TIMESTAMP_WITHOUT_TIME_ZONE, TIMESTAMP_WITH_LOCAL_TIME_ZONE -> ticks(type, (TimestampData) value);
            default -> ((Number) value).longValue();
        };
    }

    private static long ticksPerMilli(LogicalType type) {
        return LogicalTypeChecks.getPrecision(type) > MICROS ? 1_000_000 : 1_000;
    }

    private static long ticks(LogicalType type, TimestampData time) {
        long unit = ticksPerMilli(type), nanos = LogicalTypeChecks.getPrecision(type) > MILLIS ? time.getNanoOfMillisecond() : 0;
        try {
            return Math.addExact(Math.multiplyExact(time.getMillisecond(), unit), nanos * unit / 1_000_000);
        } catch (ArithmeticException e) {
            throw new Refusal(time + " is outside the range of " + type + " in Weir: above precision 6, that is the years 1678 to 2261");
        }
    }

    static Object fromLong(LogicalType type, long n) {
        return switch (type.getTypeRoot()) {
            case BOOLEAN -> n != 0;
            case TINYINT -> (byte) n;
            case SMALLINT -> (short) n;
            case INTEGER, DATE, INTERVAL_YEAR_MONTH -> (int) n;
            case BIGINT, INTERVAL_DAY_TIME -> n;
            case DECIMAL -> DecimalData.fromUnscaledLong(n, ((DecimalType) type).getPrecision(), ((DecimalType) type).getScale());
            case TIME_WITHOUT_TIME_ZONE -> (int) (n / 1_000_000);
            case TIMESTAMP_WITHOUT_TIME_ZONE, TIMESTAMP_WITH_LOCAL_TIME_ZONE -> {
                long unit = ticksPerMilli(type);
                yield TimestampData.fromEpochMillis(Math.floorDiv(n, unit), (int) (Math.floorMod(n, unit) * 1_000_000 / unit));
            }
            default -> throw Refusal.unsupported("a column of type " + type);
        };
    }

    private static void packNullable(LogicalType type, Object value, DataOutputSerializer out) throws IOException {
        out.writeBoolean(value != null);
        if (value != null) {
            pack(type, value, out);
        }
    }

    private static void pack(LogicalType type, Object value, DataOutputSerializer out) throws IOException {
        List<LogicalType> parts = type.getChildren();
        switch (type.getTypeRoot()) {
            case BOOLEAN -> out.writeBoolean((Boolean) value);
            case FLOAT, DOUBLE -> out.writeDouble(((Number) value).doubleValue());
            case CHAR, VARCHAR -> packBytes(((StringData) value).toBytes(), out);
            case BINARY, VARBINARY -> packBytes((byte[]) value, out);
            case DECIMAL -> {
                BigInteger unscaled = ((DecimalData) value).toBigDecimal().unscaledValue();
                out.writeLong(unscaled.shiftRight(Long.SIZE).longValue() ^ Long.MIN_VALUE);
                out.writeLong(unscaled.longValue());
            }
            case RAW -> { // a row with one field: see SqlTypes
                out.writeBoolean(true);
                packBytes(((RawValueData) value).toBytes(((RawType) type).getTypeSerializer()), out);
            }
            case ROW, STRUCTURED_TYPE -> {
                for (int i = 0; i < parts.size(); i++) {
                    packNullable(parts.get(i), getter(parts.get(i), i).getFieldOrNull((RowData) value), out);
                }
            }
            case ARRAY -> {
                ArrayData array = (ArrayData) value;
                packUnsigned(array.size(), out);
                for (int i = 0; i < array.size(); i++) {
                    packElement(parts.get(0), array, i, out);
                }
            }
            case MAP, MULTISET -> packEntries(parts, (MapData) value, out);
            default -> {
                long n = toLong(type, value);
                packUnsigned(n << 1 ^ n >> (Long.SIZE - 1), out);
            }
        }
    }

    /** Also checks a NOT NULL field, which may be null in a deletion by key. */
    static RowData.FieldGetter getter(LogicalType type, int index) {
        RowData.FieldGetter getter = RowData.createFieldGetter(type, index);
        return type.isNullable() ? getter : row -> row.isNullAt(index) ? null : getter.getFieldOrNull(row);
    }

    private static void packElement(LogicalType type, ArrayData array, int i, DataOutputSerializer out) throws IOException {
        packNullable(type, array.isNullAt(i) ? null : ArrayData.createElementGetter(type).getElementOrNull(array, i), out);
    }

    /** parts has one type for a multiset, whose entries are sorted. */
    private static void packEntries(List<LogicalType> parts, MapData map, DataOutputSerializer out) throws IOException {
        ArrayData keys = map.keyArray(), values = map.valueArray();
        byte[][] entries = new byte[map.size()][];
        for (int i = 0; i < entries.length; i++) {
            DataOutputSerializer entry = Wire.buffer();
            packElement(parts.get(0), keys, i, entry);
            if (parts.size() == 1) {
                pack(COUNT, values.getInt(i), entry);
            } else {
                packElement(parts.get(1), values, i, entry);
            }
            entries[i] = entry.getCopyOfBuffer();
        }
        if (parts.size() == 1) {
            Arrays.sort(entries, Arrays::compareUnsigned);
        }
        packUnsigned(entries.length, out);
        for (byte[] entry : entries) {
            out.write(entry);
        }
    }

    private static void packBytes(byte[] bytes, DataOutputSerializer out) throws IOException {
        packUnsigned(bytes.length, out);
        out.write(bytes);
    }

    private static void packUnsigned(long n, DataOutputSerializer out) throws IOException {
        for (; n >>> 7 != 0; n >>>= 7) {
            out.writeByte((int) n | 0x80);
        }
        out.writeByte((int) n);
    }

    private static Object unpackNullable(LogicalType type, DataInputDeserializer in) throws IOException {
        return in.readBoolean() ? unpack(type, in) : null;
    }

    private static Object unpack(LogicalType type, DataInputDeserializer in) throws IOException {
        List<LogicalType> parts = type.getChildren();
        return switch (type.getTypeRoot()) {
            case BOOLEAN -> in.readBoolean();
            case FLOAT -> (float) in.readDouble();
            case DOUBLE -> in.readDouble();
            case CHAR, VARCHAR -> StringData.fromBytes(take(unpackUnsigned(in), in));
            case BINARY, VARBINARY -> take(unpackUnsigned(in), in);
            case RAW -> in.readBoolean() ? RawValueData.fromBytes(take(unpackUnsigned(in), in)) : null;
            case DECIMAL -> {
                byte[] unscaled = take(DECIMAL_BYTES, in);
                unscaled[0] ^= Byte.MIN_VALUE;
                yield DecimalData.fromUnscaledBytes(unscaled, ((DecimalType) type).getPrecision(), ((DecimalType) type).getScale());
            }
            case ROW, STRUCTURED_TYPE -> {
                GenericRowData row = new GenericRowData(parts.size());
                for (int i = 0; i < parts.size(); i++) {
                    row.setField(i, unpackNullable(parts.get(i), in));
                }
                yield row;
            }
            case ARRAY -> { // Flink casts it to an array of the elements' class
                Class<?> element = LogicalTypeUtils.toInternalConversionClass(parts.get(0));
                Object[] array = (Object[]) java.lang.reflect.Array.newInstance(element, (int) unpackUnsigned(in));
                for (int i = 0; i < array.length; i++) {
                    array[i] = unpackNullable(parts.get(0), in);
                }
                yield new GenericArrayData(array);
            }
            case MAP, MULTISET -> {
                Map<Object, Object> map = new HashMap<>();
                for (long n = unpackUnsigned(in); n > 0; n--) {
                    map.put(unpackNullable(parts.get(0), in), parts.size() == 1 ? unpack(COUNT, in) : unpackNullable(parts.get(1), in));
                }
                yield new GenericMapData(map);
            }
            default -> {
                long n = unpackUnsigned(in);
                yield fromLong(type, n >>> 1 ^ -(n & 1));
            }
        };
    }

    private static byte[] take(long count, DataInputDeserializer in) throws IOException {
        byte[] bytes = new byte[(int) count];
        in.readFully(bytes);
        return bytes;
    }

    private static long unpackUnsigned(DataInputDeserializer in) throws IOException {
        long n = 0;
        for (int shift = 0, next = 0x80; next >= 0x80; shift += 7) {
            next = in.readUnsignedByte();
            n |= (next & 0x7fL) << shift;
        }
        return n;
    }
}
