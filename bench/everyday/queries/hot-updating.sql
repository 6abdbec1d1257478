CREATE TEMPORARY TABLE sink (clicks BIGINT, total DECIMAL(38, 2))
  WITH (${changelog});
INSERT INTO sink
SELECT COUNT(*), SUM(price) FROM clicks;
