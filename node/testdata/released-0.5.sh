#!/usr/bin/env bash
# This script wrote released-0.5.zip, in an empty folder, with the weir of release 0.5. It must not be run again.
# The input is not in the archive, so a table that has lost its state cannot get those rows back.
set -euo pipefail
weir start --data-dir data --slots 4 2> log & node=$!
trap 'kill -9 $node' EXIT
until weir list --data-dir data 2> /dev/null; do sleep 1; done
sql() { weir sql --data-dir data --output csv -e "$1"; }

mkdir in
for k in $(seq 3000); do echo "$k,$k"; done > in/1
soon=$(($(date +%s) + 180))
never=32503680000
sql "SET 'parallelism.default' = '2';
CREATE TABLE feed (k INT, n INT) WITH ('connector' = 'filesystem', 'path' = 'in', 'format' = 'csv', 'source.monitor-interval' = '200 ms');
CREATE MATERIALIZED TABLE bag FRESHNESS = INTERVAL '0.5' SECOND AS TABLE feed;
CREATE MATERIALIZED TABLE sums AS SELECT k, SUM(n) AS n FROM bag GROUP BY k;
CREATE INDEX by_n ON sums (n);
CREATE MATERIALIZED TABLE extremes AS SELECT MIN(n) AS low, MAX(n) AS high, COUNT(DISTINCT n) AS different FROM sums;
CREATE MATERIALIZED TABLE best AS SELECT k, n FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY n DESC) AS place FROM sums) WHERE place <= 3;
CREATE MATERIALIZED TABLE chain AS SELECT /*+ MULTI_JOIN */ a.k, b.n, c.n AS m FROM best a JOIN sums b ON a.n = b.k LEFT JOIN sums c ON b.n = c.k;
CREATE MATERIALIZED TABLE offers AS SELECT k, n, CAST(CASE k WHEN 3 THEN $soon WHEN 4 THEN $never ELSE 0 END AS BIGINT) AS opens,
  CAST(CASE k WHEN 2 THEN $soon ELSE $never + 1 END AS BIGINT) AS closes FROM sums WHERE k <= 5;
CREATE MATERIALIZED TABLE open_offers AS SELECT k, n FROM offers WHERE opens <= UNIX_TIMESTAMP() AND closes > UNIX_TIMESTAMP();"
echo 1,0 > in/.2 && mv in/.2 in/2
until sql "SELECT COUNT(*) FROM bag" | grep 3001 && sql "SHOW INDEXES" | grep READY; do sleep 1; done
sql "TABLE extremes; TABLE best; TABLE chain; TABLE open_offers; SHOW MATERIALIZED TABLES"
weir backup weir.backup --data-dir data
trap - EXIT
kill -9 $node
wait $node || true
echo "offer 2 closes and offer 3 opens at $soon"
python3 -m zipfile -c released-0.5.zip data weir.backup
