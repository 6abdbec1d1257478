"""Measures materialized tables: lookups beside PostgreSQL, the delay until an event is visible, and the CPU time of keeping a table."""

import argparse
import contextlib
import os
import re
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

URL = "postgresql://postgres@127.0.0.1:{}/postgres?sslmode=disable"
FRESHNESS = "FRESHNESS = INTERVAL '1' SECOND"
UPDATES = 5000  # a second
PATIENCE = 600  # seconds


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as s:
        return int(s.getsockname()[1])


def until(what: str, done: Callable[[], object]) -> None:
    deadline, failure = time.monotonic() + PATIENCE, None
    while time.monotonic() < deadline:
        try:
            if done():
                return
        except psycopg.OperationalError as e:
            failure = e
        time.sleep(0.2)
    raise TimeoutError(what) from failure


def answers(url: str) -> bool:
    with psycopg.connect(url):
        return True


@contextlib.contextmanager
def server(command: list[str], port: int, log: Path, user: str | None = None) -> Iterator[tuple[psycopg.Connection, int]]:
    """Runs a server, and yields a connection and its process id."""
    url = URL.format(port)
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out, user=user, cwd="/") as process:
        try:
            until("the server answers", lambda: process.poll() is not None or answers(url))
            with psycopg.connect(url, autocommit=True) as c:
                yield c, process.pid
        finally:
            process.send_signal(signal.SIGINT)


def lookups(c: psycopg.Connection, args: argparse.Namespace) -> dict[str, float]:
    """Returns pgbench's lookups a second, by protocol."""
    script = args.data / "lookup.sql"
    script.write_text(f"\\set k random(1, {args.rows})\nSELECT n, seen FROM totals WHERE k = :k \\gset\n")  # \gset fails without a row
    rates = {}
    for mode in "simple", "prepared":
        command = ["pgbench", "-n", "-c", "4", "-M", mode, "-T", str(args.seconds), "-f", str(script), URL.format(c.info.port)]
        rates[mode] = float(re.findall(r"tps = ([\d.]+)", subprocess.check_output(command, text=True))[0])
    return rates


@contextlib.contextmanager
def data_directory(kept: Path | None, name: str, parent: Path | None = None) -> Iterator[str]:
    """Yields a server's folder in kept, or else a temporary one in parent."""
    if kept:
        (kept / name).mkdir(0o700, parents=True, exist_ok=True)
        yield str((kept / name).resolve())
    else:
        with tempfile.TemporaryDirectory(dir=parent) as data:
            yield data


@contextlib.contextmanager
def postgres_server(args: argparse.Namespace, *options: str, kept: Path | None = None) -> Iterator[psycopg.Connection]:
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses root
    with data_directory(kept, "postgres") as data:
        address = Path(data, "port")  # a kept table of Weir names it
        if not address.exists():
            if user:
                shutil.chown(data, user)
            subprocess.check_output([programs / "initdb", "-D", data, "-U", "postgres", "--auth=trust", "--no-sync"], user=user, cwd="/")
            address.write_text(str(free_port()))
        port = int(address.read_text())
        command = [str(programs / "postgres"), "-D", data, "-k", data, "-h", "127.0.0.1", "-p", str(port), "-F", "-B", "2GB", *options]
        with server(command, port, args.data / "postgres.log", user) as (c, _):
            yield c


@contextlib.contextmanager
def weir_server(args: argparse.Namespace, slots: int, kept: Path | None = None) -> Iterator[tuple[psycopg.Connection, int]]:
    with data_directory(kept, "weir", args.data.resolve()) as data:
        port = free_port()
        command = [str(Path(args.weir).resolve()), "start", "--data-dir", data, "--slots", str(slots), "-D", f"weir.postgres.port={port}"]
        command += [f"-D{name}.port=0" for name in ("rest", "weir.gossip", "weir.control", "weir.raft", "taskmanager.data")]
        command += ["-D", "taskmanager.memory.managed.size=4gb"]  # the state fits, as the rows do in PostgreSQL's buffers
        with server(command, port, args.data / "weir.log") as (c, pid):
            c.execute("SET 'parallelism.default' = '1'")
            yield c, pid


def on_postgres(args: argparse.Namespace) -> dict[str, float]:
    with postgres_server(args) as c:
        c.execute(f"CREATE UNLOGGED TABLE totals AS SELECT k::int8, 1::int8 n, now() seen FROM generate_series(1, {args.rows}) k")
        c.execute("ALTER TABLE totals ADD PRIMARY KEY (k)")
        c.execute("VACUUM ANALYZE totals")
        c.execute("CREATE EXTENSION pg_prewarm; SELECT pg_prewarm('totals'), pg_prewarm('totals_pkey')")
        return lookups(c, args)


def generate(c: psycopg.Connection, name: str, rate: int, **field: object) -> None:
    options = "".join(f", 'fields.k.{key}' = '{value}'" for key, value in field.items())
    options += f", 'rows-per-second' = '{rate}'"
    c.execute(f"CREATE TABLE {name} (k BIGINT, t AS CURRENT_TIMESTAMP) WITH ('connector' = 'datagen'{options})")


def cost(c: psycopg.Connection, pid: int, keys: int) -> float:
    """Returns the CPU time of an aggregate into a materialized table, divided by that into blackhole."""
    query = f"SELECT k * 7919 % {keys} AS k, COUNT(*) AS n, MAX(t) AS seen FROM history GROUP BY k * 7919 % {keys}"
    seconds = []
    for statement in "INSERT INTO nowhere", f"CREATE MATERIALIZED TABLE kept {FRESHNESS} AS":
        before = harness.cpu_seconds(pid)
        c.execute(f"{statement} {query}")
        until("the job has finished", lambda: all(job[2] == "FINISHED" for job in c.execute("SHOW JOBS")))
        seconds.append(harness.cpu_seconds(pid) - before)
    c.execute("DROP MATERIALIZED TABLE kept")
    return seconds[1] / seconds[0]


def visibility(c: psycopg.Connection, seconds: float) -> float:
    """Returns the 99th percentile of the delay. Key 0 gets an event each millisecond, and has the time of the last one."""
    delays: list[float] = []
    previous, end = None, time.time() + seconds
    while time.time() < end or not delays:
        seen = round(c.execute("SELECT seen FROM totals WHERE k = 0").fetchall()[0][0].timestamp() * 1000)
        now = time.time()
        delays += (now - event / 1000 for event in range(previous or seen, seen))
        previous = seen
        time.sleep(0.005)
    return statistics.quantiles(delays, n=100)[-1]


def on_weir(args: argparse.Namespace, report: harness.Report) -> dict[str, float]:
    with weir_server(args, 2) as (c, pid):
        c.execute(f"SET 'state.backend.type' = '{args.backend}'")
        c.execute("SET 'execution.runtime-mode' = 'streaming'")
        c.execute("SET 'execution.checkpointing.interval' = '1 s'; SET 'execution.checkpointing.incremental' = 'true'")
        c.execute("CREATE TABLE nowhere (k BIGINT, n BIGINT, seen TIMESTAMP_LTZ(3)) WITH ('connector' = 'blackhole')")
        generate(c, "history", 10**9, kind="sequence", start=1, end=args.rows)
        generate(c, "updates", UPDATES, min=1, max=args.rows)
        generate(c, "heartbeat", 1000, min=0, max=0)
        for keys in args.rows // 100, args.rows // 10:
            report.add(f"CPU time against blackhole, {keys:,} groups", "ratio", cost(c, pid, keys), "times", most=1.3)
        c.execute(f"""CREATE MATERIALIZED TABLE totals {FRESHNESS} AS SELECT k, COUNT(*) AS n, MAX(t) AS seen
            FROM (SELECT * FROM history UNION ALL SELECT * FROM updates UNION ALL SELECT * FROM heartbeat) GROUP BY k""")
        last = range(args.rows, args.rows - 100, -1)
        until("the table is loaded", lambda: all(c.execute("SELECT n FROM totals WHERE k = %s", [k]).fetchall() for k in last))
        time.sleep(args.seconds)  # for the checkpoints and compactions that follow the load
        rates = lookups(c, args)
        report.add("from an event to its visibility, 99th percentile", "Weir", visibility(c, 2 * args.seconds), "seconds", most=1.5)
        c.execute("DROP MATERIALIZED TABLE totals")
        return rates


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--rows", type=int, default=10_000_000, help="of the table (default: %(default)s)")
    p.add_argument("--seconds", type=int, default=5, help="of each run of pgbench (default: %(default)s)")
    p.add_argument("--backend", default="runs", help="the state backend (default: %(default)s)")
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    report = harness.Report("tables", f"{args.rows:,} rows on {args.backend}, and {UPDATES:,} updates a second. PostgreSQL has no writes.")
    weir, postgres = on_weir(args, report), on_postgres(args)
    for mode, rate in weir.items():
        row = f"lookups a second, {mode} queries"
        report.add(row, "Weir", rate, "count")
        report.add(row, "PostgreSQL", postgres[mode], "count")
        report.add(row, "ratio", rate / postgres[mode], "times", least=0.5)
    report.publish(args.record)


if __name__ == "__main__":
    main()
