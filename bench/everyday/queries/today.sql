CREATE TEMPORARY TABLE sink (until_time STRING, country STRING, hits BIGINT, visitors BIGINT, buyers BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT DATE_FORMAT(window_end, 'HH:mm'), device.country, COUNT(*), COUNT(DISTINCT user_id),
  COUNT(DISTINCT user_id) FILTER (WHERE kind = 'buy')
FROM TABLE(CUMULATE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE, INTERVAL '1' DAY))
GROUP BY window_start, window_end, device.country;
