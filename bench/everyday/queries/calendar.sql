CREATE TEMPORARY TABLE sink (event_id STRING, dt STRING, hr BIGINT, weekday BIGINT, tokyo STRING, epoch BIGINT, slot STRING, due DATE,
  gross DECIMAL(12, 2))
  WITH (${sink});
INSERT INTO sink
SELECT event_id, DATE_FORMAT(ts, 'yyyy-MM-dd'), HOUR(ts), DAYOFWEEK(ts),
  CONVERT_TZ(DATE_FORMAT(ts, 'yyyy-MM-dd HH:mm:ss'), 'UTC', 'Asia/Tokyo'), UNIX_TIMESTAMP(CAST(ts AS STRING)),
  FROM_UNIXTIME(UNIX_TIMESTAMP(CAST(ts AS STRING)) / 600 * 600, 'HH:mm'), CAST(TIMESTAMPADD(DAY, 14, ts) AS DATE),
  CAST(ROUND(price * 1.19, 2) AS DECIMAL(12, 2))
FROM clicks;
