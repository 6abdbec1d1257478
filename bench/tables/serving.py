"""Measures materialized tables over PostgreSQL: queries beside that server, the cost and the delay of a change, and idle tables."""

import argparse
import contextlib
import random
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
from run import URL, postgres_server, until, weir_server

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

FRESHNESS = "FRESHNESS = INTERVAL '0.1' SECOND"
PARTS = "queries", "changes", "idle"
SMALL = 10_000  # rows
IDLE_TABLES = 100
IDLE_SECONDS = 20  # two intervals between the checkpoints of an idle job
SCAN = "SELECT status, COUNT(*), SUM(cents) FROM orders GROUP BY status"
ROUNDS = 8  # of each query on each server in turn, after one for warming up
SCANNERS = 4
CHANGE_PAUSE = 0.13  # seconds; it is no multiple of the freshness, so commits meet checkpoints in all phases
# What Weir creates, by name.
STACKED = {
    "orders": "MATERIALIZED TABLE orders AS SELECT * FROM captured",
    "customers": "MATERIALIZED TABLE customers AS SELECT customer, SUM(cents) AS cents FROM orders GROUP BY customer",
    "serials": "INDEX serials ON orders (serial)",
    "total": f"MATERIALIZED TABLE total {FRESHNESS} AS SELECT SUM(cents) AS cents FROM customers",
}
IDLE = {name: STACKED[name] for name in ("orders", "serials")} | {
    f"idle{i}": f"""MATERIALIZED TABLE idle{i} FRESHNESS = INTERVAL '1' SECOND AS
        SELECT status, COUNT(*) AS n FROM orders WHERE customer = {i} GROUP BY status"""
    for i in range(1, IDLE_TABLES)
}


def load(postgres: psycopg.Connection, weir: psycopg.Connection, rows: int, objects: dict[str, str]) -> None:
    """Creates the table orders with an index in PostgreSQL, and some objects over it in Weir. It skips what exists."""
    if not postgres.execute("SELECT 1 FROM pg_tables WHERE tablename = 'orders'").fetchall():
        postgres.execute(f"""CREATE EXTENSION pg_prewarm; CREATE TABLE orders AS SELECT id, id % 1000 AS customer,
            id * 7919 % {rows} AS serial, id % 9973 AS cents, 'status ' || id % 5 AS status FROM generate_series(1::int8, {rows}) id;
            ALTER TABLE orders ADD PRIMARY KEY (id); CREATE INDEX ON orders (serial)""")
        postgres.execute("VACUUM ANALYZE orders")
    if postgres.execute("SELECT MAX(id) FROM orders").fetchone() != (rows,):
        raise SystemExit(f"the kept table does not have {rows:,} rows: give --keep another folder")
    postgres.execute("SELECT pg_prewarm('orders'), pg_prewarm('orders_pkey'), pg_prewarm('orders_serial_idx')")
    weir.execute(f"""CREATE TABLE IF NOT EXISTS captured (id BIGINT PRIMARY KEY NOT ENFORCED, customer BIGINT, serial BIGINT, cents BIGINT,
        status STRING) WITH ('connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '{postgres.info.port}',
        'username' = 'postgres', 'password' = 'unused', 'database-name' = 'postgres', 'schema-name' = 'public', 'table-name' = 'orders',
        'slot.name' = 'orders')""")

    def await_complete() -> None:
        until("the tables are complete", lambda: all(table[1] == "RUNNING" for table in weir.execute("SHOW MATERIALIZED TABLES")))
        until("the index is built", lambda: all(index[3] == "READY" for index in weir.execute("SHOW INDEXES")))

    existing = [value for kind in ("MATERIALIZED TABLES", "INDEXES") for row in weir.execute(f"SHOW {kind}") for value in row[:2]]
    for name, statement in objects.items():
        if name in STACKED:
            await_complete()
        if name not in existing:
            print(f"{time.strftime('%X')} {rows:,} rows: creating {name}", file=sys.stderr)
            weir.execute(f"CREATE {statement}")
    await_complete()


@contextlib.contextmanager
def loaded(
    args: argparse.Namespace, rows: int, objects: dict[str, str], kept: Path | None = None
) -> Iterator[tuple[psycopg.Connection, psycopg.Connection, int]]:
    """Runs both servers with the tables. It yields connections to PostgreSQL and to Weir, and Weir's process id."""
    with (
        postgres_server(args, "--wal_level=logical", "--max_parallel_workers_per_gather=0", kept=kept) as postgres,
        weir_server(args, 1, kept) as (weir, pid),
    ):
        for file in kept.glob("weir/checkpoints/*/shared/*") if kept else ():  # as pg_prewarm does
            with contextlib.suppress(FileNotFoundError), file.open("rb") as content:
                while content.read(1 << 20):
                    pass
        load(postgres, weir, rows, objects)
        yield postgres, weir, pid


def change(postgres: psycopg.Connection, rows: int) -> None:
    postgres.execute("UPDATE orders SET cents = cents + 1 WHERE id = %s", [random.randint(1, rows)])


def delay_of_change(postgres: psycopg.Connection, weir: psycopg.Connection, rows: int, count: int) -> float:
    """Returns the 99th percentile of the time from a commit until the last level has it."""

    def total() -> object:
        return weir.execute("SELECT cents FROM total").fetchall()

    delays = []
    for _ in range(count):
        time.sleep(random.random() * CHANGE_PAUSE)
        old = total()
        change(postgres, rows)
        committed = time.monotonic()
        while total() == old and time.monotonic() < committed + 60:
            time.sleep(0.005)
        delays.append(time.monotonic() - committed)
    return statistics.quantiles(delays, n=100, method="inclusive")[-1]


def cpu_of_change(postgres: psycopg.Connection, pid: int, rows: int, count: int) -> float:
    """Returns Weir's CPU time for one changed row, with its checkpoints."""
    before = harness.cpu_seconds(pid)
    for _ in range(count):
        change(postgres, rows)
        time.sleep(CHANGE_PAUSE)
    return (harness.cpu_seconds(pid) - before) / count


def cpu_of(c: psycopg.Connection, pid: int, query: Callable[[], str], seconds: float) -> float:
    """Returns a server's CPU time for one query, which it parses and plans each time."""
    before, end, count = harness.cpu_seconds(pid), time.monotonic() + seconds, 0
    while time.monotonic() < end:
        c.execute(query(), prepare=False)
        count += 1
    return (harness.cpu_seconds(pid) - before) / count


def lookup_beside_scans(c: psycopg.Connection, args: argparse.Namespace) -> float:
    """Returns the 99th percentile of a lookup's time, while other clients scan the table."""
    end, times = time.monotonic() + 4 * args.seconds, []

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
        servers = (weir, pid), (postgres, postgres.info.backend_pid)
        rounds = [[cpu_of(c, process, query, args.seconds) for c, process in servers] for _ in range(1 + ROUNDS)]
        ours, theirs = map(statistics.mean, zip(*rounds[1:], strict=True))
        report.add(f"CPU time of {name}", "Weir", ours, "seconds")
        report.add(f"CPU time of {name}", "PostgreSQL", theirs, "seconds")
        report.add(f"CPU time of {name}", "ratio", ours / theirs, "times", most=goal)
    for name, c in ("Weir", weir), ("PostgreSQL", postgres):
        report.add(f"a lookup beside {SCANNERS} scans, 99th percentile", name, lookup_beside_scans(c, args), "seconds")


def idle_cores(pid: int) -> float:
    """Returns the cores that a node takes once it has settled."""
    time.sleep(IDLE_SECONDS / 2)
    before = harness.cpu_seconds(pid)
    time.sleep(IDLE_SECONDS)
    return (harness.cpu_seconds(pid) - before) / IDLE_SECONDS


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--rows", type=int, default=10_000_000, help="of the table (default: %(default)s)")
    p.add_argument("--seconds", type=int, default=2, help="of each round of a query (default: %(default)s)")
    p.add_argument("--changes", type=int, default=200, help="for their cost, and as many for their delay (default: %(default)s)")
    p.add_argument(
        "--parts", nargs="*", choices=PARTS, default=PARTS, help="to measure (default: all); without any, it only loads the large tables"
    )
    p.add_argument("--keep", type=Path, help="a folder that keeps the large and the idle tables for further runs")
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    random.seed(1)
    report = harness.Report("serving", f"{args.rows:,} rows of five columns.")
    if args.parts != ["idle"]:
        with loaded(args, args.rows, STACKED, args.keep) as (postgres, weir, pid):
            time.sleep(2 * args.seconds)  # for the compactions that follow the load
            if "queries" in args.parts:
                queries(postgres, weir, pid, args, report)
            if "changes" in args.parts:
                delay = delay_of_change(postgres, weir, args.rows, args.changes)
                report.add("from a commit to the third level, 99th percentile", "Weir", delay, "seconds", most=0.3)
                large = cpu_of_change(postgres, pid, args.rows, args.changes)
    if "changes" in args.parts:
        with loaded(args, SMALL, STACKED) as (postgres, weir, pid):
            delay_of_change(postgres, weir, SMALL, args.changes)  # so both tables have had the same changes
            small = cpu_of_change(postgres, pid, SMALL, args.changes)
        report.add("CPU time of a changed row", "Weir", large, "seconds")
        report.add(f"the same with {SMALL:,} rows", "Weir", small, "seconds")
        report.add("the former against the latter", "ratio", large / small, "times", most=2)
    if "idle" in args.parts:
        with loaded(args, SMALL, IDLE, args.keep and args.keep / "idle") as (_, _, pid):
            report.add(f"CPU time of {IDLE_TABLES} idle tables in a second", "Weir", idle_cores(pid), "seconds", most=0.05)
    if args.parts:
        report.publish(args.record)


if __name__ == "__main__":
    main()
