CREATE TEMPORARY TABLE sink (ends TIMESTAMP(3), name STRING, uses BIGINT, variants BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT TUMBLE_END(ts, INTERVAL '1' MINUTE), l.name, COUNT(*), COUNT(DISTINCT l.content)
FROM parcels CROSS JOIN UNNEST(labels) AS l (name, content) GROUP BY TUMBLE(ts, INTERVAL '1' MINUTE), l.name;
