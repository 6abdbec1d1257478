CREATE TEMPORARY TABLE sink (event_id STRING, tag STRING, product_id INT, tags INT)
  WITH (${sink});
INSERT INTO sink
SELECT event_id, UPPER(tag), product_id, CARDINALITY(tags) FROM clicks CROSS JOIN UNNEST(tags) AS t (tag) WHERE tag <> 'new';
