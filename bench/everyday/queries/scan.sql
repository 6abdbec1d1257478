CREATE TEMPORARY TABLE sink (event_id STRING, price DECIMAL(10, 2))
  WITH (${sink});
INSERT INTO sink
SELECT event_id, price FROM clicks WHERE kind = 'buy' AND price > 499;
