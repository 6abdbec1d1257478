CREATE TEMPORARY TABLE sink (window_start TIMESTAMP(3), order_id BIGINT, event_id STRING, product_id INT)
  WITH (${sink});
INSERT INTO sink
SELECT o.window_start, o.order_id, c.event_id, c.product_id
FROM (SELECT * FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '5' MINUTE))) o
JOIN (SELECT * FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '5' MINUTE))) c
  ON o.user_id = c.user_id AND o.window_start = c.window_start AND o.window_end = c.window_end;
