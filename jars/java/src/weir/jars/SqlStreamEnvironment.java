package weir.jars;

import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.api.java.typeutils.TypeExtractor;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.expressions.Expression;
import org.apache.flink.table.types.AbstractDataType;
import org.apache.flink.types.Row;

/** The methods of a StreamTableEnvironment that convert streams. */
public abstract class SqlStreamEnvironment extends SqlEnvironment {
    protected SqlStreamEnvironment(StreamExecutionEnvironment env, EnvironmentSettings settings) {
        super(env, settings);
    }

    /** Exists only in Flink 1. */
    public <T> void registerDataStream(String name, DataStream<T> stream) {
        createTemporaryView(name, stream);
    }

    @Override
    public <T> Table fromDataStream(DataStream<T> stream) {
        return fromDataStream(stream, (Schema) null);
    }

    @Override
    public <T> Table fromDataStream(DataStream<T> stream, Schema schema) {
        return streams.from(stream, schema, ChangelogMode.insertOnly());
    }

    @Override
    public <T> Table fromDataStream(DataStream<T> stream, Expression... fields) {
        return streams.from(stream, fields);
    }

    @Override
    public Table fromChangelogStream(DataStream<Row> stream) {
        return fromChangelogStream(stream, null);
    }

    @Override
    public Table fromChangelogStream(DataStream<Row> stream, Schema schema) {
        return streams.from(stream, schema, ChangelogMode.all());
    }

    @Override
    public Table fromChangelogStream(DataStream<Row> stream, Schema schema, ChangelogMode mode) {
        return streams.from(stream, schema, mode);
    }

    @Override
    public <T> void createTemporaryView(String path, DataStream<T> stream) {
        createTemporaryView(path, fromDataStream(stream));
    }

    @Override
    public <T> void createTemporaryView(String path, DataStream<T> stream, Schema schema) {
        createTemporaryView(path, fromDataStream(stream, schema));
    }

    @Override
    public <T> void createTemporaryView(String path, DataStream<T> stream, Expression... fields) {
        createTemporaryView(path, fromDataStream(stream, fields));
    }

    @Override
    public DataStream<Row> toDataStream(Table table) {
        return toDataStream(table, Row.class);
    }

    @Override
    public <T> DataStream<T> toDataStream(Table table, Class<T> type) {
        return streams.to(table, type == Row.class ? SqlStreams.rowsOf(table) : DataTypes.of(type));
    }

    @Override
    public <T> DataStream<T> toDataStream(Table table, AbstractDataType<?> type) {
        return streams.to(table, type);
    }

    @Override
    public DataStream<Row> toChangelogStream(Table table) {
        return streams.toChangelog(table, null, null);
    }

    @Override
    public DataStream<Row> toChangelogStream(Table table, Schema schema) {
        return streams.toChangelog(table, schema, null);
    }

    @Override
    public DataStream<Row> toChangelogStream(Table table, Schema schema, ChangelogMode mode) {
        return streams.toChangelog(table, schema, mode);
    }

    @Override
    public <T> DataStream<T> toAppendStream(Table table, Class<T> type) {
        return toAppendStream(table, TypeExtractor.createTypeInfo(type));
    }

    @Override
    public <T> DataStream<T> toAppendStream(Table table, TypeInformation<T> type) {
        return streams.toLegacy(table, type, false);
    }

    @Override
    public <T> DataStream<Tuple2<Boolean, T>> toRetractStream(Table table, Class<T> type) {
        return toRetractStream(table, TypeExtractor.createTypeInfo(type));
    }

    @Override
    public <T> DataStream<Tuple2<Boolean, T>> toRetractStream(Table table, TypeInformation<T> type) {
        return streams.toLegacy(table, type, true);
    }
}
