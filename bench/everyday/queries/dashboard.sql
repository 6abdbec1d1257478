CREATE TEMPORARY TABLE sink (dt STRING, country STRING, hits BIGINT, visitors BIGINT, mobile BIGINT, buyers BIGINT,
  revenue DECIMAL(38, 2), PRIMARY KEY (dt, country) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT DATE_FORMAT(ts, 'yyyyMMdd'), device.country, COUNT(*), COUNT(DISTINCT user_id),
  COUNT(DISTINCT user_id) FILTER (WHERE device.mobile), COUNT(DISTINCT user_id) FILTER (WHERE kind = 'buy'),
  SUM(price) FILTER (WHERE kind = 'buy')
FROM clicks GROUP BY DATE_FORMAT(ts, 'yyyyMMdd'), device.country;
