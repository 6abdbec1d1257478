CREATE TEMPORARY TABLE sink (user_id STRING, started TIMESTAMP(3), steps STRING, clicks BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT user_id, TUMBLE_START(ts, INTERVAL '30' MINUTE), LISTAGG(kind, '>'), COUNT(*)
FROM clicks GROUP BY user_id, TUMBLE(ts, INTERVAL '30' MINUTE);
