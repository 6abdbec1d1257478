CREATE TABLE events (
  id STRING, account INT, url STRING, ms BIGINT, ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts - INTERVAL '2' SECOND
) WITH ($kafka, 'topic' = '$prefix-events', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE payments (
  id STRING, cents INT, ms BIGINT, ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts - INTERVAL '2' SECOND
) WITH ($kafka, 'topic' = '$prefix-payments', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE clean (id STRING, account INT, url STRING, cents INT) WITH ($kafka, 'topic' = '$prefix-clean');

INSERT INTO clean SELECT e.id, e.account, LOWER(e.url), p.cents
FROM events e JOIN payments p ON e.id = p.id AND p.ts BETWEEN e.ts AND e.ts + INTERVAL '10' SECOND
