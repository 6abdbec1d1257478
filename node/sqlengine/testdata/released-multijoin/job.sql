CREATE TABLE e (id INT)
WITH ('connector' = 'datagen', 'rows-per-second' = '40', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '600');
CREATE TABLE o (query STRING, a STRING, b INT, c BIGINT, d DOUBLE) WITH ('connector' = 'print');

-- It only appends, and has equal rows. Its keys are so hot that their rows and their locators fill several pages.
CREATE VIEW lines AS SELECT MOD(id, 2) AS shop, MOD(id / 2, 2) AS product, 'line ' || CAST(MOD(id, 140) AS STRING) AS note FROM e;
-- These update by a key. Orders move between customers and products, and customers come and go.
CREATE VIEW shops AS SELECT MOD(id, 2) AS id, MAX(id / 200) AS grade FROM e GROUP BY MOD(id, 2);
CREATE VIEW products AS SELECT MOD(id, 6) AS id, COUNT(*) / 60 AS stock FROM e GROUP BY MOD(id, 6);
CREATE VIEW orders AS
SELECT MOD(id, 70) AS id, MOD(MAX(id), 23) AS customer, NULLIF(MOD(MAX(id), 8), 3) AS product FROM e GROUP BY MOD(id, 70);
CREATE VIEW customers AS
SELECT MOD(id, 19) AS id, 'region ' || CAST(MOD(SUM(id), 5) AS STRING) AS region FROM e GROUP BY MOD(id, 19) HAVING MOD(SUM(id), 3) <> 0;
CREATE VIEW regions AS
SELECT region, CAST(MAX(id / 100) AS DOUBLE) / 4 AS rate FROM (SELECT id, 'region ' || CAST(MOD(id, 4) AS STRING) AS region FROM e) GROUP BY region;
-- It updates without a key, and has equal rows.
CREATE VIEW visits AS SELECT MOD(MAX(id), 21) AS customer, MOD(MAX(id), 3) AS product FROM e GROUP BY MOD(id, 50);

EXECUTE STATEMENT SET BEGIN
INSERT INTO o SELECT /*+ MULTI_JOIN */ 'inner', note, grade, stock, CAST(NULL AS DOUBLE)
FROM lines l JOIN shops s ON l.shop = s.id JOIN products p ON l.product = p.id;
INSERT INTO o SELECT /*+ MULTI_JOIN */ 'outer', c.region, o.id, stock, rate
FROM orders o LEFT JOIN customers c ON o.customer = c.id LEFT JOIN products p ON o.product = p.id LEFT JOIN regions r ON c.region = r.region;
INSERT INTO o SELECT /*+ MULTI_JOIN */ 'mixed', c.region, o.id, stock, rate
FROM visits v JOIN customers c ON v.customer = c.id JOIN products p ON v.product = p.id AND p.id <> c.id
LEFT JOIN orders o ON c.id = o.customer LEFT JOIN regions r ON c.region = r.region;
END;
