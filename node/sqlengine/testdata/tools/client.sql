SET 'sql-client.execution.result-mode' = 'tableau';
SET 'execution.checkpointing.mode' = 'EXACTLY_ONCE';
SET 'table.dml-sync' = 'true';
CREATE TABLE sales (who STRING, amount DECIMAL(8, 2), ts TIMESTAMP(3)) -- a comment; it's harmless
WITH ('connector' = 'filesystem', 'path' = 'sales', 'format' = 'json');
EXECUTE STATEMENT SET BEGIN
  INSERT INTO sales VALUES ('ada', 1.5, TIMESTAMP '2025-01-31 10:00:00'), ('ada', 2, TIMESTAMP '2025-01-31 11:00:00');
END;
BEGIN STATEMENT SET;
INSERT INTO sales (amount) VALUES (7);
END;
DESCRIBE sales;
SHOW CREATE TABLE sales;
EXPLAIN SELECT who FROM sales;
SELECT who, SUM(amount) AS total, MAX(ts) AS newest FROM sales GROUP BY who;
SET 'execution.runtime-mode' = 'batch';
SELECT COUNT(*) AS n, ARRAY[1, 2] AS a, ROW(1, '') AS r, MAP['k', x'41'] AS m, INTERVAL '1' DAY AS i, NULLIF(1, 1) AS z FROM sales;
SELECT woh FROM sales;
