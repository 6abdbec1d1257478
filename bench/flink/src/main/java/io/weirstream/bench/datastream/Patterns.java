package io.weirstream.bench.datastream;

import io.weirstream.bench.patterns.Record;
import io.weirstream.bench.patterns.Rows;
import io.weirstream.bench.run.CountingSink;
import io.weirstream.bench.run.Feed;
import io.weirstream.bench.run.Request;
import io.weirstream.bench.run.Tally;
import io.weirstream.bench.source.NumberSource;
import java.io.Serializable;
import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.KeyedStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.WindowAssigner;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/** The core patterns, as bench/peers/PATTERNS.md defines them. */
final class Patterns {
    private static final long DEFAULT_KEYS = 100_000;
    private static final long DEFAULT_GAP_MILLIS = 1_001;

    private Patterns() {}

    /** Nothing but the source and the sink. */
    static void source(Request request, Feed feed, StreamExecutionEnvironment env) {
        records(request, feed, env).sinkTo(sink(feed, Patterns::scoreRecord));
    }

    /** A chain of a map, a filter and a map. They change the record in place, since nobody else reads it. */
    static void stateless(Request request, Feed feed, StreamExecutionEnvironment env) {
        records(request, feed, env)
                .map(r -> {
                    r.price *= r.count;
                    return r;
                })
                .returns(Record.class)
                .filter(r -> r.region != 3)
                .map(r -> {
                    r.value += r.price;
                    return r;
                })
                .returns(Record.class)
                .sinkTo(sink(feed, Patterns::scoreRecord));
    }

    /** The sum of the values of a key so far, for every record. */
    static void sum(Request request, Feed feed, StreamExecutionEnvironment env) {
        keyed(request, feed, env).map(new Sum()).returns(KeySum.class).sinkTo(sink(feed, Patterns::scoreSum));
    }

    /** Windows of 10 seconds. */
    static void tumbling(Request request, Feed feed, StreamExecutionEnvironment env) {
        windows(request, feed, env, TumblingEventTimeWindows.of(Duration.ofSeconds(10)));
    }

    /** Windows of 10 seconds, every 2 seconds. */
    static void sliding5(Request request, Feed feed, StreamExecutionEnvironment env) {
        windows(request, feed, env, SlidingEventTimeWindows.of(Duration.ofSeconds(10), Duration.ofSeconds(2)));
    }

    /** Windows of a minute, every second. */
    static void sliding60(Request request, Feed feed, StreamExecutionEnvironment env) {
        windows(request, feed, env, SlidingEventTimeWindows.of(Duration.ofSeconds(60), Duration.ofSeconds(1)));
    }

    /** Windows that end when a key has had nothing for gapMillis. */
    static void session(Request request, Feed feed, StreamExecutionEnvironment env) {
        Duration gap = Duration.ofMillis(request.param("gapMillis", DEFAULT_GAP_MILLIS));
        windows(request, feed, env, EventTimeSessionWindows.withGap(gap));
    }

    private static void windows(
            Request request, Feed feed, StreamExecutionEnvironment env, WindowAssigner<Object, TimeWindow> assigner) {
        keyed(request, feed, env)
                .window(assigner)
                .aggregate(new CountAndSum(), new ToTotals())
                .sinkTo(new CountingSink<>(feed, StampScorer.after(1, Patterns::scoreTotal)));
    }

    /** Only what is needed of a record goes through the exchange. */
    static KeyedStream<Sale, Long> keyed(Request request, Feed feed, StreamExecutionEnvironment env) {
        return records(request, feed, env).map(new ToSale()).returns(Sale.class).keyBy(s -> s.key, Types.LONG);
    }

    private static DataStream<Record> records(Request request, Feed feed, StreamExecutionEnvironment env) {
        long keys = request.param("keys", DEFAULT_KEYS);
        return env.fromSource(
                new NumberSource<>(feed, () -> new RecordMaker(feed, keys)),
                WatermarkStrategy.forMonotonousTimestamps(),
                "records",
                TypeInformation.of(Record.class));
    }

    static <T> CountingSink<T> sink(Feed feed, StampScorer.Score<T> score) {
        return new CountingSink<>(feed, StampScorer.ofEvents(score));
    }

    private static void scoreRecord(Record r, Tally t) {
        t.add(1, Rows.record(r));
    }

    private static void scoreSum(KeySum s, Tally t) {
        t.add(1, Rows.sum(s.key, s.sum));
    }

    private static void scoreTotal(Total w, Tally t) {
        t.add(1, Rows.window(w.key, w.start, w.end, w.count, w.sum));
    }

    private static final class ToSale implements MapFunction<Record, Sale> {
        private static final long serialVersionUID = 1L;
        private final Sale sale = new Sale();

        @Override
        public Sale map(Record r) {
            sale.key = r.key;
            sale.value = r.value;
            return sale;
        }
    }

    private static final class Sum extends RichMapFunction<Sale, KeySum> {
        private static final long serialVersionUID = 1L;
        private transient ValueState<Long> sum;
        private transient KeySum result;

        @Override
        public void open(OpenContext context) {
            sum = getRuntimeContext().getState(new ValueStateDescriptor<>("sum", Types.LONG));
            result = new KeySum();
        }

        @Override
        public KeySum map(Sale r) throws Exception {
            Long before = sum.value();
            long now = before == null ? r.value : before + r.value;
            sum.update(now);
            result.key = r.key;
            result.sum = now;
            return result;
        }
    }

    private static final class CountAndSum implements AggregateFunction<Sale, Total, Total> {
        private static final long serialVersionUID = 1L;

        @Override
        public Total createAccumulator() {
            return new Total();
        }

        @Override
        public Total add(Sale r, Total t) {
            t.count++;
            t.sum += r.value;
            return t;
        }

        @Override
        public Total getResult(Total t) {
            return t;
        }

        @Override
        public Total merge(Total a, Total b) {
            a.count += b.count;
            a.sum += b.sum;
            return a;
        }
    }

    private static final class ToTotals extends ProcessWindowFunction<Total, Total, Long, TimeWindow> {
        private static final long serialVersionUID = 1L;

        @Override
        public void process(Long key, Context context, Iterable<Total> totals, Collector<Total> out) {
            Total t = totals.iterator().next();
            t.key = key;
            t.start = context.window().getStart();
            t.end = context.window().getEnd();
            out.collect(t);
        }
    }

    /** What keyed patterns need of a record. */
    public static class Sale implements Serializable {
        private static final long serialVersionUID = 1L;
        public long key;
        public long value;

        public Sale() {}
    }

    /** A row of the keyed sum. */
    public static class KeySum {
        public long key;
        public long sum;

        public KeySum() {}
    }

    /** What came of a key in a window: the state, and a row, of the windows. */
    public static class Total {
        public long key;
        public long start;
        public long end;
        public long count;
        public long sum;

        public Total() {}
    }
}
