CREATE TEMPORARY TABLE sold (event_id STRING, user_id STRING, price DECIMAL(10, 2))
  WITH (${sink});
CREATE TEMPORARY TABLE slow (event_id STRING, url STRING, load_ms INT)
  WITH (${sink});
CREATE TEMPORARY TABLE minutes (window_start TIMESTAMP(3), kind STRING, clicks BIGINT)
  WITH (${sink});
EXECUTE STATEMENT SET BEGIN
  INSERT INTO sold SELECT event_id, user_id, price FROM clicks WHERE kind IN ('cart', 'buy');
  INSERT INTO slow SELECT * FROM (SELECT event_id, url, JSON_VALUE(extra, '$.load_ms' RETURNING INTEGER) AS load_ms FROM clicks)
    WHERE load_ms > 1500;
  INSERT INTO minutes SELECT window_start, kind, COUNT(*) FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
    GROUP BY window_start, window_end, kind;
END;
