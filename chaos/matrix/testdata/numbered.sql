SET 'pipeline.name' = '$NAME';
CREATE TABLE $NAME_in (n BIGINT, k AS MOD(n, 5), arrived AS PROCTIME())
WITH ('connector' = 'filesystem', 'path' = '$DIR/in', 'format' = 'csv', 'source.monitor-interval' = '500 ms');
CREATE TABLE $NAME_out (n BIGINT, edition INT, seen BIGINT)
WITH ('connector' = 'filesystem', 'path' = '$DIR/out', 'format' = 'csv', 'sink.rolling-policy.rollover-interval' = '1 ms');
INSERT INTO $NAME_out
SELECT n, $VERSION, COUNT(*) OVER (PARTITION BY k ORDER BY arrived ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW) FROM $NAME_in;
