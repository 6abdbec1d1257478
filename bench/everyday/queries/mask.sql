CREATE TEMPORARY TABLE sink (id STRING, visitor STRING, masked STRING, page STRING, agent STRING, label STRING)
  WITH (${sink});
INSERT INTO sink
SELECT MD5(CONCAT_WS('|', event_id, kind)), SHA256(user_id), CONCAT(LEFT(user_id, 5), '****', RIGHT(user_id, 2)),
  REGEXP_REPLACE(url, '[0-9]+', 'N'), TRIM(REGEXP_REPLACE(device.agent, '\s*\([^)]*\)', '')),
  UPPER(REPLACE(SUBSTRING(event_id, 1, 13), '-', '')) || LPAD(CAST(product_id AS STRING), 6, '0')
FROM clicks;
