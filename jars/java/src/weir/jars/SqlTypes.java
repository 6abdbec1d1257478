package weir.jars;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RawType;
import org.apache.flink.table.types.logical.StructuredType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;

/**
 * Writes Flink's types for Weir, which has neither structured nor raw types. A POJO is a ROW there, and a raw value a ROW with its bytes,
 * whose field is named after the class.
 */
final class SqlTypes {
    /** The types that were written as a ROW, by the nullable text of that. */
    private static final Map<String, DataType> REPLACED = new ConcurrentHashMap<>();

    private SqlTypes() {}

    static DataType parse(JsonNode text) {
        return DataTypes.of(LogicalTypeParser.parse(text.asText(), Client.current.loader));
    }

    static String text(DataType type) {
        return plain(type).getLogicalType().asSerializableString();
    }

    private static DataType plain(DataType type) {
        LogicalType logical = type.getLogicalType();
        DataType plain;
        if (logical instanceof RawType<?> raw) {
            plain = DataTypes.ROW(DataTypes.FIELD("raw$" + raw.getOriginatingClass().getName(), DataTypes.BYTES()));
        } else {
            plain = withParts(type, SqlTypes::plain);
        }
        if (logical instanceof RawType || logical instanceof StructuredType) {
            REPLACED.putIfAbsent(key(plain), type);
        }
        return logical.isNullable() ? plain : plain.notNull();
    }

    private static String key(DataType type) {
        return type.getLogicalType().asSummaryString().replace(" NOT NULL", "");
    }

    /** Compares two types without their nullability. */
    static boolean same(DataType a, DataType b) {
        return key(a).equals(key(b));
    }

    /** Undoes text for a type that Weir has derived. */
    static DataType restore(DataType type) {
        DataType restored = REPLACED.get(key(type));
        restored = restored != null ? restored : withParts(type, SqlTypes::restore);
        return type.getLogicalType().isNullable() ? restored.nullable() : restored.notNull();
    }

    private static DataType withParts(DataType type, Function<DataType, DataType> change) {
        List<DataType> parts = type.getChildren().stream().map(change).toList();
        return switch (type.getLogicalType().getTypeRoot()) {
            case ARRAY -> DataTypes.ARRAY(parts.get(0));
            case MULTISET -> DataTypes.MULTISET(parts.get(0));
            case MAP -> DataTypes.MAP(parts.get(0), parts.get(1));
            case ROW, STRUCTURED_TYPE -> DataTypes.ROW(IntStream.range(0, parts.size())
                .mapToObj(i -> DataTypes.FIELD(DataType.getFieldNames(type).get(i), parts.get(i))).toList());
            default -> type;
        };
    }
}
