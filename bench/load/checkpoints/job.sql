CREATE TEMPORARY TABLE orders (customer BIGINT, cents BIGINT, remark STRING)
WITH ('connector' = 'filesystem', 'path' = '${INPUT}', 'format' = 'json');

CREATE TEMPORARY TABLE signatures (customer BIGINT, signature STRING) WITH ('connector' = 'blackhole');

INSERT INTO signatures
SELECT customer, MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(MD5(REPEAT(
  MD5(CAST(placed AS STRING) || CAST(spent AS STRING) || remark),
  4000)), 4000)), 4000)), 4000)), 4000)), 4000)), 4000)), 4000))
FROM (SELECT customer, COUNT(*) AS placed, SUM(cents) AS spent, MAX(remark) AS remark FROM orders GROUP BY customer);
