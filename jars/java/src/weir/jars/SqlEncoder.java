package weir.jars;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.data.conversion.DataStructureConverter;
import org.apache.flink.table.data.conversion.DataStructureConverters;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.TimestampType;
import org.apache.flink.types.RowKind;

/** Turns the records of a stream into rows for a port of Weir's SQL operators. Jobs store it, so its fields must not change. */
final class SqlEncoder extends AbstractStreamOperator<byte[]> implements OneInputStreamOperator<Object, byte[]> {
    /** Stands for the record's timestamp among the indexes of fields. */
    static final int TIMESTAMP = -1;
    private static final long serialVersionUID = 1;
    private static final LogicalType MILLIS = new TimestampType(3);

    final int port;
    /** Is null if the records are RowData. */
    private final DataStructureConverter<Object, Object> converter;
    private final boolean atomic;
    private final boolean changes;
    private final LogicalType[] types;
    private final int[] fields;
    private transient RowData.FieldGetter[] getters;
    private transient DataOutputSerializer out;

    /** fields has the index in type of each column. An atomic type is its own field 0. */
    SqlEncoder(int port, DataType type, boolean atomic, int[] fields, boolean changes) {
        this.port = port;
        this.atomic = atomic;
        this.fields = fields;
        this.changes = changes;
        converter = type.getConversionClass() == RowData.class ? null : DataStructureConverters.getConverter(type);
        List<LogicalType> all = atomic ? List.of(type.getLogicalType()) : type.getLogicalType().getChildren();
        types = IntStream.of(fields).mapToObj(i -> i == TIMESTAMP ? MILLIS : all.get(i)).toArray(LogicalType[]::new);
    }

    @Override
    public void open() {
        out = Wire.buffer();
        getters = IntStream.range(0, fields.length).mapToObj(i -> SqlRows.getter(types[i], fields[i])).toArray(RowData.FieldGetter[]::new);
        if (converter != null) {
            converter.open(getUserCodeClassloader());
        }
    }

    @Override
    public void processElement(StreamRecord<Object> record) throws IOException {
        Object value = converter == null ? record.getValue() : converter.toInternalOrNull(record.getValue());
        RowData row = atomic ? GenericRowData.of(value) : (RowData) value;
        if (!changes && row.getRowKind() != RowKind.INSERT) {
            throw new Refusal("an insert-only table has got a row of the kind " + row.getRowKind() + ": use fromChangelogStream");
        }
        out.clear();
        out.writeByte(row.getRowKind().toByteValue());
        for (int i = 0; i < types.length; i++) {
            SqlRows.writeColumn(types[i], fields[i] == TIMESTAMP ? timestamp(record) : getters[i].getFieldOrNull(row), out);
        }
        output.collect(new StreamRecord<>(out.getCopyOfBuffer()));
    }

    private static TimestampData timestamp(StreamRecord<?> record) {
        if (!record.hasTimestamp()) {
            throw new Refusal("a record has no timestamp for the table's rowtime: call assignTimestampsAndWatermarks on its stream");
        }
        return TimestampData.fromEpochMillis(record.getTimestamp());
    }
}
