SET 'table.exec.mini-batch.enabled' = 'true';
CREATE TABLE numbers (n BIGINT)
WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '3000000', 'rows-per-second' = '5000000');
CREATE TABLE sums (k BIGINT, total BIGINT) WITH ('connector' = 'print');
INSERT INTO sums SELECT MOD(n, 3), SUM(n) FROM numbers GROUP BY MOD(n, 3);
