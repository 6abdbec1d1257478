"""Measures materialized tables over PostgreSQL: queries beside that server, the cost and the delay of a change, and idle tables."""

import argparse
import random
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
from run import URL, postgres_server, until, weir_server

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

FRESHNESS = "FRESHNESS = INTERVAL '0.1' SECOND"
SMALL = 10_000  # rows
IDLE_TABLES = 100
SCAN = "SELECT status, COUNT(*), SUM(cents) FROM orders GROUP BY status"
SCANNERS = 4
CHANGE_PAUSE = 0.13  # seconds; it is no multiple of the freshness, so commits meet checkpoints in all phases


def load(postgres: psycopg.Connection, weir: psycopg.Connection, rows: int) -> None:
    """Creates the table orders with an index on both servers, and two more levels above it in Weir."""
    postgres.execute(f"""DROP TABLE IF EXISTS orders; CREATE TABLE orders AS SELECT id, id % 1000 AS customer, id * 7919 % {rows} AS serial,
        id % 9973 AS cents, 'status ' || id % 5 AS status FROM generate_series(1::int8, {rows}) id;
        ALTER TABLE orders ADD PRIMARY KEY (id); CREATE INDEX ON orders (serial)""")
    postgres.execute("VACUUM ANALYZE orders")
    postgres.execute("SELECT pg_prewarm('orders'), pg_prewarm('orders_pkey'), pg_prewarm('orders_serial_idx')")
    weir.execute(f"""CREATE TABLE IF NOT EXISTS captured (id BIGINT PRIMARY KEY NOT ENFORCED, customer BIGINT, serial BIGINT, cents BIGINT,
        status STRING) WITH ('connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '{postgres.info.port}',
        'username' = 'postgres', 'password' = 'unused', 'database-name' = 'postgres', 'schema-name' = 'public', 'table-name' = 'orders',
        'slot.name' = 'orders')""")
    for statement in (
        "MATERIALIZED TABLE orders AS SELECT * FROM captured",
        "MATERIALIZED TABLE customers AS SELECT customer, SUM(cents) AS cents FROM orders GROUP BY customer",
        "INDEX ON orders (serial)",
        f"MATERIALIZED TABLE total {FRESHNESS} AS SELECT SUM(cents) AS cents FROM customers",
    ):
        print(f"{rows:,} rows: CREATE {statement}", file=sys.stderr)
        weir.execute(f"CREATE {statement}")
        until("the tables are complete", lambda: all(table[1] == "RUNNING" for table in weir.execute("SHOW MATERIALIZED TABLES")))
    until("the index is built", lambda: all(index[3] == "READY" for index in weir.execute("SHOW INDEXES")))


def changes(postgres: psycopg.Connection, weir: psycopg.Connection, pid: int, rows: int, count: int) -> tuple[float, float]:
    """Returns Weir's CPU time for one changed row, with its checkpoints, and the 99th percentile of the delay through all levels."""

    def change() -> None:
        postgres.execute("UPDATE orders SET cents = cents + 1 WHERE id = %s", [random.randint(1, rows)])

    def total() -> object:
        return weir.execute("SELECT cents FROM total").fetchall()

    delays = []
    for _ in range(count):
        time.sleep(random.random() * CHANGE_PAUSE)
        old = total()
        change()
        committed = time.monotonic()
        while total() == old and time.monotonic() < committed + 60:
            time.sleep(0.005)
        delays.append(time.monotonic() - committed)
    before = harness.cpu_seconds(pid)
    for _ in range(count):
        change()
        time.sleep(CHANGE_PAUSE)
    return (harness.cpu_seconds(pid) - before) / count, statistics.quantiles(delays, n=100, method="inclusive")[-1]


def cpu_of(c: psycopg.Connection, pid: int, query: Callable[[], str], seconds: float) -> float:
    """Returns a server's CPU time for one query, which it parses and plans each time."""
    before, end, count = harness.cpu_seconds(pid), time.monotonic() + seconds, 0
    while time.monotonic() < end:
        c.execute(query(), prepare=False)
        count += 1
    return (harness.cpu_seconds(pid) - before) / count


def lookup_beside_scans(c: psycopg.Connection, args: argparse.Namespace) -> float:
    """Returns the 99th percentile of a lookup's time, while other clients scan the table."""
    end, times = time.monotonic() + 2 * args.seconds, []

    def scan(url: str) -> None:
        with psycopg.connect(url, autocommit=True) as own:
            while time.monotonic() < end:
                own.execute(SCAN)

    with ThreadPoolExecutor(SCANNERS) as pool:
        scans = pool.map(scan, [URL.format(c.info.port)] * SCANNERS)
        while (began := time.monotonic()) < end:
            c.execute("SELECT * FROM orders WHERE id = %s", [random.randint(1, args.rows)])
            times.append(time.monotonic() - began)
            time.sleep(0.005)
        list(scans)  # raises their errors
    return statistics.quantiles(times, n=100, method="inclusive")[-1]


def queries(postgres: psycopg.Connection, weir: psycopg.Connection, pid: int, args: argparse.Namespace, report: harness.Report) -> None:
    def index_range() -> str:
        first = random.randrange(args.rows - 100)
        return f"SELECT * FROM orders WHERE serial BETWEEN {first} AND {first + 99}"

    cases: list[tuple[str, Callable[[], str], float]] = [
        ("100 keys", lambda: f"SELECT * FROM orders WHERE id IN {tuple(random.sample(range(1, args.rows), 100))}", 2),
        ("an index range of 100 rows", index_range, 2),
        ("the last ten rows", lambda: "SELECT * FROM orders ORDER BY serial DESC LIMIT 10", 2),
        ("a scan with an aggregate", lambda: SCAN, 1),
    ]
    for name, query, goal in cases:
        sample = query()
        if sorted(weir.execute(sample)) != sorted(postgres.execute(sample)):
            raise AssertionError(f"the results differ: {sample}")
        ours, theirs = cpu_of(weir, pid, query, args.seconds), cpu_of(postgres, postgres.info.backend_pid, query, args.seconds)
        report.add(f"CPU time of {name}", "Weir", ours, "seconds")
        report.add(f"CPU time of {name}", "PostgreSQL", theirs, "seconds")
        report.add(f"CPU time of {name}", "ratio", ours / theirs, "times", most=goal)
    for name, c in ("Weir", weir), ("PostgreSQL", postgres):
        report.add(f"a lookup beside {SCANNERS} scans, 99th percentile", name, lookup_beside_scans(c, args), "seconds")


def idle(weir: psycopg.Connection, pid: int, seconds: float) -> float:
    """Returns the cores that a node takes with many tables that do not change."""
    weir.execute("DROP MATERIALIZED TABLE customers CASCADE")
    for i in range(1, IDLE_TABLES):
        weir.execute(f"""CREATE MATERIALIZED TABLE idle{i} FRESHNESS = INTERVAL '1' SECOND AS
            SELECT status, COUNT(*) AS n FROM orders WHERE customer = {i} GROUP BY status""")
    weir.execute(f"SELECT * FROM idle{IDLE_TABLES - 1}")
    time.sleep(seconds)
    before = harness.cpu_seconds(pid)
    time.sleep(2 * seconds)
    return (harness.cpu_seconds(pid) - before) / (2 * seconds)


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--rows", type=int, default=10_000_000, help="of the table (default: %(default)s)")
    p.add_argument("--seconds", type=int, default=5, help="for each query (default: %(default)s)")
    p.add_argument("--changes", type=int, default=100, help="for their cost, and as many for their delay (default: %(default)s)")
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    random.seed(1)
    report = harness.Report("serving", f"{args.rows:,} rows of five columns.")
    with postgres_server(args, "--wal_level=logical", "--max_parallel_workers_per_gather=0") as postgres:
        postgres.execute("CREATE EXTENSION pg_prewarm")
        with weir_server(args, 1) as (weir, pid):
            load(postgres, weir, SMALL)
            small, _ = changes(postgres, weir, pid, SMALL, args.changes)
            cores = idle(weir, pid, args.seconds)
            weir.execute("DROP MATERIALIZED TABLE orders CASCADE")
        with weir_server(args, 1) as (weir, pid):
            load(postgres, weir, args.rows)
            time.sleep(args.seconds)  # for the compactions that follow the load
            queries(postgres, weir, pid, args, report)
            large, delay = changes(postgres, weir, pid, args.rows, args.changes)
    report.add(f"CPU time of a changed row, against that with {SMALL:,} rows", "ratio", large / small, "times", most=2)
    report.add("from a commit to the third level, 99th percentile", "Weir", delay, "seconds", most=0.3)
    report.add(f"CPU time of {IDLE_TABLES} idle tables in a second", "Weir", cores, "seconds", most=0.05)
    report.publish(args.record)


if __name__ == "__main__":
    main()
