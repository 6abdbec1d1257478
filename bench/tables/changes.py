"""Measures what filling a materialized table costs beside batch mode, and what one change costs in a small table and in a large one."""

import json
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

CHANGES = 20
FITTING_ROWS, FITTING_MEMORY = 1_000_000, "2gb"
PATIENCE = 1800  # seconds
COLUMNS = {"orders": "shop INT, cents BIGINT", "shops": "name STRING, sold INT"}
QUERIES = {
    "join": "SELECT o.id, o.cents, s.name FROM orders o JOIN shops s ON o.shop = s.id",
    "sum over a join": "SELECT s.id, s.sold, SUM(o.cents) AS cents FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.id, s.sold",
    "above the average": "SELECT id, cents FROM orders WHERE cents > (SELECT AVG(cents) * 1.9 FROM orders)",
    "median": "SELECT shop, PERCENTILE(cents, 0.5) AS cents FROM orders GROUP BY shop",
    "running sum": "SELECT id, SUM(cents) OVER (PARTITION BY shop ORDER BY id) AS cents FROM orders",
}
Row = dict[str, int | str]


@dataclass
class Costs:
    batch: float  # CPU seconds
    fill: float
    change: float
    written: float  # bytes for a change
    state: int  # bytes of the last checkpoint


def write(file: Path, changes: Iterable[tuple[Row | None, Row]]) -> None:
    file.parent.mkdir(exist_ok=True)
    hidden = file.with_name(".new")
    with hidden.open("w") as out:
        out.writelines(json.dumps({"op": "u" if old else "c", "before": old, "after": new}) + "\n" for old, new in changes)
    hidden.rename(file)


def order(number: int, rng: random.Random) -> Row:
    return {"id": number, "shop": number % 3, "cents": rng.randrange(10**9)}


def shop(number: int, sold: int) -> Row:
    return {"id": number, "name": f"shop {number}", "sold": sold}


def batch_cpu(weir: str, folder: Path, query: str) -> float:
    """Runs a query over the files, which have only inserts so far."""
    script = "SET 'execution.runtime-mode' = 'batch'; SET 'parallelism.default' = '1';"
    for table, columns in COLUMNS.items():
        fields = ", ".join(f"a.`after`.{c.split()[0]} AS {c.split()[0]}" for c in ["id", *columns.split(",")])
        script += f"""CREATE TABLE {table}_log (`after` ROW<id INT, {columns}>) WITH ('connector' = 'filesystem', 'format' = 'json',
            'path' = '{folder / table}'); CREATE VIEW {table} AS SELECT {fields} FROM {table}_log a;"""
    return harness.local_sql_cpu(weir, script + f"CREATE TABLE sink WITH ('connector' = 'blackhole') AS {query}")


def await_quiet(pid: int, period: float) -> float:
    """Returns the CPU time of a process when it has used less than a tenth of a core for a period."""
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        before = harness.cpu_seconds(pid)
        time.sleep(period)
        if harness.cpu_seconds(pid) - before < period / 10:
            return before
    raise SystemExit("the node stays busy")


def bytes_written(pid: int) -> int:
    return int(Path(f"/proc/{pid}/io").read_text().split()[3])


def state_bytes(port: int) -> int:
    (job,) = (job for job in harness.rest(port, "/jobs")["jobs"] if job["status"] == "RUNNING")
    return int(harness.rest(port, f"/jobs/{job['id']}/checkpoints")["latest"]["completed"]["state_size"])


def measure(weir: str, folder: Path, query: str, rows: int, memory: str) -> Costs:
    """The orders are kept beside folder, for the other queries."""
    rng, orders = random.Random(1), folder.parent / f"{rows} orders"
    if not orders.exists():
        write(orders, ((None, order(i, rng)) for i in range(rows)))
    rng.seed(2)
    (folder / "orders").mkdir()
    (folder / "orders" / "first").hardlink_to(orders)
    write(folder / "shops" / "first", ((None, shop(i, 0)) for i in range(3)))
    batch = batch_cpu(weir, folder, query)
    script = "".join(
        f"""CREATE TABLE {table} (id INT PRIMARY KEY NOT ENFORCED, {columns}) WITH ('connector' = 'filesystem',
            'path' = '{folder / table}', 'format' = 'debezium-json', 'source.monitor-interval' = '200 ms');"""
        for table, columns in COLUMNS.items()
    )
    script += f"CREATE MATERIALIZED TABLE m FRESHNESS = INTERVAL '0.2' SECOND AS {query}"
    with harness.node(weir, str(folder), {"taskmanager.memory.managed.size": memory}) as (pid, port):
        began = harness.cpu_seconds(pid)
        subprocess.run([weir, "sql", "--node", f"127.0.0.1:{port}", "-e", script], check=True, capture_output=True)
        time.sleep(2)  # the source waits until a file has stopped growing
        fill = await_quiet(pid, 2) - began
        began, written = harness.cpu_seconds(pid), bytes_written(pid)
        for i in range(CHANGES):
            write(folder / "orders" / f"more{i:02}", [(None, order(rows + i, rng))])
            write(folder / "shops" / f"more{i:02}", [(shop(0, i), shop(0, i + 1))])
            time.sleep(0.3)
            await_quiet(pid, 0.2)
        change, written = harness.cpu_seconds(pid) - began, bytes_written(pid) - written
        if harness.rest(port, "/overview")["jobs-running"] != 1:
            raise SystemExit(f"the job has ended: {query}")
        return Costs(batch, fill, change / CHANGES, written / CHANGES, state_bytes(port))


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--rows", type=int, nargs=2, default=[100_000, 10_000_000], help="of both tables (default: %(default)s)")
    p.add_argument("--memory", default="128mb", help="for state (default: %(default)s)")
    p.add_argument("--queries", nargs="+", choices=list(QUERIES), default=list(QUERIES))
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    report = harness.Report("changes", f"{args.rows[0]:,} and {args.rows[1]:,} orders of three shops, with {args.memory} for state.")
    costs: dict[str, list[Costs]] = {name: [] for name in args.queries}
    for rows, memory in (args.rows[0], args.memory), (args.rows[1], args.memory), (FITTING_ROWS, FITTING_MEMORY):
        with tempfile.TemporaryDirectory(dir=args.data.resolve()) as inputs:
            for name in args.queries:
                with tempfile.TemporaryDirectory(dir=inputs) as folder:
                    costs[name].append(measure(args.weir, Path(folder), QUERIES[name], rows, memory))
                print(name, rows, costs[name][-1], file=sys.stderr)
    for name in args.queries:
        small, large, fitting = costs[name]
        report.add(name, "CPU of a change", large.change, "seconds")
        report.add(name, "against the small table", large.change / small.change, "times", most=2)
        report.add(name, "written for a change", large.written, "bytes")
        report.add(name, "state", large.state, "bytes")
        report.add(name, "filling against batch mode", large.fill / large.batch, "times", most=3)
        report.add(name, f"the same for {FITTING_ROWS:,} orders in memory", fitting.fill / fitting.batch, "times", most=3)
    report.publish(args.record)


if __name__ == "__main__":
    main()
