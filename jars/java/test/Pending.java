import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** A sink that prints what it commits. With a directory, the job writes and waits. With a savepoint too, it has no input. */
public class Pending implements Legacy.NewSink<String>, SupportsCommitter<String> {
    record Words(File written) implements Legacy.Source<String> {
        @Override
        public void run(SourceContext<String> ctx) throws IOException, InterruptedException {
            if (!written.exists()) {
                List.of("a", "b", "c").forEach(ctx::collect);
                written.createNewFile();
                Thread.sleep(Long.MAX_VALUE);
            }
        }

        @Override
        public void cancel() {}
    }

    @Override
    public SinkWriter<String> createWriter(WriterInitContext context) {
        List<String> open = new ArrayList<>();
        return new CommittingSinkWriter<String, String>() {
            public void write(String word, Context ctx) {
                open.add(word);
            }

            public Collection<String> prepareCommit() {
                List<String> prepared = List.copyOf(open);
                open.clear();
                return prepared;
            }

            public void flush(boolean end) {}

            public void close() {}
        };
    }

    @Override
    public Committer<String> createCommitter(CommitterInitContext context) {
        return new Committer<>() {
            public void commit(Collection<CommitRequest<String>> requests) {
                requests.forEach(request -> System.out.println("committed " + request.getCommittable()));
            }

            public void close() {}
        };
    }

    @Override
    public SimpleVersionedSerializer<String> getCommittableSerializer() {
        return new SimpleVersionedSerializer<>() {
            public int getVersion() {
                return 1;
            }

            public byte[] serialize(String word) {
                return word.getBytes(StandardCharsets.UTF_8);
            }

            public String deserialize(int version, byte[] word) {
                return new String(word, StandardCharsets.UTF_8);
            }
        };
    }

    public static void main(String[] args) throws Exception {
        Configuration settings = Oracle.settings();
        settings.setString("restart-strategy.type", "none");
        if (args.length > 1) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, args[1]);
        }
        var env = StreamExecutionEnvironment.getExecutionEnvironment(settings).enableCheckpointing(args.length > 1 ? 100 : 3_600_000);
        env.setParallelism(1 + args.length).addSource(new Words(new File(args[0], "written"))).sinkTo(new Pending());
        env.execute("pending");
    }
}
