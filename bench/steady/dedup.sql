CREATE TABLE events (
  id STRING, account INT, url STRING, cents INT, ms BIGINT,
  arrived AS PROCTIME(), ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts - INTERVAL '2' SECOND
) WITH ($kafka, 'topic' = '$prefix-events', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE clean (id STRING, account INT, url STRING, cents INT) WITH ($kafka, 'topic' = '$prefix-clean');

CREATE TABLE sums (account INT, since TIMESTAMP(3), cents INT) WITH ($kafka, 'topic' = '$prefix-sums');

EXECUTE STATEMENT SET BEGIN
  INSERT INTO clean SELECT id, account, LOWER(url), cents
  FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY arrived) AS n FROM events) WHERE n = 1;
  INSERT INTO sums SELECT account, window_start, SUM(cents)
  FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY account, window_start, window_end;
END
