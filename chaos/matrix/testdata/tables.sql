CREATE TABLE $NAME_in (n BIGINT)
WITH ('connector' = 'filesystem', 'path' = '$DIR/in', 'format' = 'csv', 'source.monitor-interval' = '500 ms');
CREATE MATERIALIZED TABLE $NAME FRESHNESS = INTERVAL '1' SECOND AS SELECT n, 1 AS edition, COUNT(*) AS copies FROM $NAME_in GROUP BY n;
CREATE MATERIALIZED TABLE $NAME_total AS SELECT edition, SUM(copies) AS copies FROM $NAME GROUP BY edition;
