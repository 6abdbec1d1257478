CREATE TEMPORARY TABLE sink (window_start TIMESTAMP(3), visitors BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT window_start, COUNT(DISTINCT user_id) FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' DAY))
GROUP BY window_start, window_end;
