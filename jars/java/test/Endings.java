import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.io.DelimitedInputFormat;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.connector.sink2.CommittableMessage;
import org.apache.flink.streaming.api.connector.sink2.StandardSinkTopologies;
import org.apache.flink.streaming.api.connector.sink2.SupportsPostCommitTopology;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.async.AsyncFunction;
import org.apache.flink.streaming.api.functions.async.ResultFuture;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;

/** Prints results that depend on what operators emit at the end of their input, in both modes. The argument is a directory. */
public class Endings {
    /** Commits each record, and then again in a global committer. */
    record Marked(String dir) implements Legacy.NewSink<Long>, SupportsCommitter<Long>, SupportsPostCommitTopology<Long> {
        @Override
        public SinkWriter<Long> createWriter(WriterInitContext context) {
            return new CommittingSinkWriter<Long, Long>() {
                private final List<Long> pending = new ArrayList<>();

                @Override
                public void write(Long n, Context unused) {
                    pending.add(n);
                }

                @Override
                public Collection<Long> prepareCommit() {
                    List<Long> all = List.copyOf(pending);
                    pending.clear();
                    return all;
                }

                @Override
                public void flush(boolean last) {}

                @Override
                public void close() {}
            };
        }

        @Override
        public Committer<Long> createCommitter(CommitterInitContext context) {
            return new Marks(dir, false);
        }

        @Override
        public SimpleVersionedSerializer<Long> getCommittableSerializer() {
            return new Digits();
        }

        @Override
        public void addPostCommitTopology(DataStream<CommittableMessage<Long>> committed) {
            StandardSinkTopologies.addGlobalCommitter(committed, () -> new Marks(dir, true), Digits::new);
        }
    }

    /** A commit creates a file. The global one fails once if there is the file fail, and otherwise writes whether it finds the first. */
    record Marks(String dir, boolean global) implements Committer<Long> {
        @Override
        public void commit(Collection<CommitRequest<Long>> requests) throws IOException {
            for (CommitRequest<Long> request : requests) {
                Path file = Files.createDirectories(Path.of(dir, "out")).resolve("" + request.getCommittable());
                if (global && Files.deleteIfExists(Path.of(dir, "fail"))) {
                    throw new IOException("failing once");
                }
                Files.writeString(file, global ? file.getFileName() + " was committed: " + Files.exists(file) + "\n" : "");
            }
        }

        @Override
        public void close() {}
    }

    static class Digits implements SimpleVersionedSerializer<Long> {
        @Override
        public int getVersion() {
            return 1;
        }

        @Override
        public byte[] serialize(Long n) {
            return n.toString().getBytes();
        }

        @Override
        public Long deserialize(int version, byte[] digits) {
            return Long.valueOf(new String(digits));
        }
    }

    static class Slow implements AsyncFunction<Long, Long> {
        @Override
        public void asyncInvoke(Long n, ResultFuture<Long> result) {
            CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS).execute(() -> result.complete(List.of(n)));
        }
    }

    static class Lines extends DelimitedInputFormat<Long> {
        @Override
        public Long readRecord(Long reuse, byte[] bytes, int from, int length) {
            return Long.valueOf(new String(bytes, from, length));
        }
    }

    static DataStream<Long> timed(DataStream<Long> numbers) {
        return numbers.assignTimestampsAndWatermarks(WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((n, t) -> n));
    }

    public static void main(String[] args) throws Exception {
        Path file = Files.write(Path.of(args[0], "numbers"), IntStream.range(0, 500_000).mapToObj(String::valueOf).toList());
        for (RuntimeExecutionMode mode : List.of(RuntimeExecutionMode.STREAMING, RuntimeExecutionMode.BATCH)) {
            var env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setRuntimeMode(mode).setParallelism(1);
            var minutes = TumblingEventTimeWindows.of(Duration.ofMinutes(1));
            timed(env.readFile(new Lines(), file.toString())).keyBy(n -> n % 2).window(minutes).sum(0).print(mode + " file");
            AsyncDataStream.orderedWait(timed(env.fromSequence(1, 50)), new Slow(), 1, TimeUnit.MINUTES)
                .keyBy(n -> n % 2).window(minutes).sum(0).print(mode + " async");
            env.execute();
            long first = 100 * mode.ordinal();
            env.setParallelism(3).enableCheckpointing(100).fromSequence(first, first + 19).sinkTo(new Marked(args[0]));
            env.execute();
        }
    }
}
