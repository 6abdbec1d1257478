package io.weirstream.bench.datastream;

import io.weirstream.bench.datastream.Patterns.Sale;
import io.weirstream.bench.patterns.Rows;
import io.weirstream.bench.run.Feed;
import io.weirstream.bench.run.Request;
import java.util.SplittableRandom;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** The programs that only bench/jars runs. */
public final class JarPrograms {
    private static final int SHUFFLES = 100, VALUE_BYTES = 500;

    private JarPrograms() {}

    /** Shuffles each record by 100 different keys, between two subtasks each. */
    public static void shuffles(Request request, Feed feed, StreamExecutionEnvironment env) {
        DataStream<Sale> sales = Patterns.keyed(request, feed, env);
        for (int i = 0; i < SHUFFLES; i++) {
            sales = sales.keyBy(s -> s.key, Types.LONG).map(s -> {
                s.value += s.key++;
                return s;
            }).returns(Sale.class).setParallelism(2);
        }
        count(sales, feed);
    }

    /** Reads and replaces the value of a random key for each record. The values cannot be compressed. */
    public static void large(Request request, Feed feed, StreamExecutionEnvironment env) {
        count(Patterns.keyed(request, feed, env).map(new Visit()), feed);
    }

    private static void count(DataStream<Sale> sales, Feed feed) {
        sales.sinkTo(Patterns.sink(feed, (s, tally) -> tally.add(1, Rows.sum(s.key, s.value))));
    }

    private static final class Visit extends RichMapFunction<Sale, Sale> {
        private static final long serialVersionUID = 1L;
        private transient ValueState<byte[]> state;

        @Override
        public void open(OpenContext context) {
            state = getRuntimeContext().getState(new ValueStateDescriptor<>("bytes", byte[].class));
        }

        @Override
        public Sale map(Sale s) throws Exception {
            byte[] bytes = state.value();
            if (bytes == null) {
                bytes = new byte[VALUE_BYTES];
                new SplittableRandom(s.key).nextBytes(bytes);
            }
            s.value = ++bytes[(int) (s.key % VALUE_BYTES)];
            state.update(bytes);
            return s;
        }
    }
}
