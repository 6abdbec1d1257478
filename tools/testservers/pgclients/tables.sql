-- The tables that the tests of all PostgreSQL clients read.
CREATE TABLE numbers (n BIGINT COMMENT 'from 1')
WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '3000',
  'rows-per-second' = '1000000');

CREATE MATERIALIZED TABLE totals COMMENT 'by remainder' AS SELECT n % 3 AS k, SUM(n) AS `value` FROM numbers GROUP BY n % 3;

CREATE MATERIALIZED TABLE `Kinds` (PRIMARY KEY (name) NOT ENFORCED) AS
SELECT CAST('it''s' AS VARCHAR(10)) AS name, TRUE AS flag, CAST(-2 AS SMALLINT) AS small, CAST(1.5 AS DOUBLE) AS ratio,
  CAST(-12.34 AS DECIMAL(20, 2)) AS price, X'00ff' AS blob_, DATE '1969-12-31' AS born, TIME '01:02:03' AS clock,
  TIMESTAMP '2026-03-05 10:00:00.123456' AS ts, TO_TIMESTAMP_LTZ(1772704800123, 3) AS instant, ARRAY[1, 2] AS list,
  CAST(NULL AS INT) AS nothing;

CREATE VIEW large_totals AS SELECT k FROM totals WHERE `value` > 1500000;
