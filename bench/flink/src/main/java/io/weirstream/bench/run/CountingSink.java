package io.weirstream.bench.run;

import io.weirstream.bench.nexmark.Generator;
import java.io.IOException;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;

/**
 * Counts rows, sums their hashes up, and in a latency run takes their latencies. It keeps no rows, and nothing over a restart:
 * jobs here fail rather than restart.
 */
public final class CountingSink<T> implements Sink<T> {
    private static final long serialVersionUID = 1L;

    private final Feed feed;
    private final Scorer<T> scorer;

    public CountingSink(Feed feed, Scorer<T> scorer) {
        this.feed = feed;
        this.scorer = scorer;
    }

    @Override
    public SinkWriter<T> createWriter(WriterInitContext context) throws IOException {
        return feed.offered() > 0 ? new TimingWriter<>(feed, scorer) : new CountingWriter<>(feed, scorer);
    }

    private static class CountingWriter<T> implements SinkWriter<T> {
        final Feed feed;
        final Run run;
        final Scorer<T> scorer;
        private final Tally tally = new Tally();
        private boolean taken;

        CountingWriter(Feed feed, Scorer<T> scorer) {
            this.feed = feed;
            this.run = Run.named(feed.run());
            this.scorer = scorer;
        }

        @Override
        public void write(T row, Context context) {
            scorer.score(row, tally);
        }

        @Override
        public void flush(boolean endOfInput) {
            if (endOfInput && !taken) {
                taken = true;
                run.take(tally, latencies());
                if (feed.run().equals(JarJob.RUN)) {
                    System.out.println(tally.count + " rows with the hash " + tally.hash);
                }
            }
        }

        Histogram latencies() {
            return null;
        }

        @Override
        public void close() {}
    }

    private static final class TimingWriter<T> extends CountingWriter<T> {
        private final Histogram latencies = new Histogram();

        TimingWriter(Feed feed, Scorer<T> scorer) {
            super(feed, scorer);
        }

        @Override
        public void write(T row, Context context) {
            super.write(row, context);
            Long timestamp = context.timestamp();
            long needs = scorer.needs(row, timestamp == null ? Long.MIN_VALUE : timestamp);
            if (needs == Scorer.NOTHING) {
                return;
            }
            long event = Generator.firstAt(needs, feed.rate());
            // Not those of the first tenth: the job is still warming up. Nor those that came only because the input ended.
            if (event >= feed.events() / 10 && event < feed.events()) {
                latencies.add(System.nanoTime() - run.dueAt(event, feed.offered()));
            }
        }

        @Override
        Histogram latencies() {
            return latencies;
        }
    }
}
