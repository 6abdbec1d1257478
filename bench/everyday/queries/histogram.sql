CREATE TEMPORARY TABLE sink (bucket BIGINT, users BIGINT, spent DECIMAL(38, 2), PRIMARY KEY (bucket) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT clicks / 10, COUNT(*), SUM(spent) FROM (SELECT user_id, COUNT(*) AS clicks, SUM(price) AS spent FROM clicks GROUP BY user_id)
GROUP BY clicks / 10;
