package io.weirstream.bench.sql;

import io.weirstream.bench.nexmark.RowHash;
import io.weirstream.bench.run.Engine;
import io.weirstream.bench.run.Feed;
import io.weirstream.bench.run.Request;
import io.weirstream.bench.run.Tally;
import java.time.Duration;
import java.util.List;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.bridge.java.StreamStatementSet;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.api.config.ExecutionConfigOptions;
import org.apache.flink.table.api.config.TableConfigOptions;
import org.apache.flink.table.catalog.Column;

/** The queries as Flink SQL. */
public final class SqlEngine implements Engine {
    private static final Duration MINI_BATCH_LATENCY = Duration.ofSeconds(2);
    private static final long MINI_BATCH_SIZE = 50_000;
    private static final List<String> VIEWS = List.of("person", "auction", "bid", "bid_of_the_clock");

    @Override
    public String name() {
        return "flink-sql";
    }

    @Override
    public List<String> queries() {
        return SqlQuery.names();
    }

    @Override
    public Configuration settings() {
        Configuration c = new Configuration();
        c.set(ExecutionConfigOptions.TABLE_EXEC_MINIBATCH_ENABLED, true);
        c.set(ExecutionConfigOptions.TABLE_EXEC_MINIBATCH_ALLOW_LATENCY, MINI_BATCH_LATENCY);
        c.set(ExecutionConfigOptions.TABLE_EXEC_MINIBATCH_SIZE, MINI_BATCH_SIZE);
        c.set(TableConfigOptions.LOCAL_TIME_ZONE, "UTC");
        return c;
    }

    @Override
    public void build(Request request, Feed feed, StreamExecutionEnvironment env) {
        statements(request, feed, env).attachAsDataStream();
    }

    /** The plan of a query. */
    public String explain(String query) {
        Request r = new Request(query, 1, 0, 0, 1, 0, "", null, Long.getLong("bench.offered", 0));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings());
        return statements(r, r.feed(), env).explain();
    }

    private StreamStatementSet statements(Request r, Feed feed, StreamExecutionEnvironment env) {
        SqlQuery query = SqlQuery.named(r.query());
        StreamTableEnvironment tables = StreamTableEnvironment.create(env);
        tables.executeSql(EventTable.create(feed));
        tables.executeSql(SideTable.CREATE);
        tables.createTemporarySystemFunction("count_char", CountChar.class);
        for (String view : VIEWS) {
            tables.createTemporaryView(view, tables.sqlQuery(SqlQuery.text(view)));
        }
        Table result = tables.sqlQuery(query.select(feed.offered() > 0, r.windowMillis()));
        TableDescriptor.Builder sink = TableDescriptor.forConnector(ResultTable.CONNECTOR)
                .schema(nullable(result))
                .option(ResultTable.QUERY, query.name())
                .option(ResultTable.UPSERT, "upsert".equals(r.params().get("sink")));
        FeedOptions.of(feed).forEach(sink::option);
        StreamStatementSet statements = tables.createStatementSet();
        statements.addInsert(sink.build(), result);
        return statements;
    }

    /** The columns of the result; all may be null, as in Nexmark's sinks, so that Flink does not check that for each row. */
    private static Schema nullable(Table result) {
        Schema.Builder schema = Schema.newBuilder();
        for (Column c : result.getResolvedSchema().getColumns()) {
            schema.column(c.getName(), DataTypes.of(c.getDataType().getLogicalType().copy(true)));
        }
        return schema.build();
    }

    @Override
    public void generate(Feed feed, Tally tally) {
        EventRow row = new EventRow(feed);
        for (long n = 0; n < feed.events(); n++) {
            row.make(n);
            tally.add(1, RowHash.number(row.kind(), row.time()));
        }
    }
}
