CREATE TEMPORARY TABLE sink (id BIGINT, customer INT, stage STRING, changed TIMESTAMP(3), term0 STRING, term1 STRING,
  term2 STRING, term3 STRING, term4 STRING, term5 STRING, term6 STRING, term7 STRING, term8 STRING, term9 STRING, term10 STRING,
  term11 STRING, term12 STRING, term13 STRING, fee0 DECIMAL(20, 2), fee1 DECIMAL(20, 2), fee2 DECIMAL(20, 2), fee3 DECIMAL(20, 2),
  fee4 DECIMAL(20, 2), fee5 DECIMAL(20, 2), fee6 DECIMAL(20, 2), fee7 DECIMAL(20, 2), fee8 DECIMAL(20, 2), fee9 DECIMAL(20, 2),
  quota0 BIGINT, quota1 BIGINT, quota2 BIGINT, quota3 BIGINT, quota4 BIGINT, quota5 BIGINT, quota6 BIGINT, quota7 BIGINT)
  WITH (${changes});
INSERT INTO sink
SELECT * FROM contracts;
