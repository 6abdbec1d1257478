#!/usr/bin/env bash
# This script wrote encrypted-0.5.* and jobs-0.5.zip, in an empty folder, with the weir of release 0.5. It must not be run again.
# The input is not in the archives, so a job that has lost its state cannot get those rows back.
set -euo pipefail
sql() { weir sql --data-dir data --output csv -e "$1"; }
start() {
  weir start --data-dir data --slots 4 -D{rest,weir.gossip,weir.control,weir.raft,taskmanager.data}.port=0 "$@" 2> log & node=$!
  trap 'kill -9 $node' EXIT
  until weir list --data-dir data 2> /dev/null; do sleep 1; done
  sql "CREATE TABLE feed (k INT, n INT)
    WITH ('connector' = 'filesystem', 'path' = 'in', 'format' = 'csv', 'source.monitor-interval' = '200 ms')"
}
archive() {
  trap - EXIT
  kill -9 $node
  wait $node || true
  rm -rf data/node.json data/state
  python3 -m zipfile -c "$@" data
  rm -r data
}
mkdir in
printf '1,10\n2,20\n3,30\n' > in/1

weir secret new encrypted-0.5.keys
start -D weir.encryption.key.file=encrypted-0.5.keys
sql "CREATE MATERIALIZED TABLE sums FRESHNESS = INTERVAL '0.5' SECOND AS SELECT k, SUM(n) AS n FROM feed GROUP BY k"
until sql "TABLE sums" | grep 3,30; do sleep 1; done
archive encrypted-0.5.zip

# Iceberg stores absolute paths, so the warehouse is named through /proc. The spaces make the script so large that it is compressed.
start
sql "SET 'parallelism.default' = '2'; SET 'execution.checkpointing.interval' = '500 ms';
CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '/proc/self/cwd/lake');
CREATE DATABASE lake.shop;
CREATE TABLE lake.shop.sums (k INT, n INT, PRIMARY KEY (k) NOT ENFORCED);
INSERT INTO lake.shop.sums SELECT k, SUM(n) FROM feed WHERE CAST(k AS STRING) <> '$(printf %70000s)' GROUP BY k;
SET 'parallelism.default' = '1';
CREATE TABLE timed (ts AS TO_TIMESTAMP_LTZ(k, 0), WATERMARK FOR ts AS ts) LIKE feed;
CREATE TABLE lake.shop.windows (different BIGINT);
INSERT INTO lake.shop.windows SELECT COUNT(DISTINCT n)
  FROM TABLE(HOP(TABLE timed, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '6' SECOND)) GROUP BY window_start, window_end"
until sql "TABLE lake.shop.sums" | grep 3,30 && sql "TABLE lake.shop.windows" | grep 1; do sleep 1; done
archive jobs-0.5.zip lake
