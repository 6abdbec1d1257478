import java.io.File;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource.NumberSequenceSplit;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;

/** Streams with idleness that are backpressured for longer than its timeout, and one that is really idle. The argument is a directory. */
public class Stalled {
    private static final int RECORDS = 3000;
    private static final WatermarkStrategy<Long> TIMES = WatermarkStrategy.<Long>forMonotonousTimestamps()
        .withTimestampAssigner((n, t) -> n).withIdleness(Duration.ofSeconds(3));

    /** Has two splits, and reads all of the first before it turns to the second. With a file, it then waits for that to exist. */
    static class InTurn extends NumberSequenceSource {
        private final File awaited;

        InTurn(File awaited) {
            super(0, 1);
            this.awaited = awaited;
        }

        @Override
        public SourceReader<Long, NumberSequenceSplit> createReader(SourceReaderContext context) {
            return new SourceReader<>() {
                private long next;

                public InputStatus pollNext(ReaderOutput<Long> output) {
                    if (next == 2 * RECORDS) {
                        return awaited == null || awaited.exists() ? InputStatus.END_OF_INPUT : InputStatus.NOTHING_AVAILABLE;
                    }
                    var splits = List.of(output.createOutputForSplit("first"), output.createOutputForSplit("second"));
                    splits.get((int) next / RECORDS).collect(next++ % RECORDS);
                    return InputStatus.MORE_AVAILABLE;
                }

                public CompletableFuture<Void> isAvailable() {
                    return new CompletableFuture<Void>().completeOnTimeout(null, 100, TimeUnit.MILLISECONDS);
                }

                public List<NumberSequenceSplit> snapshotState(long checkpoint) {
                    return List.of();
                }

                public void start() {}

                public void addSplits(List<NumberSequenceSplit> splits) {}

                public void notifyNoMoreSplits() {}

                public void close() {}
            };
        }
    }

    /** Prints how many records were late, and whether its input was idle, which it also marks with a file. */
    static class Watch extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        private final File idle;
        private final boolean countsLate;
        private long watermark = Long.MIN_VALUE;
        private int late;

        Watch(File idle, boolean countsLate) {
            this.idle = idle;
            this.countsLate = countsLate;
            Legacy.chain(this);
        }

        @Override
        public void processElement(StreamRecord<Long> record) {
            late += countsLate && record.getTimestamp() <= watermark ? 1 : 0;
            output.collect(record);
        }

        @Override
        public void processWatermark(Watermark next) {
            watermark = next.getTimestamp();
        }

        @Override
        public void processWatermarkStatus(WatermarkStatus status) throws Exception {
            if (status.isIdle()) {
                idle.createNewFile();
            }
        }

        @Override
        public void finish() {
            System.out.println(idle.getName() + ": " + late + " late, idle " + idle.exists());
        }
    }

    /** Sends large records to a consumer that sleeps for so many milliseconds at every so many of them. */
    private static void consume(DataStream<Long> numbers, int every, int millis) {
        numbers.map(n -> new long[] {n}).map(n -> Arrays.copyOf(n, 2000)).rebalance().map(n -> {
            Thread.sleep(n[0] % every == 0 ? millis : 0);
            return 0;
        });
    }

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment();
        File splits = new File(args[0], "splits"), assigner = new File(args[0], "assigner"), silent = new File(args[0], "silent");
        consume(env.fromSource(new InTurn(null), TIMES, "splits").transform("watch", Types.LONG, new Watch(splits, true)), 10, 20);
        consume(env.fromSequence(0, RECORDS).rebalance().assignTimestampsAndWatermarks(TIMES)
            .transform("watch", Types.LONG, new Watch(assigner, true)), 2 * RECORDS, 6000);
        env.fromSource(new InTurn(silent), TIMES, "silent").transform("watch", Types.LONG, new Watch(silent, false));
        env.execute();
    }
}
