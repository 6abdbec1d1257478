CREATE TEMPORARY TABLE sink (id STRING, van STRING, place STRING, `hours` DOUBLE, note STRING)
  WITH (${sink});
INSERT INTO sink
SELECT id, labels['van'], s.place, s.`hours`, s.note FROM parcels CROSS JOIN UNNEST(scans) AS s (place, `hours`, note);
