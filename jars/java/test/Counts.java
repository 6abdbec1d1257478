import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.util.Collector;

/** Counts events by key and second with timers, and sums the counts in windows. Event n has the key n % 20 and the time 10 n. */
public class Counts {
    private static final CountDownLatch FIRST_LINES = new CountDownLatch(20);

    public static class Count {
        public long group, window, events, total;

        @Override
        public String toString() {
            return group + "," + window + "," + events + "," + total;
        }
    }

    static class PerSecond extends KeyedProcessFunction<Long, Long, Count> {
        private MapState<Long, Long> seconds() {
            return getRuntimeContext().getMapState(new MapStateDescriptor<>("seconds", Long.class, Long.class));
        }

        @Override
        public void processElement(Long n, Context ctx, Collector<Count> out) throws Exception {
            long end = ctx.timestamp() / 1000 * 1000 + 999;
            seconds().put(end, seconds().contains(end) ? seconds().get(end) + 1 : 1);
            ctx.timerService().registerEventTimeTimer(end);
        }

        @Override
        public void onTimer(long end, OnTimerContext ctx, Collector<Count> out) throws Exception {
            ValueState<Long> total = getRuntimeContext().getState(new ValueStateDescriptor<>("total", Long.class));
            Count c = new Count();
            c.group = ctx.getCurrentKey() % 5;
            c.window = end / 2000;
            c.events = seconds().get(end);
            c.total = c.events + (total.value() == null ? 0 : total.value());
            total.update(c.total);
            seconds().remove(end);
            out.collect(c);
        }
    }

    static DataStream<String> count(DataStream<Long> events) {
        return events.keyBy(n -> n % 20).process(new PerSecond()).keyBy(c -> c.group)
            .window(TumblingEventTimeWindows.of(Duration.ofSeconds(2))).reduce((a, b) -> {
                a.events += b.events;
                a.total += b.total;
                return a;
            }).map(Count::toString);
    }

    /** The first argument is a broker. With a directory as the second, the JVM dies after a savepoint whose transactions are open. */
    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings());
        env.enableCheckpointing(1000);
        if (args.length > 1) {
            env.setParallelism(2).enableCheckpointing(Integer.MAX_VALUE);
        }
        KafkaSource<String> source = KafkaSource.<String>builder().setBootstrapServers(args[0]).setTopics("events").setGroupId("counts")
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        count(env.fromSource(source, WatermarkStrategy.forMonotonousTimestamps(), "events").map(Long::valueOf)).map(line -> {
            FIRST_LINES.countDown();
            return line;
        }).sinkTo(KafkaSink.<String>builder().setBootstrapServers(args[0]).setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("counts").setProperty("transaction.timeout.ms", "600000")
            .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("counts")
                .setValueSerializationSchema(new SimpleStringSchema()).build()).build());
        JobClient job = env.executeAsync("counts");
        if (args.length > 1) {
            FIRST_LINES.await();
            while (job.triggerSavepoint(args[1], SavepointFormatType.CANONICAL).thenAccept(Counts::die).handle((none, e) -> true).get()) {
                Thread.sleep(1000); // a task is still starting
            }
        }
    }

    private static void die(String savepoint) {
        System.out.println("savepoint=" + savepoint);
        Runtime.getRuntime().halt(0);
    }
}
