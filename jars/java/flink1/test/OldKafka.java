import java.io.File;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaConsumer;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaProducer;
import org.apache.flink.streaming.connectors.kafka.KafkaSerializationSchema;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Passes numbers through both sinks and both sources of Kafka's connector for 1.16. The arguments are the broker and a directory. */
public class OldKafka {
    private static final long LAST = 999;

    static class UpToLast extends SimpleStringSchema {
        @Override
        public boolean isEndOfStream(String value) {
            return Long.parseLong(value) == LAST;
        }
    }

    public static void main(String[] args) throws Exception {
        Properties kafka = new Properties();
        kafka.put("bootstrap.servers", args[0]);
        kafka.put("group.id", "old");
        kafka.put("isolation.level", "read_committed");
        kafka.put("transaction.timeout.ms", "600000");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(3_600_000);
        KafkaSerializationSchema<Long> failingOnce = (n, time) -> {
            if (n == LAST && new File(args[1], "failed").mkdir()) {
                throw new IllegalStateException("failing once");
            }
            return new ProducerRecord<>("first", n.toString().getBytes());
        };
        env.fromSequence(0, LAST).addSink(
            new FlinkKafkaProducer<>("first", failingOnce, (Properties) kafka.clone(), FlinkKafkaProducer.Semantic.EXACTLY_ONCE, 3));
        env.execute();

        env.addSource(new FlinkKafkaConsumer<>("first", new UpToLast(), (Properties) kafka.clone()).setStartFromEarliest()
                .assignTimestampsAndWatermarks(WatermarkStrategy.forMonotonousTimestamps()))
            .sinkTo(KafkaSink.<String>builder().setKafkaProducerConfig(kafka).setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("second")
                    .setValueSerializationSchema(new SimpleStringSchema()).build()).build());
        env.execute();

        env.fromSource(KafkaSource.<String>builder().setProperties(kafka).setTopics("second").setBounded(OffsetsInitializer.latest())
            .setValueOnlyDeserializer(new SimpleStringSchema()).build(), WatermarkStrategy.noWatermarks(), "second")
            .executeAndCollect().forEachRemaining(System.out::println);
    }
}
