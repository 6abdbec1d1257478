CREATE TEMPORARY TABLE sink (product_id INT, event_id STRING, user_id STRING, price DECIMAL(10, 2))
  WITH (${changelog});
INSERT INTO sink
SELECT product_id, event_id, user_id, price FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY product_id ORDER BY price DESC, event_id) AS place FROM clicks)
WHERE place <= 3;
