CREATE TEMPORARY TABLE sink (user_id STRING, started TIMESTAMP(3), seconds INT, clicks BIGINT, products BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT user_id, window_start, TIMESTAMPDIFF(SECOND, window_start, window_end), COUNT(*), COUNT(DISTINCT product_id)
FROM TABLE(SESSION(TABLE clicks PARTITION BY user_id, DESCRIPTOR(ts), INTERVAL '5' MINUTE)) GROUP BY user_id, window_start, window_end;
