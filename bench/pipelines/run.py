"""Measures pipelines from PostgreSQL into Iceberg: snapshots beside DuckDB and dlt, changes beside Debezium, latency, and many tables."""

import argparse
import contextlib
import functools
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import duckdb
import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness
import relay
from servers import PATIENCE, postgres, running, until

HERE = Path(__file__).resolve().parent
INTERVAL = 1  # seconds between checkpoints
TRANSACTION = 100  # rows
LINK = 10_000_000  # bytes a second of each connection to a distant server

COLUMNS = """id BIGINT PRIMARY KEY, customer INT, product INT, quantity SMALLINT, price NUMERIC(12, 2), weight DOUBLE PRECISION,
    paid BOOLEAN, status TEXT, country VARCHAR(2), email TEXT, note TEXT, due DATE, placed TIMESTAMP, changed TIMESTAMPTZ"""
ROWS = """SELECT i, hashint8(i) & 1048575, hashint8(i + 1) & 16383, 1 + i % 9, (hashint8(i + 2) & 131071) / 100.0,
    (hashint8(i + 3) & 65535) / 64.0, i % 3 > 0, (ARRAY['new', 'paid', 'packed', 'shipped', 'returned'])[1 + i % 5],
    (ARRAY['DE', 'FR', 'US', 'JP', 'BR', 'IN', 'GB'])[1 + i % 7], 'user' || (hashint8(i) & 1048575) || '@example.com',
    CASE WHEN i % 4 > 0 THEN md5(i::text) END, DATE '2025-01-01' + (i % 700)::int, TIMESTAMP '2025-01-01' + i * INTERVAL '1.7 s',
    TIMESTAMPTZ '2025-01-01 00:00+00' + i * INTERVAL '1.700123 s' FROM generate_series(({})::bigint, {}) i"""
DIGEST = "SELECT count(*), sum(id), sum(price), count(note), sum(length(email)) FROM {}"


def version_of(table: Path) -> int:
    """Returns the number of commits that an Iceberg table has had."""
    return max((int(p.name[1:].partition(".")[0]) for p in table.glob("metadata/v*.metadata.json")), default=0)


def rows_of(table: Path) -> int:
    """Returns the rows in the data files of an Iceberg table's newest snapshot."""
    version = version_of(table)
    if version == 0:
        return 0
    snapshots = json.loads((table / "metadata" / f"v{version}.metadata.json").read_text()).get("snapshots")
    return int(snapshots[-1]["summary"]["total-records"]) if snapshots else 0


def has_rows(table: Path, rows: int) -> bool:
    return rows_of(table) == rows


def bytes_in(folder: Path) -> int:
    total = 0
    for file in folder.iterdir():
        with contextlib.suppress(FileNotFoundError):  # it has just expired
            total += file.stat().st_size
    return total


def peak_memory(pid: int) -> int:
    return 1024 * int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])


def fill(c: psycopg.Connection, rows: int) -> None:
    for table, n in ("one", 1), ("orders", rows):
        c.execute(f"CREATE TABLE {table} ({COLUMNS}); INSERT INTO {table} {ROWS.format(1, n)}")
        c.execute(f"VACUUM ANALYZE {table}")


class Bench:
    """A server, and the scenes that use it."""

    def __init__(self, args: argparse.Namespace, port: int, work: Path) -> None:
        self.args, self.port, self.work = args, port, work
        self.report = harness.Report("pipelines", f"{args.rows:,} rows of 14 columns, and {args.changes:,} changes.")

    def url(self, database: str) -> str:
        return f"postgresql://postgres@127.0.0.1:{self.port}/{database}?sslmode=disable"

    def create(self, database: str) -> psycopg.Connection:
        with psycopg.connect(self.url("postgres"), autocommit=True) as c:
            c.execute(f"CREATE DATABASE {database}")
        return psycopg.connect(self.url(database), autocommit=True)

    def weir(
        self, name: str, tables: str, mode: str, sink: str = "iceberg", parallelism: int = 1, retention: int = 0, interval: str = ""
    ) -> list[str]:
        """Returns the command of a pipeline with the slot name, whose tables are written to the folder of that name.

        retention is the age in milliseconds at which snapshots expire, or 0 for the default.
        """
        source = {"type": "postgres", "hostname": "127.0.0.1", "port": self.port, "username": "postgres", "tables": tables}
        sinks = {
            "iceberg": {"catalog.properties.type": "hadoop", "catalog.properties.warehouse": str(self.work / name)},
            "values": {"print.enabled": "false"},
        }
        if retention:
            sinks["iceberg"]["table.properties.history.expire.max-snapshot-age-ms"] = str(retention)
        pipeline = {
            "source": source | {"slot.name": name, "scan.startup.mode": mode},
            "sink": {"type": sink, **sinks[sink]},
            "pipeline": {"parallelism": parallelism},
        }
        file = self.work / f"{name}.yaml"
        file.write_text(json.dumps(pipeline))
        flags = [
            "--local",
            "--checkpoint-dir",
            f"{file}.checkpoints",
            "--checkpoint-interval",
            interval or f"{10 if mode == 'snapshot' else INTERVAL}s",
        ]
        return [str(Path(self.args.weir).resolve()), "run", str(file), *flags]

    def copy(self, c: psycopg.Connection, tool: str, table: str, readers: int = 1) -> tuple[float, float]:
        """Returns the CPU time and the wall-clock time of one copy, after checking its rows."""
        target = Path(tempfile.mkdtemp(prefix="copy_", dir=self.work))
        command = [sys.executable, str(HERE / "peers.py"), tool, self.url(c.info.dbname), table, str(target)]
        if tool == "Weir":
            command = self.weir(target.name, f"{c.info.dbname}.public.{table}", "snapshot", parallelism=readers)
        before, start = os.times(), time.monotonic()
        with (self.args.data / f"{tool}.log").open("w") as log:
            subprocess.run(command, stdout=log, stderr=log, check=True)
        after, wall = os.times(), time.monotonic() - start
        copied = duckdb.sql(DIGEST.format(f"read_parquet('{target}/**/*.parquet')")).fetchall()
        if copied != c.execute(DIGEST.format(table)).fetchall():
            raise AssertionError(f"{tool} has copied other rows: {copied}")
        shutil.rmtree(target)
        return after.children_user + after.children_system - before.children_user - before.children_system, wall

    def snapshots(self) -> None:
        """The cost of copying a table of one row is subtracted."""
        with self.create("snapshots") as c:
            fill(c, self.args.rows)
            cpu, wall, peers = {}, {}, self.args.peers.split(",")
            for run in ("Weir", 1), ("Weir", 2), ("DuckDB", 1), *((peer, 1) for peer in peers):
                start = self.copy(c, run[0], "one", run[1])
                rounds = [self.copy(c, run[0], "orders", run[1]) for _ in range(self.args.rounds)]
                cpu[run], wall[run] = (statistics.median(r[i] for r in rounds) - start[i] for i in (0, 1))
        for tool in "Weir", "DuckDB", *peers:
            self.report.add("snapshot, rows a CPU-second", tool, self.args.rows / cpu[tool, 1], "count")
        self.report.add("snapshot, CPU time of Weir / DuckDB", "ratio", cpu["Weir", 1] / cpu["DuckDB", 1], "times", most=1.5)
        for peer in peers:
            self.report.add(f"snapshot, CPU time of {peer} / Weir", "ratio", cpu[peer, 1] / cpu["Weir", 1], "times", least=1)
        self.report.add("snapshot, speed of two readers / one", "ratio", wall["Weir", 1] / wall["Weir", 2], "times", least=1.7)

    def distant(self) -> None:
        """The connections are the limit, and not the cores that the server shares with Weir."""
        with self.create("distant") as c, relay.throttled(self.port, LINK) as port:
            fill(c, self.args.rows // 4)
            remote = Bench(self.args, port, self.work)
            one, two = (remote.copy(c, "Weir", "orders", n)[1] - remote.copy(c, "Weir", "one", n)[1] for n in (1, 2))
        self.report.add(f"snapshot, two readers / one at {LINK // 10**6} MB/s each", "ratio", one / two, "times", least=1.7)

    def memory(self) -> None:
        """The index of the keys is on disk, and exceeds its budget at both sizes."""
        with self.create("memory") as c:
            for rows in self.args.rows // 2, 5 * self.args.rows:
                name = f"keys{rows}"
                c.execute(f"CREATE TABLE {name} (id BIGINT PRIMARY KEY); INSERT INTO {name} SELECT generate_series(1, {rows})")
                command = [*self.weir(name, f"memory.public.{name}", "initial"), "-D", "state.backend.type=forst", "--state-memory", "64"]
                with running(command, self.args.data / "memory.log") as weir:
                    until("the table is copied", functools.partial(has_rows, self.work / name / "public" / name, rows), 0.5)
                    self.report.add(f"peak memory with {rows:,} keys on disk", "Weir", peak_memory(weir.pid), "bytes")

    def write(self, c: psycopg.Connection, first: int, changes: int) -> str:
        """Makes half of the changes as inserts, 40 % as updates and the rest as deletes. Returns the end of the log."""
        n = TRANSACTION
        c.execute(f"""DO $$ BEGIN FOR k IN {first}..{first + changes - 1} BY {n} LOOP
            INSERT INTO orders {ROWS.format("k", f"k + {n // 2 - 1}")};
            UPDATE orders SET status = 'changed' WHERE id BETWEEN k AND k + {n * 4 // 10 - 1};
            DELETE FROM orders WHERE id BETWEEN k + {n * 4 // 10} AND k + {n // 2 - 1};
            COMMIT; END LOOP; END $$""")
        return str(c.execute("SELECT pg_current_wal_lsn()").fetchall()[0][0])

    def changes(self) -> None:
        """Each reader is paused while a backlog is written. The first backlog warms it up, and the second is measured."""
        n = self.args.changes
        java = ["java", "-XX:+UseParallelGC", "-cp", f"{self.args.debezium.resolve()}:{self.args.debezium.resolve()}/*", "Changes"]
        commands = {
            "lake": self.weir("lake", "changes.public.orders", "latest-offset"),
            "nowhere": self.weir("nowhere", "changes.public.orders", "latest-offset", "values"),
            "debezium": [*java, str(self.port), "changes", "debezium"],
        }
        cpu = {}
        with self.create("changes") as c, contextlib.ExitStack() as stack:
            c.execute(f"CREATE TABLE orders ({COLUMNS})")

            def reached(slot: str, end: str, count: int) -> bool:
                if readers[slot].poll() is not None:
                    raise RuntimeError(f"the reader has failed: see {self.args.data / slot}.log")
                if slot == "debezium" and count > 0:
                    return str(count) in (self.args.data / "debezium.log").read_text().split()
                query = "SELECT 1 FROM pg_replication_slots WHERE slot_name = %s AND active AND confirmed_flush_lsn >= %s::pg_lsn"
                return bool(c.execute(query, [slot, end]).fetchall())

            readers = {slot: stack.enter_context(running(command, self.args.data / f"{slot}.log")) for slot, command in commands.items()}
            until("all readers have their slots", lambda: all(reached(slot, "0/0", 0) for slot in readers))
            time.sleep(3 * INTERVAL)  # for the first checkpoints
            for count in n, 2 * n:
                for reader in readers.values():
                    reader.send_signal(signal.SIGSTOP)
                end = self.write(c, count, n)
                for slot, reader in readers.items():
                    before = harness.cpu_seconds(reader.pid)
                    reader.send_signal(signal.SIGCONT)
                    until(f"{slot} has read the changes", functools.partial(reached, slot, end, count))
                    cpu[slot] = harness.cpu_seconds(reader.pid) - before
        for row, slot in ("changes, discarded", "nowhere"), ("changes into Iceberg", "lake"):
            self.report.add(f"{row}, rows a CPU-second", "Weir", n / cpu[slot], "count")
            self.report.add(f"{row}, rows a CPU-second", "ratio", cpu["debezium"] / cpu[slot], "times", least=5)
        self.report.add("changes, discarded, rows a CPU-second", "Debezium", n / cpu["debezium"], "count")

    def latency(self) -> None:
        """Each row is committed just after the previous one has become visible, so it waits for almost a whole interval."""
        table, delays = self.work / "prompt" / "public" / "orders", []
        with self.create("latency") as c:
            c.execute(f"CREATE TABLE orders ({COLUMNS}); INSERT INTO orders {ROWS.format(1, 1)}")
            with running(self.weir("prompt", "latency.public.orders", "initial"), self.args.data / "prompt.log"):
                until("the table is copied", lambda: rows_of(table))
                for n in range(2, 12):
                    c.execute(f"INSERT INTO orders {ROWS.format(n, n)}")
                    start = time.monotonic()
                    until("the row is visible", functools.partial(has_rows, table, n), 0.005)
                    delays.append(time.monotonic() - start)
        self.report.add("from a commit to Iceberg, longest of 10", "Weir", max(delays), "seconds", most=INTERVAL + 1)

    def turns(self) -> None:
        """Rows are inserted into one table, each after the previous one has become visible, while another is copied."""
        rows, lake = 5 * self.args.rows, self.work / "turns" / "public"
        delays: list[float] = []
        commits: list[int] = []
        with self.create("turns") as c:
            c.execute("CREATE TABLE busy (id INT PRIMARY KEY); INSERT INTO busy VALUES (1)")
            c.execute(f"CREATE TABLE large AS SELECT id, md5(id::text) FROM generate_series(1, {rows}) id")
            c.execute("ALTER TABLE large ADD PRIMARY KEY (id)")
            command = [*self.weir("turns", r"turns.public.\.*", "initial"), "-D", "state.backend.type=forst"]
            with running(command, self.args.data / "turns.log"):
                until("the large table has begun", lambda: rows_of(lake / "large"))
                while not has_rows(lake / "large", rows):
                    c.execute(f"INSERT INTO busy VALUES ({2 + len(delays)})")
                    start, before = time.monotonic(), version_of(lake / "large")
                    until("the row is visible", functools.partial(has_rows, lake / "busy", 2 + len(delays)))
                    delays.append(time.monotonic() - start)
                    commits.append(version_of(lake / "large") - before)
        self.report.add(f"from a commit to Iceberg while {rows:,} rows are copied, longest", "Weir", max(delays), "seconds")
        self.report.add("commits of that copy meanwhile, most", "Weir", max(commits), "count", most=2)

    def aging(self) -> None:
        """One of 1,000 rows is updated for each commit, and snapshots expire at once. The commits before each age are measured."""
        table, ages, cpu, metadata = self.work / "aging" / "public" / "t", (self.args.commits // 10, self.args.commits), [], []
        span = ages[0] // 2
        with self.create("aging") as c:
            c.execute("CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT generate_series(0, 999), 0")
            command = self.weir("aging", "aging.public.t", "initial", retention=1, interval="10ms")

            def write_until(version: int) -> int:
                """Returns the mean size of the metadata meanwhile."""
                sizes, deadline = [], time.monotonic() + 10 * PATIENCE
                while (now := version_of(table)) < version and time.monotonic() < deadline and weir.poll() is None:
                    c.execute(f"UPDATE t SET n = n + 1 WHERE id = {now % 1000}")
                    sizes.append(bytes_in(table / "metadata") if now > 0 and version - now < span else 0)
                    time.sleep(0.01)
                if now < version:
                    raise RuntimeError(f"the table has stayed at commit {now}: see {self.args.data}/aging.log")
                return int(statistics.mean(size for size in sizes if size > 0))

            with running(command, self.args.data / "aging.log") as weir:
                for age in ages:
                    write_until(age - span)
                    before = harness.cpu_seconds(weir.pid)
                    metadata.append(write_until(age))
                    cpu.append(harness.cpu_seconds(weir.pid) - before)
        for name, (young, old) in ("CPU", cpu), ("metadata", metadata):
            self.report.add(f"{name} at commit {ages[1]:,} / {ages[0]:,}", "ratio", old / young, "times", most=1.5)

    def tables(self) -> None:
        """Each table has 100 rows, and then gets one more."""
        names, lake = [f"t{i}" for i in range(self.args.tables)], self.work / "many" / "public"
        with self.create("tables") as c:
            for name in names:
                c.execute(f"CREATE TABLE {name} ({COLUMNS}); INSERT INTO {name} {ROWS.format(1, 100)}")
            with running(self.weir("many", r"tables.public.\.*", "initial"), self.args.data / "many.log") as weir:
                until("the tables are copied", lambda: all(rows_of(lake / name) == 100 for name in names), 0.5)
                c.execute(";".join(f"INSERT INTO {name} {ROWS.format(0, 0)}" for name in names))
                until("the tables have changed", lambda: all(rows_of(lake / name) == 101 for name in names), 0.5)
                commits = len(list(lake.glob("*/metadata/v*.json")))
                time.sleep(3 * INTERVAL)
                if len(list(lake.glob("*/metadata/v*.json"))) != commits:
                    raise AssertionError("an idle table was committed")
                peak = peak_memory(weir.pid)
        self.report.add(f"peak memory with {len(names):,} tables", "Weir", peak, "bytes", most=500e6)


def main() -> None:
    p = harness.parser(__doc__, "out/pipelines")
    p.add_argument("--scenes", default="snapshots,distant,changes,latency,turns,aging,tables,memory", help="(default: %(default)s)")
    p.add_argument("--peers", default="dlt", help="also sling, after pip install sling-linux-amd64==1.4.11 (default: %(default)s)")
    p.add_argument("--rows", type=int, default=2_000_000, help="of the snapshot (default: %(default)s)")
    p.add_argument("--rounds", type=int, default=3, help="of each snapshot (default: %(default)s)")
    p.add_argument("--changes", type=int, default=500_000, help=f"a multiple of {TRANSACTION} (default: %(default)s)")
    p.add_argument("--commits", type=int, default=20_000, help="of the scene aging (default: %(default)s)")
    p.add_argument("--tables", type=int, default=1000, help="(default: %(default)s)")
    p.add_argument("--debezium", type=Path, default=Path("bin/debezium"), help="has its jars and Changes.class (default: %(default)s)")
    args = p.parse_args()
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it, and Java would inherit that and never stop
    args.data.mkdir(parents=True, exist_ok=True)
    with postgres(args.data / "postgres.log") as port, tempfile.TemporaryDirectory(dir=args.data.resolve()) as work:
        bench = Bench(args, port, Path(work))
        of_snapshots, of_changes = (bench.snapshots, bench.distant, bench.turns, bench.memory), (bench.changes, bench.latency, bench.aging)
        scenes = {s.__name__: s for s in (*of_snapshots, *of_changes, bench.tables)}
        for scene in args.scenes.split(","):
            scenes[scene]()
    bench.report.publish(args.record)


if __name__ == "__main__":
    main()
