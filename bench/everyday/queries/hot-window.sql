CREATE TEMPORARY TABLE sink (window_start TIMESTAMP(3), clicks BIGINT, total DECIMAL(38, 2))
  WITH (${sink});
INSERT INTO sink
SELECT window_start, COUNT(*), SUM(price) FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' DAY))
GROUP BY window_start, window_end;
