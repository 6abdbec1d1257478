package io.weirstream.bench.sql;

import io.weirstream.bench.run.Scorer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.flink.table.data.RowData;

/**
 * One query: its SELECT is the resource sql/NAME.sql, and its scorer knows the columns of the hash.
 *
 * <p>What stands between {@code /*latency} and {@code latency*}{@code /} in the SELECT is a comment, unless latency is measured:
 * then it brings the time of the newest event that a row needs to the sink, as the last column.
 */
record SqlQuery(String name, Scorer<RowData> scorer) {
    /** What a window's end is added to it: the watermark is that far behind. */
    private static final long BEHIND = EventTable.BEHIND.toMillis();

    private static final String TWELVE_COUNTS = " 1n 2n 3n 4n 5n 6n 7n 8n 9n 10n 11n 12n";

    private static final List<SqlQuery> ALL = List.of(
            of("q0", "0n 1n 2n 3t 4s", 3, 0),
            of("q1", "0n 1n 2d 3t 4s", 3, 0),
            of("q2", "0n 1n", 2, 0),
            of("q3", "0s 1s 2s 3n", 4, 0),
            of("q4", "0n 1n", 2, 0),
            of("q5", "0n 1n", 2, BEHIND),
            of("q7", "0n 1n 2n 3t 4s", 5, BEHIND),
            of("q8", "0n 1s 2t", 3, BEHIND),
            of("q9", "0n 1s 2s 3n 4n 5t 6t 7n 8n 9s 10n 12n 13t", 13, 0),
            of("q10", "0n 1n 2n 3t 4s 5s 6s", 3, 0),
            of("q11", "0n 1n 2t 3t", 3, BEHIND),
            new SqlQuery("q12", new ColumnScorer.Weighted("0n", 1)),
            of("q13", "0n 1n 2n 3t 4s", 3, 0),
            of("q14", "0n 1n 2d 3s 4t 5s 6n", 4, 0),
            of("q15", "0s" + TWELVE_COUNTS, 13, 0),
            of("q16", "0s 1s 2s 3n 4n 5n 6n 7n 8n 9n 10n 11n 12n 13n 14n", 15, 0),
            of("q17", "0n 1s 2n 3n 4n 5n 6n 7n 8n 9n", 10, 0),
            of("q18", "0n 1n 5t", 5, 0),
            new SqlQuery("q19", new ColumnScorer.Newest("0n 2n 7n", 5)),
            of("q20", "0n 1n 2n 3s 4s 5t 6s 7s 8s 9n 10n 11t 12t 13n 14n 15s", 16, 0),
            of("q21", "0n 1n 2n 3s 4s", 5, 0),
            of("q22", "0n 1n 2n 3s 4s 5s 6s", 7, 0),
            of("q23", "0n 1n 3s 6s 12s 16t", -1, 0));

    private static final Map<String, SqlQuery> BY_NAME =
            ALL.stream().collect(Collectors.toMap(SqlQuery::name, Function.identity()));

    private static SqlQuery of(String name, String columns, int needsColumn, long needsMore) {
        return new SqlQuery(name, new ColumnScorer(columns, needsColumn, needsMore));
    }

    static List<String> names() {
        return ALL.stream().map(SqlQuery::name).toList();
    }

    static SqlQuery named(String name) {
        SqlQuery q = BY_NAME.get(name);
        if (q == null) {
            throw new IllegalArgumentException("there is no query " + name + " in SQL: give one of " + names());
        }
        return q;
    }

    /**
     * The text of the query.
     *
     * @param windowMillis the size of q12's windows
     */
    String select(boolean latency, long windowMillis) {
        String text = text(name);
        if (latency) {
            text = text.replace("/*latency", "").replace("latency*/", "");
        }
        return text.replace("${window}", String.format("%d.%03d", windowMillis / 1000, windowMillis % 1000));
    }

    /** The resource sql/NAME.sql. */
    static String text(String name) {
        String path = "/sql/" + name + ".sql";
        try (InputStream in = SqlQuery.class.getResourceAsStream(path)) {
            if (in == null) {
                throw new IllegalStateException(path + " is not among the resources");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(path, e);
        }
    }
}
