CREATE TABLE events (id STRING, account INT, url STRING, cents INT, arrived AS PROCTIME())
WITH ($kafka, 'topic' = '$prefix-events', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE clean (id STRING, account INT, url STRING, cents INT) WITH ($kafka, 'topic' = '$prefix-clean');

INSERT INTO clean SELECT id, account, LOWER(url), cents
FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY arrived) AS n FROM events) WHERE n = 1
