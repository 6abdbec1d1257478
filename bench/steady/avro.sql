CREATE TABLE events (id STRING NOT NULL, account INT NOT NULL, url STRING NOT NULL, cents INT NOT NULL, ms BIGINT NOT NULL) WITH (
  $kafka, 'avro-confluent.url' = '$registry',
  'topic' = '$prefix-events', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix'
);

CREATE TABLE clean (id STRING NOT NULL, account INT NOT NULL, url STRING NOT NULL, cents INT NOT NULL) WITH (
  $kafka, 'avro-confluent.url' = '$registry', 'topic' = '$prefix-clean',
  'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '$prefix', 'properties.transaction.timeout.ms' = '600000'
);

INSERT INTO clean SELECT id, account, LOWER(url), cents FROM events
