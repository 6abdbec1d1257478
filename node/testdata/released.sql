-- Release 0.4 has run this in the folder of released.zip, with "start --data-dir data --slots 5", and was then killed.
-- The input was a,1 and b,2. It is not in the archive, so a table that has lost its state cannot get those rows back.
SET 'parallelism.default' = '1';
CREATE TABLE feed (g STRING, n INT) WITH ('connector' = 'filesystem', 'path' = 'in', 'format' = 'csv', 'source.monitor-interval' = '1 s');
CREATE MATERIALIZED TABLE sums FRESHNESS = INTERVAL '1' SECOND AS SELECT g, SUM(n) AS n FROM feed GROUP BY g;
CREATE MATERIALIZED TABLE total FRESHNESS = INTERVAL '1' SECOND AS SELECT SUM(n) AS n FROM sums;
CREATE MATERIALIZED TABLE bag FRESHNESS = INTERVAL '1' SECOND AS SELECT * FROM feed;
CREATE VIEW names AS SELECT * FROM (VALUES ('c', 'Cy')) AS v (g, name);
CREATE MATERIALIZED TABLE named FRESHNESS = INTERVAL '1' SECOND AS
SELECT name, n FROM (SELECT *, PROCTIME() AS p FROM feed) f JOIN names FOR SYSTEM_TIME AS OF f.p ON f.g = names.g;
CREATE MATERIALIZED TABLE once AS SELECT * FROM names;
SELECT * FROM bag;
ALTER MATERIALIZED TABLE bag SUSPEND;
