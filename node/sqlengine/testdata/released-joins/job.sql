CREATE TABLE e (id INT, mirrored AS 61 - id, shifted AS MOD(id + 29, 60) + 1)
WITH ('connector' = 'datagen', 'rows-per-second' = '10', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '60');
CREATE TABLE o (a INT, b INT, c INT) WITH ('connector' = 'print');
INSERT INTO o SELECT /*+ MULTI_JOIN(a, b, c) */ a.id, b.id, c.id FROM e a JOIN e b ON a.mirrored = b.id JOIN e c ON b.shifted = c.id;
