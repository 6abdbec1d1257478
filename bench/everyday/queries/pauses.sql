CREATE TEMPORARY TABLE sink (user_id STRING, ts TIMESTAMP(3), seconds INT)
  WITH (${sink});
INSERT INTO sink
SELECT user_id, ts, TIMESTAMPDIFF(SECOND, previous, ts)
FROM (SELECT user_id, ts, LAG(CAST(ts AS TIMESTAMP(3))) OVER (PARTITION BY user_id ORDER BY ts) AS previous FROM clicks);
