package weir.jars;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.data.conversion.DataStructureConverter;
import org.apache.flink.table.data.conversion.DataStructureConverters;
import org.apache.flink.table.data.util.RowDataUtil;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.TimestampType;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.apache.flink.types.RowKind;

/** Turns the rows from a port of Weir's SQL operators into records. Jobs store it, so its fields must not change. */
final class SqlDecoder extends AbstractStreamOperator<Object> implements OneInputStreamOperator<byte[], Object> {
    private static final long serialVersionUID = 1;

    final int port;
    /** Is null if the records are RowData. */
    private final DataStructureConverter<Object, Object> converter;
    private final boolean atomic;
    private final boolean flagged;
    private final LogicalType[] types;
    private final int[] fields;
    private final int arity;
    private transient DataInputDeserializer in;

    /** fields is as for SqlEncoder. flagged makes the pairs of toRetractStream. */
    SqlDecoder(int port, DataType type, int[] fields, boolean flagged) {
        this.port = port;
        this.fields = fields;
        this.flagged = flagged;
        atomic = !LogicalTypeChecks.isCompositeType(type.getLogicalType());
        converter = type.getConversionClass() == RowData.class ? null : DataStructureConverters.getConverter(type);
        List<LogicalType> all = atomic ? List.of(type.getLogicalType()) : type.getLogicalType().getChildren();
        arity = all.size();
        types = IntStream.of(fields).mapToObj(i -> i == SqlEncoder.TIMESTAMP ? new TimestampType(3) : all.get(i))
            .toArray(LogicalType[]::new);
    }

    @Override
    public void open() {
        in = new DataInputDeserializer();
        if (converter != null) {
            converter.open(getUserCodeClassloader());
        }
    }

    @Override
    public void processElement(StreamRecord<byte[]> record) throws IOException {
        in.setBuffer(record.getValue());
        GenericRowData row = new GenericRowData(RowKind.fromByteValue(in.readByte()), arity);
        for (int i = 0; i < types.length; i++) {
            Object value = SqlRows.readColumn(types[i], in);
            if (fields[i] != SqlEncoder.TIMESTAMP) {
                row.setField(fields[i], value);
            } else if (value != null) {
                record.setTimestamp(((TimestampData) value).getMillisecond());
            }
        }
        Object value = converter == null ? row : converter.toExternalOrNull(atomic ? row.getField(0) : row);
        output.collect(record.replace(flagged ? Tuple2.of(RowDataUtil.isAccumulateMsg(row), value) : value));
    }
}
