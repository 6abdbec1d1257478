CREATE TEMPORARY TABLE sink (event_id STRING, host STRING, page STRING, product INT, referrer STRING, platform STRING, payload STRING)
  WITH (${sink});
INSERT INTO sink
SELECT event_id, PARSE_URL(url, 'HOST'), PARSE_URL(url, 'PATH'), CAST(SPLIT_INDEX(SPLIT_INDEX(url, '?', 0), '/', 6) AS INT),
  STR_TO_MAP(SPLIT_INDEX(url, '?', 1), '&', '=')['ref'],
  CASE WHEN REGEXP(device.agent, '(?i)android|iphone|ipad') THEN 'phone' WHEN device.agent LIKE '%Windows%' THEN 'pc' ELSE 'other' END,
  JSON_OBJECT('arm' VALUE JSON_VALUE(extra, '$.experiment.arm'), 'kind' VALUE kind, 'product' VALUE product_id)
FROM clicks;
