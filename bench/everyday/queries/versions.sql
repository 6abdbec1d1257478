CREATE TEMPORARY TABLE sink (event_id STRING, user_id STRING, last_order BIGINT, last_amount DECIMAL(10, 2))
  WITH (${sink});
CREATE TEMPORARY VIEW last_orders AS
SELECT user_id, order_id, amount, ts FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY user_id ORDER BY ts DESC) AS n FROM orders)
WHERE n = 1;
INSERT INTO sink
SELECT c.event_id, c.user_id, o.order_id, o.amount
FROM clicks c LEFT JOIN last_orders FOR SYSTEM_TIME AS OF c.ts AS o ON c.user_id = o.user_id;
