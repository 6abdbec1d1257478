-- A script for pgbench, which runs it beside its own.
\set n random(0, 9999)
BEGIN;
DELETE FROM typed WHERE id = md5((:n % 40)::text)::uuid;
INSERT INTO typed SELECT (typed_row(:n)).* WHERE :n % 5 > 0 ON CONFLICT DO NOTHING;
UPDATE "Stock Level" SET amount = amount + 1, day = day + :n % 2 WHERE item = :n % 100;
UPDATE articles SET reads = reads + 1 WHERE title = 'title ' || :n % 20;
INSERT INTO visits VALUES (:n % 3, 1), (:n % 3, 1);
DELETE FROM visits WHERE ctid = (SELECT min(ctid) FROM visits WHERE page = :n % 4);
UPDATE changing SET counter = counter + 1 WHERE id = :n % 200;
COMMIT;
