CREATE TEMPORARY TABLE sink (event_id STRING, user_id STRING, price DECIMAL(10, 2))
  WITH (${sink});
INSERT INTO sink
SELECT c.event_id, c.user_id, c.price FROM (SELECT * FROM clicks WHERE kind = 'cart') c
LEFT JOIN orders o ON c.user_id = o.user_id AND o.ts BETWEEN c.ts AND c.ts + INTERVAL '15' MINUTE
WHERE o.order_id IS NULL;
