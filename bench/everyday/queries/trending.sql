CREATE TEMPORARY TABLE sink (window_end TIMESTAMP(3), product_id INT, hits BIGINT, place BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT window_end, product_id, hits, place FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY hits DESC, product_id) AS place FROM (
    SELECT window_start, window_end, product_id, COUNT(*) AS hits
    FROM TABLE(HOP(TABLE clicks, DESCRIPTOR(ts), INTERVAL '5' MINUTE, INTERVAL '1' HOUR)) WHERE kind = 'view'
    GROUP BY window_start, window_end, product_id))
WHERE place <= 10;
