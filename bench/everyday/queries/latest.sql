CREATE TEMPORARY TABLE sink (user_id STRING, kind STRING, ts TIMESTAMP(3), url STRING, PRIMARY KEY (user_id) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT user_id, kind, ts, url FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY user_id ORDER BY ts DESC) AS n FROM clicks) WHERE n = 1;
