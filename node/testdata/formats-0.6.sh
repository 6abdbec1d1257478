#!/usr/bin/env bash
# This script wrote formats-0.6.zip, in an empty folder, with the weir of release 0.6. It must not be run again.
# The input is not in the archive, so a table that has lost its state cannot get those rows back.
set -euo pipefail
weir start --data-dir data --slots 4 -D{rest,weir.gossip,weir.control,weir.raft,taskmanager.data}.port=0 2> log & node=$!
trap 'kill -9 $node' EXIT
until weir list --data-dir data 2> /dev/null; do sleep 1; done
sql() { weir sql --data-dir data --output csv -e "$1"; }

mkdir in
printf '1,2\n2,3\n3,0\n4,1000000000000000000\n' > in/1
sql "CREATE TABLE feed (k BIGINT, n BIGINT)
  WITH ('connector' = 'filesystem', 'path' = 'in', 'format' = 'csv', 'source.monitor-interval' = '200 ms');
CREATE MATERIALIZED TABLE sums FRESHNESS = INTERVAL '0.5' SECOND AS SELECT k, SUM(n) AS n FROM feed GROUP BY k;
CREATE MATERIALIZED TABLE floats AS SELECT SUM(CAST(n AS DOUBLE)) AS total, VAR_POP(CAST(n AS DOUBLE)) AS spread FROM sums;
CREATE MATERIALIZED TABLE tags AS SELECT COUNT(DISTINCT tag) AS different FROM (SELECT CAST(n AS STRING) || UUID() AS tag FROM sums);
CREATE MATERIALIZED TABLE chain AS SELECT /*+ MULTI_JOIN */ a.k, c.n FROM sums a JOIN sums b ON a.n = b.k JOIN sums c ON b.n = c.k;
CREATE MATERIALIZED TABLE ratios AS SELECT k, 12 / (n + 1) AS ratio FROM sums;"
echo 3,-1 > in/.2 && mv in/.2 in/2
until sql "SHOW MATERIALIZED TABLES" | grep FAILED; do sleep 1; done
trap - EXIT
kill -9 $node
wait $node || true
rm -r data/node.json data/state
python3 -m zipfile -c formats-0.6.zip data
