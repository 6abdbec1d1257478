import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.source.hybrid.HybridSource;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.connector.file.sink.compactor.ConcatFileCompactor;
import org.apache.flink.connector.file.sink.compactor.FileCompactStrategy;
import org.apache.flink.connector.file.src.FileSource;
import org.apache.flink.connector.file.src.reader.TextLineInputFormat;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.util.OutputTag;

/** Many bounded pipelines in one job. They print their results, or write them below out in the directory that is the argument. */
public class Pipelines {
    private static final OutputTag<Long> LATE = new OutputTag<>("late") {};

    static class Print implements Legacy.Sink<String> {
        @Override
        public void invoke(String line) {
            System.out.println(line);
        }
    }

    /** Has a watermark after each record, and every tenth record is late. */
    static class Disorder implements Legacy.Source<Long> {
        @Override
        public void run(SourceContext<Long> ctx) {
            for (long n = 100; n < 400; n++) {
                ctx.collectWithTimestamp(n, n % 10 == 0 ? n - n % 70 : n);
                ctx.emitWatermark(new Watermark(n));
            }
        }

        @Override
        public void cancel() {}
    }

    static class Surroundings extends RichMapFunction<Long, String> {
        @Override
        public String map(Long n) throws Exception {
            RuntimeContext context = getRuntimeContext();
            return n + " " + context.getTaskInfo().getIndexOfThisSubtask() + " " + context.getGlobalJobParameters()
                + context.getDistributedCache().getFile("file").length() + " " + context.getDistributedCache().getFile("dir").list().length;
        }
    }

    static class Expiring extends RichMapFunction<Long, String> {
        @Override
        public String map(Long n) throws Exception {
            var declared = new ValueStateDescriptor<>("last", Long.class);
            declared.enableTimeToLive(StateTtlConfig.newBuilder(Duration.ofMillis(1)).build());
            Long last = getRuntimeContext().getState(declared).value();
            getRuntimeContext().getState(declared).update(n);
            Thread.sleep(5);
            return n + " " + last;
        }
    }

    static void show(String name, DataStream<?> stream) {
        Stateful.named(name, stream).addSink(new Print());
    }

    static FileSink.DefaultRowFormatBuilder<String> files(String dir) {
        return FileSink.forRowFormat(new Path(dir), new SimpleStringEncoder<String>()).withRollingPolicy(OnCheckpointRollingPolicy.build());
    }

    static FileSource<String> lines(String dir) {
        return FileSource.forRecordStreamFormat(new TextLineInputFormat(), new Path(dir)).build();
    }

    static int serveOnce(String text) throws IOException {
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        new Thread(new FutureTask<>(() -> {
            try (server; Socket client = server.accept()) {
                client.getOutputStream().write(text.getBytes());
                return null;
            }
        })).start();
        return server.getLocalPort();
    }

    public static void main(String[] args) throws Exception {
        String dir = args[0];
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings());
        env.setParallelism(2).enableCheckpointing(1000);
        env.registerCachedFile(dir + "/in/0", "file");
        env.registerCachedFile(dir + "/in", "dir");
        env.getConfig().setGlobalJobParameters(Configuration.fromMap(Map.of("a", "b")));
        var times = WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((n, t) -> 10 * n);
        Stateful.of(env.fromSource(new NumberSequenceSource(0, 2999), times, "events").setParallelism(1)).addSink(new Print());

        DataStream<String> lines = env.fromSource(lines(dir + "/in"), WatermarkStrategy.noWatermarks(), "lines");
        Stateful.named("FileSink", lines).sinkTo(files(dir + "/out/plain").build());
        Stateful.named("unchained", lines).sinkTo(files(dir + "/out/unchained").build()).disableChaining();
        Stateful.named("compacted", lines).sinkTo(files(dir + "/out/compacted")
            .enableCompact(FileCompactStrategy.Builder.newBuilder().setSizeThreshold(1 << 20).build(), new ConcatFileCompactor()).build())
            .uid("compacted");
        show("hybrid", env.fromSource(HybridSource.builder(lines(dir + "/in/0")).addSource(lines(dir + "/in/1")).build(),
            WatermarkStrategy.noWatermarks(), "hybrid", Types.STRING));
        show("empty", env.fromSource(lines(dir + "/empty"), WatermarkStrategy.noWatermarks(), "empty"));
        show("aligned", env.fromSource(new DataGeneratorSource<>(n -> n, 200, RateLimiterStrategy.perSecond(200), Types.LONG),
            times.withWatermarkAlignment("group", Duration.ofMillis(300), Duration.ofMillis(100)), "aligned"));
        show("fromCollection", env.fromCollection(List.of("a", "ü", "")));
        show("socket", env.socketTextStream("127.0.0.1", serveOnce("one\ntwo\n")));
        show("wide", env.fromData(9 << 20).map("x"::repeat).rebalance().map(String::length));
        show("partitionCustom", env.fromSequence(0, 9).partitionCustom((Long n, int all) -> (int) (n / 3 % all), n -> n)
            .map(new Surroundings()));
        show("expired", env.fromSequence(1, 4).keyBy(n -> 0).map(new Expiring()));
        var windows = env.addSource(new Disorder()).windowAll(TumblingEventTimeWindows.of(Duration.ofMillis(20)))
            .allowedLateness(Duration.ofMillis(20)).sideOutputLateData(LATE).reduce(Long::sum);
        show("lateness", windows);
        show("sideOutput", windows.getSideOutput(LATE));
        Legacy.pipelines(env, dir);
        env.execute();
    }
}
