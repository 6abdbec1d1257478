import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.util.Properties;

/** Reads changes with Debezium's embedded engine, and discards them without serializing them. It prints their number after each batch. */
public class Changes {
  private static long count;

  /** The arguments are the server's port, the database, and the slot. */
  public static void main(String[] args) {
    Properties p = new Properties();
    p.put("name", "bench");
    p.put("topic.prefix", "bench");
    p.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
    p.put("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");
    p.put("database.hostname", "127.0.0.1");
    p.put("database.port", args[0]);
    p.put("database.user", "postgres");
    p.put("database.dbname", args[1]);
    p.put("slot.name", args[2]);
    p.put("plugin.name", "pgoutput");
    p.put("snapshot.mode", "no_data");
    p.put("tombstones.on.delete", "false");
    p.put("poll.interval.ms", "10");
    DebeziumEngine.create(Connect.class)
        .using(p)
        .notifying((records, committer) -> {
          if (!records.isEmpty()) {
            committer.markProcessed(records.get(records.size() - 1));
            count += records.size();
            System.out.println(count);
          }
          committer.markBatchFinished();
        })
        .using((success, message, error) -> {
          System.err.println(message + ": " + error);
          System.exit(1);
        })
        .build()
        .run();
  }
}
