"""Measures statements on a job that materialized tables share: their CPU time, and how long they pause the other tables."""

import argparse
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
from run import FRESHNESS, URL, generate, lookups, until, weir_server

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

PARTS = "create", "pause", "lookups"
AVERAGED = 5  # statements for one figure
SERIES_GAP = 31  # seconds after which a job queues no table
ROW_BYTES = 2000
WATCHED_CHECKPOINTS = 4  # after a statement
ROUNDS = 15  # of pauses and of lookups; on a shared machine, a single round can be off by a fifth


def creates(args: argparse.Namespace, report: harness.Report) -> None:
    """Adds small tables to one job. The figure for a table is the mean of its statement and those just before it."""
    folder = args.data.resolve() / "keys"
    folder.mkdir(exist_ok=True)
    (folder / "keys.csv").write_text("".join(f"{k},{k % 50}\n" for k in range(2000)))
    with weir_server(args, 1) as (c, pid):
        c.execute(f"""CREATE TABLE listed (k BIGINT, v BIGINT) WITH ('connector' = 'filesystem', 'path' = '{folder}', 'format' = 'csv',
            'source.monitor-interval' = '1 s')""")
        c.execute(f"CREATE MATERIALIZED TABLE base {FRESHNESS} AS SELECT k, SUM(v) AS v FROM listed GROUP BY k")
        c.execute("SELECT COUNT(*) FROM base")
        used = [harness.cpu_seconds(pid)]
        for i in range(1, args.tables + 1):
            c.execute(f"CREATE MATERIALIZED TABLE t{i} {FRESHNESS} AS SELECT v, COUNT(*) AS n FROM base GROUP BY v")
            used.append(harness.cpu_seconds(pid))
            print(f"{i} of {args.tables} tables", end="\r", file=sys.stderr)
        until("the last table has all rows", lambda: c.execute(f"SELECT SUM(n) FROM t{args.tables}").fetchall() == [(2000,)])
        mean = (harness.cpu_seconds(pid) - used[0]) / args.tables
        time.sleep(SERIES_GAP)
        before = harness.cpu_seconds(pid)
        c.execute(f"CREATE MATERIALIZED TABLE lone {FRESHNESS} AS SELECT v, COUNT(*) AS n FROM base GROUP BY v")
        lone = harness.cpu_seconds(pid) - before
    cost = {n: (used[n] - used[n - AVERAGED]) / AVERAGED for n in (AVERAGED, 50, args.tables) if n <= args.tables}
    for n, seconds in cost.items():
        report.add(f"CPU time of CREATE number {n}", "Weir", seconds, "seconds")
    report.add(f"number {args.tables} against number {AVERAGED}", "ratio", cost[args.tables] / cost[AVERAGED], "times", most=3)
    for what, seconds in ("each table, until all are filled", mean), ("one more CREATE, after a pause", lone):
        report.add(f"CPU time of {what}", "Weir", seconds, "seconds")
        report.add(f"CPU time of {what}", "ratio", seconds / cost[AVERAGED], "times", most=3)


def longest_pause(c: psycopg.Connection, statement: str) -> float:
    """Returns the longest time between two versions of the table counter, from before a statement until after it."""

    def next_version() -> float:
        old = reader.execute("SELECT s FROM counter").fetchall()
        while reader.execute("SELECT s FROM counter").fetchall() == old:
            time.sleep(0.02)
        return time.monotonic()

    with psycopg.connect(URL.format(c.info.port), autocommit=True) as reader, ThreadPoolExecutor(1) as pool:
        times = [next_version()]
        time.sleep(0.5)  # the middle of an interval
        running = pool.submit(c.execute, statement)
        while not running.done():
            times.append(next_version())
        running.result()
        times += (next_version() for _ in range(WATCHED_CHECKPOINTS))
    return max(times[i] - times[i - 1] for i in range(1, len(times)))


def pause(args: argparse.Namespace, report: harness.Report) -> None:
    rows = args.megabytes * 1_000_000 // ROW_BYTES
    with weir_server(args, 1) as (c, _):
        generate(c, "ticks", 20, min=1, max=9)
        c.execute(f"""CREATE TABLE texts (id BIGINT, s STRING) WITH ('connector' = 'datagen', 'rows-per-second' = '1000000',
            'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '{rows}', 'fields.s.length' = '{ROW_BYTES}')""")
        c.execute(f"""CREATE MATERIALIZED TABLE big (PRIMARY KEY (id) NOT ENFORCED) {FRESHNESS} AS
            SELECT id, s FROM texts UNION ALL SELECT 0, COUNT(*)::text FROM ticks""")
        c.execute(f"CREATE MATERIALIZED TABLE counter {FRESHNESS} AS SELECT id, s FROM big WHERE id = 0")
        print(f"filling a table of {args.megabytes} MB", file=sys.stderr)
        until("the table is full", lambda: c.execute(f"SELECT id FROM big WHERE id = {rows}").fetchall())
        time.sleep(20)  # for the compactions that follow the load
        pauses = [longest_pause(c, f"CREATE MATERIALIZED TABLE p{i} {FRESHNESS} AS SELECT id, s FROM counter") for i in range(ROUNDS)]
        print(f"pauses in seconds: {pauses}", file=sys.stderr)
    report.add(f"longest time without a new version, {args.megabytes:,} MB of state", "Weir", max(pauses), "seconds", most=2)


def compare_lookups(args: argparse.Namespace, report: harness.Report) -> None:
    """Runs pgbench against both binaries in turns."""
    earlier = argparse.Namespace(**vars(args) | {"weir": args.baseline})
    with weir_server(args, 1) as (new, _), weir_server(earlier, 1) as (old, _):
        for c in new, old:
            generate(c, "history", 10_000_000, kind="sequence", start=1, end=args.rows)
            c.execute(f"CREATE MATERIALIZED TABLE totals {FRESHNESS} AS SELECT k, COUNT(*) AS n, MAX(t) AS seen FROM history GROUP BY k")
        until("the tables are full", lambda: all(job[2] == "FINISHED" for c in (new, old) for job in c.execute("SHOW JOBS")))
        rounds = [(lookups(new, args), lookups(old, args)) for _ in range(ROUNDS)]
    for mode in rounds[0][0]:
        ratio = statistics.median(now[mode] / before[mode] for now, before in rounds)
        report.add(f"lookups a second against the baseline, {mode} queries", "ratio", ratio, "times", least=1)


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS[:2], help="to measure (default: create and pause)")
    p.add_argument("--tables", type=int, default=300, help="that create adds (default: %(default)s)")
    p.add_argument("--megabytes", type=int, default=5000, help="of state for pause (default: %(default)s)")
    p.add_argument("--baseline", help="the binary of an earlier release, for lookups")
    p.add_argument("--rows", type=int, default=1_000_000, help="of the table for lookups (default: %(default)s)")
    p.add_argument("--seconds", type=int, default=1, help="of each round of lookups (default: %(default)s)")
    args = p.parse_args()
    if "lookups" in args.parts and not args.baseline:
        p.error("the part lookups needs --baseline")
    if args.tables < AVERAGED:
        p.error(f"--tables must be at least {AVERAGED}")
    args.data.mkdir(parents=True, exist_ok=True)
    report = harness.Report("statements", "One node with a local checkpoint store, and a checkpoint every second.")
    for part, measure in zip(PARTS, (creates, pause, compare_lookups), strict=True):
        if part in args.parts:
            measure(args, report)
    report.publish(args.record)


if __name__ == "__main__":
    main()
