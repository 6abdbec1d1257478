CREATE TEMPORARY TABLE sink (customer INT, stage STRING, fee0 DECIMAL(38, 2), fee1 DECIMAL(38, 2), fee2 DECIMAL(38, 2),
  fee3 DECIMAL(38, 2), fee4 DECIMAL(38, 2), fee5 DECIMAL(38, 2), fee6 DECIMAL(38, 2), fee7 DECIMAL(38, 2), mean DECIMAL(38, 6),
  top DECIMAL(20, 2), PRIMARY KEY (customer, stage) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT customer, stage, SUM(fee0), SUM(fee1), SUM(fee2), SUM(fee3), SUM(fee4), SUM(fee5), SUM(fee6), SUM(fee7), AVG(fee8),
  MAX(fee9)
FROM contracts GROUP BY customer, stage;
