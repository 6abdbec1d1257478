CREATE TEMPORARY TABLE sink (id STRING, hub STRING, ts TIMESTAMP(3), kg DOUBLE, labels MAP<STRING, STRING>,
  scans ARRAY<ROW<place STRING, `hours` DOUBLE, note STRING>>, sender ROW<name STRING, lines ARRAY<STRING>>)
  WITH (${sink});
INSERT INTO sink
SELECT * FROM parcels WHERE kg > 1;
