package weir.jars;

import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.table.types.logical.IntType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;
import org.apache.flink.types.RowUtils;

/** Converts the JSON values of Weir's SQL engine to the Java objects that Flink returns for their types. */
final class SqlValues {
    /** Timestamps up to this precision count microseconds, and others nanoseconds. */
    private static final int MICROS = 6;

    private SqlValues() {}

    /** The fields begin at the index from. */
    static Row row(RowKind kind, RowType type, JsonNode values, int from) {
        LinkedHashMap<String, Integer> positions = new LinkedHashMap<>();
        Object[] fields = new Object[type.getFieldCount()];
        for (int i = 0; i < fields.length; i++) {
            positions.put(type.getFields().get(i).getName(), i);
            fields[i] = of(type.getTypeAt(i), values.get(from + i));
        }
        return RowUtils.createRowWithNamedPositions(kind, fields, positions);
    }

    private static Object of(LogicalType type, JsonNode value) {
        if (value.isNull()) {
            return null;
        }
        return switch (type.getTypeRoot()) {
            case CHAR, VARCHAR -> value.asText();
            case BOOLEAN -> value.asBoolean();
            case BINARY, VARBINARY -> Base64.getDecoder().decode(value.asText());
            case DECIMAL -> new BigDecimal(value.asText());
            case TINYINT -> (byte) value.asInt();
            case SMALLINT -> (short) value.asInt();
            case INTEGER -> value.asInt();
            case BIGINT -> value.asLong();
            case FLOAT -> Float.valueOf(value.asText().replace("Inf", "Infinity"));
            case DOUBLE -> Double.valueOf(value.asText().replace("Inf", "Infinity"));
            case DATE -> LocalDate.ofEpochDay(value.asLong());
            case TIME_WITHOUT_TIME_ZONE -> LocalTime.ofNanoOfDay(value.asLong());
            case TIMESTAMP_WITHOUT_TIME_ZONE -> LocalDateTime.ofInstant(instant(type, value), ZoneOffset.UTC);
            case TIMESTAMP_WITH_LOCAL_TIME_ZONE -> instant(type, value);
            case INTERVAL_YEAR_MONTH -> Period.ofMonths(value.asInt());
            case INTERVAL_DAY_TIME -> Duration.ofMillis(value.asLong());
            case ARRAY -> array(type.getChildren().get(0), value);
            case MAP -> map(type.getChildren().get(0), type.getChildren().get(1), value);
            case MULTISET -> map(type.getChildren().get(0), new IntType(), value);
            case ROW -> row(RowKind.INSERT, (RowType) type, value, 0);
            default -> throw Refusal.unsupported("collect() with the type " + type);
        };
    }

    private static Instant instant(LogicalType type, JsonNode ticks) {
        return Instant.EPOCH.plus(ticks.asLong(), LogicalTypeChecks.getPrecision(type) > MICROS ? ChronoUnit.NANOS : ChronoUnit.MICROS);
    }

    private static Object[] array(LogicalType element, JsonNode values) {
        Object[] array = (Object[]) Array.newInstance(element.getDefaultConversion(), values.size());
        Arrays.setAll(array, i -> of(element, values.get(i)));
        return array;
    }

    private static Map<Object, Object> map(LogicalType key, LogicalType value, JsonNode entries) {
        Map<Object, Object> map = new HashMap<>();
        entries.forEach(entry -> map.put(of(key, entry.get(0)), of(value, entry.get(1))));
        return map;
    }
}
