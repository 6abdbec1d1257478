CREATE TEMPORARY TABLE sink (window_start TIMESTAMP(3), product_id INT, hits BIGINT, sold BIGINT, revenue DECIMAL(38, 2),
  cheapest DECIMAL(10, 2))
  WITH (${sink});
INSERT INTO sink
SELECT window_start, product_id, COUNT(*), COUNT(CASE WHEN kind = 'buy' THEN 1 END), SUM(CASE WHEN kind = 'buy' THEN price ELSE 0 END),
  MIN(price)
FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '5' MINUTE)) GROUP BY window_start, window_end, product_id;
