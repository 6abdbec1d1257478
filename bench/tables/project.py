"""Builds a project of layered models as dbt does: as materialized tables in Weir, and as tables in PostgreSQL, their source."""

import graphlib
import os
import re
import sys
import time
from collections import Counter
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from pathlib import Path

import psycopg
from run import URL, postgres_server, weir_server

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

THREADS = 4
PATIENCE = 3600  # seconds
# A project has several subject areas with these sources and models. @ stands for the prefix of an area.
# Each source has its percentage of the area's rows, and its columns beside id.
SOURCES = {
    "customers": (5, "'Customer ' || id AS name, 'r' || id % 12 AS region"),
    "products": (1, "'Product ' || id AS name, 'c' || id % 20 AS category, 100 + id * 37 % 5000 AS cents"),
    "orders": (30, "1 + id * 7919 % {customers} AS customer, DATE '2025-01-01' + (id % 730)::int AS placed, id % 7 AS state"),
    "items": (64, "1 + id * 104729 % {orders} AS order_id, 1 + id * 31 % {products} AS product, (1 + id % 5)::int AS quantity"),
}
MODELS = {
    "stg_customers": "SELECT id AS customer, name, upper(region) AS region FROM @customers",
    "stg_products": "SELECT id AS product, name, category, cents::int AS cents FROM @products",
    "stg_orders": "SELECT id AS order_id, customer, placed, CASE state WHEN 0 THEN 'returned' ELSE 'paid' END AS status FROM @orders",
    "stg_items": "SELECT id AS item, order_id, product, quantity FROM @items",
    "lines": "SELECT item, order_id, product, category, quantity * cents AS cents FROM @stg_items JOIN @stg_products USING (product)",
    "order_totals": "SELECT order_id, count(*) AS items, sum(cents) AS cents FROM @lines GROUP BY order_id",
    "product_totals": "SELECT product, count(*) AS items, sum(cents) AS cents FROM @lines GROUP BY product",
    "fct_orders": "SELECT o.*, coalesce(cents, 0) AS cents FROM @stg_orders o LEFT JOIN @order_totals USING (order_id)",
    "returned": "SELECT order_id, customer, cents FROM @fct_orders WHERE status = 'returned'",
    "customer_totals": "SELECT customer, count(*) AS orders, sum(cents) AS cents, min(placed) AS since FROM @fct_orders GROUP BY customer",
    "dim_customers": "SELECT c.*, orders, cents, since FROM @stg_customers c LEFT JOIN @customer_totals USING (customer)",
    "dim_products": "SELECT p.product, name, category, t.cents FROM @stg_products p LEFT JOIN @product_totals t USING (product)",
    "daily": "SELECT placed, count(DISTINCT customer) AS customers, sum(cents) AS cents FROM @fct_orders GROUP BY placed",
    "monthly": "SELECT to_char(placed, 'YYYY-MM') AS label, sum(cents) AS cents FROM @daily GROUP BY 1",
    "regions": "SELECT region, count(*) AS customers, sum(cents) AS cents FROM @dim_customers GROUP BY region",
    "cohorts": "SELECT to_char(since, 'YYYY-MM') AS cohort, count(*) AS customers FROM @dim_customers GROUP BY 1",
    "categories": "SELECT category, sum(cents) AS cents FROM @dim_products GROUP BY category",
    "best_customers": "SELECT customer, name, cents FROM @dim_customers WHERE cents > 0 ORDER BY cents DESC, customer LIMIT 100",
    "refunds": "SELECT region, sum(cents) AS cents FROM @returned JOIN @stg_customers USING (customer) GROUP BY region",
    "summary": "SELECT r.region, r.cents - coalesce(f.cents, 0) AS net FROM @regions r LEFT JOIN @refunds f USING (region)",
}
TABLE = "CREATE TABLE models.{} AS {}"
MATERIALIZED = "CREATE OR ALTER MATERIALIZED TABLE models.{} FRESHNESS = INTERVAL '10' SECOND AS {}"


def load(postgres: psycopg.Connection, areas: list[str], rows: int) -> None:
    sizes = {name: max(rows * share // 100 // len(areas), 1) for name, (share, _) in SOURCES.items()}
    for area in areas:
        for name, (_, columns) in SOURCES.items():
            postgres.execute(f"""CREATE TABLE {area}{name} AS SELECT id, {columns.format(**sizes)}
                FROM generate_series(1::int8, {sizes[name]}) id; ALTER TABLE {area}{name} ADD PRIMARY KEY (id)""")
    postgres.execute("VACUUM ANALYZE")


def qualified(query: str, area: str) -> str:
    return re.sub(r"@(\w+)", lambda m: f"{'models' if m[1] in MODELS else 'public'}.{area}{m[1]}", query)


def build(port: int, statement: str, models: dict[str, str]) -> None:
    """Runs a statement for each model, after those of its inputs, and on a connection of its own."""

    def create(name: str) -> str:
        with psycopg.connect(URL.format(port), autocommit=True) as c:
            c.execute(statement.format(name, models[name]))
        return name

    order = graphlib.TopologicalSorter({name: re.findall(r"models\.(\w+)", query) for name, query in models.items()})
    order.prepare()
    running: set[Future[str]] = set()
    with ThreadPoolExecutor(THREADS) as pool:
        while order.is_active():
            done, running = wait(running | {pool.submit(create, name) for name in order.get_ready()}, return_when=FIRST_COMPLETED)
            order.done(*(future.result() for future in done))


def cpu_of_ended_backends(postgres: psycopg.Connection) -> float:
    """Returns the CPU time of the processes that PostgreSQL's main process has waited for."""

    def stat(pid: int | str) -> list[str]:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()

    time.sleep(1)  # for those whose clients have just left
    fields = stat(stat(postgres.info.backend_pid)[1])
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def await_filled(weir: psycopg.Connection) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        states = Counter(table[1] for table in weir.execute("SHOW MATERIALIZED TABLES"))
        if set(states) == {"RUNNING"}:
            return
        if "FAILED" in states or time.monotonic() > deadline:
            raise SystemExit(f"the tables are not filled: {dict(states)}")
        time.sleep(3)


def measure(postgres: psycopg.Connection, weir: psycopg.Connection, pid: int, models: dict[str, str], report: harness.Report) -> None:
    before = cpu_of_ended_backends(postgres)
    build(postgres.info.port, TABLE, models)
    reference = cpu_of_ended_backends(postgres) - before

    before, began = harness.cpu_seconds(pid), time.monotonic()
    build(weir.info.port, MATERIALIZED, models)
    report.add("CPU time until the last statement returns", "Weir", harness.cpu_seconds(pid) - before, "seconds")
    await_filled(weir)
    used = harness.cpu_seconds(pid) - before
    report.add("time of the first build", "Weir", time.monotonic() - began, "seconds")
    report.add("CPU time of the first build", "Weir", used, "seconds")
    report.add("CPU time of the first build", "PostgreSQL", reference, "seconds")
    report.add("CPU time of the first build", "ratio", used / reference, "times", most=3)

    jobs, before = {job[0] for job in weir.execute("SHOW JOBS")}, harness.cpu_seconds(pid)
    build(weir.info.port, MATERIALIZED, models)
    report.add("CPU time of a run without changes", "Weir", harness.cpu_seconds(pid) - before, "seconds")
    if any(job[0] not in jobs for job in weir.execute("SHOW JOBS")):
        raise SystemExit("the run without changes has started a job")
    for name in models:
        query = f"SELECT * FROM models.{name}"
        if Counter(weir.execute(query)) != Counter(postgres.execute(query)):
            raise SystemExit(f"{name} has other rows than in PostgreSQL")


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--models", type=int, default=200, help=f"a multiple of {len(MODELS)} (default: %(default)s)")
    p.add_argument("--rows", type=int, default=1_000_000, help="of all sources together (default: %(default)s)")
    args = p.parse_args()
    if args.models <= 0 or args.models % len(MODELS):
        p.error(f"--models must be a positive multiple of {len(MODELS)}")
    args.data.mkdir(parents=True, exist_ok=True)
    areas = [f"a{i}_" for i in range(args.models // len(MODELS))]
    models = {area + name: qualified(query, area) for area in areas for name, query in MODELS.items()}
    report = harness.Report("project", f"{args.models} models over {args.rows:,} rows, built on {THREADS} connections.")
    options = "--wal_level=logical", "--max_parallel_workers_per_gather=0", "--autovacuum=off", "--jit=off"
    with postgres_server(args, *options) as postgres, weir_server(args, 1) as (weir, pid):
        load(postgres, areas, args.rows)
        weir.execute(f"""CREATE CATALOG source WITH ('type' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '{postgres.info.port}',
            'database-name' = 'postgres', 'username' = 'postgres', 'password' = 'unused')""")
        for c in postgres, weir:
            c.execute("CREATE SCHEMA models; SET search_path = models")
        measure(postgres, weir, pid, models, report)
    report.publish(args.record)


if __name__ == "__main__":
    main()
