CREATE TABLE events (id STRING, account INT, url STRING, cents INT, ms BIGINT)
WITH ($kafka, 'topic' = '$prefix-events', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE clean (id STRING, account INT, url STRING, cents INT) WITH ($kafka, 'topic' = '$prefix-clean');

INSERT INTO clean SELECT id, account, LOWER(url), cents FROM events WHERE cents >= 500
