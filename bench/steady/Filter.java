import java.util.Locale;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** filter.sql as a DataStream program. Its arguments are the broker, the prefix of the topics, and the parallelism. */
public class Filter {
  public static void main(String[] args) throws Exception {
    var loopback = new Configuration();
    for (String key : new String[] {"rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host"}) {
      loopback.setString(key, "127.0.0.1");
    }
    var env = StreamExecutionEnvironment.getExecutionEnvironment(loopback);
    env.setParallelism(Integer.parseInt(args[2])).enableCheckpointing(10_000);
    var text = new SimpleStringSchema();
    var events = KafkaSource.<String>builder().setBootstrapServers(args[0]).setTopics(args[1] + "-events").setGroupId(args[1]);
    var clean = KafkaRecordSerializationSchema.<String>builder().setTopic(args[1] + "-clean").setValueSerializationSchema(text).build();
    var sink = KafkaSink.<String>builder().setBootstrapServers(args[0]).setRecordSerializer(clean);
    env.fromSource(events.setValueOnlyDeserializer(text).build(), WatermarkStrategy.noWatermarks(), "events")
        .map(event -> event.substring(0, event.indexOf(",\"ms\":")))
        .filter(row -> Integer.parseInt(row.substring(row.lastIndexOf(':') + 1)) >= 500)
        .map(row -> row.toLowerCase(Locale.ROOT) + "}")
        .sinkTo(sink.setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE).build());
    env.execute("filter");
  }
}
