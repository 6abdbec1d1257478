SET 'pipeline.name' = '$NAME';
SET 'execution.runtime-mode' = 'batch';
CREATE TEMPORARY TABLE numbers (n BIGINT)
WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://127.0.0.1:$PORT/postgres', 'table-name' = '$NAME',
      'username' = 'weir', 'password' = 'unchecked');
CREATE TEMPORARY TABLE numbered (n BIGINT, edition INT, seen BIGINT)
WITH ('connector' = 'filesystem', 'path' = '$DIR/out', 'format' = 'csv');
INSERT INTO numbered SELECT n, $VERSION, COUNT(*) OVER (PARTITION BY MOD(n, 5) ORDER BY n) FROM numbers;
