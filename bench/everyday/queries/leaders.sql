CREATE TEMPORARY TABLE sink (country STRING, place BIGINT, user_id STRING, clicks BIGINT, PRIMARY KEY (country, place) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT country, place, user_id, clicks FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY country ORDER BY clicks DESC, user_id) AS place
  FROM (SELECT device.country AS country, user_id, COUNT(*) AS clicks FROM clicks GROUP BY device.country, user_id))
WHERE place <= 5;
