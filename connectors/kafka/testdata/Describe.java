import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Creates two topics, and prints the partitions of another with their end offsets. Arguments: a broker's address and the topic. */
public class Describe {
  public static void main(String[] args) throws Exception {
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", args[0]))) {
      var compacted = new NewTopic("compacted", 2, (short) 1).configs(Map.of("cleanup.policy", "compact"));
      admin.createTopics(List.of(new NewTopic("plain", 1, (short) 1), compacted)).all().get();
      var committed = admin.listConsumerGroupOffsets("group").partitionsToOffsetAndMetadata().get();
      for (var p : admin.describeTopics(List.of(args[1])).allTopicNames().get().get(args[1]).partitions()) {
        var partition = new TopicPartition(args[1], p.partition());
        var end = admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get();
        System.out.println(partition + " ends at " + end.offset() + ", committed " + committed.get(partition));
      }
    }
  }
}
