"""Checks multi-way joins at parallelism 4 on two nodes, while nodes are killed and the changelogs of their tables grow.

SQLite applies the same changes and runs the same queries. With --measure, the script instead compares the state and the CPU time of
each query with the hints MULTI_JOIN and NO_MULTI_JOIN.
"""

import argparse
import json
import random
import resource
import shutil
import signal
import sqlite3
import sys
import tempfile
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path

from harness import Cluster, Refused, Wrong, free_ports, options, wait_for

Row = dict[str, int | str | None]

# For each table, how many lines there are for one of its rows, and the tables that it refers to.
TABLES = {
    "line": (1, ["purchase", "product", "supplier"]),
    "purchase": (4, ["customer"]),
    "payment": (3, ["purchase"]),
    "customer": (40, ["country"]),
    "product": (30, []),
    "supplier": (500, []),
    "country": (4000, []),
}
QUERIES = {
    "snowflake": """l.id, l.note, o.note, c.note, n.note, p.note, s.note FROM line l LEFT JOIN purchase o ON l.purchase = o.id
        LEFT JOIN customer c ON o.customer = c.id LEFT JOIN country n ON c.country = n.id LEFT JOIN product p ON l.product = p.id
        LEFT JOIN supplier s ON l.supplier = s.id""",
    "star": """l.id, l.note, o.note, p.note, s.note FROM line l JOIN purchase o ON l.purchase = o.id JOIN product p ON l.product = p.id
        JOIN supplier s ON l.supplier = s.id""",
    "chain": """l.id, n.note, c.note, o.note, l.note FROM country n JOIN customer c ON c.country = n.id
        JOIN purchase o ON o.customer = c.id JOIN line l ON l.purchase = o.id""",
    "details": """o.id, o.note, l.note, y.note, p.note FROM purchase o LEFT JOIN line l ON l.purchase = o.id
        LEFT JOIN payment y ON y.purchase = o.id LEFT JOIN product p ON l.product = p.id""",
}
# The state backend of each run under kills, and whether its checkpoints are unaligned.
RUNS = [("hashmap", False), ("rocksdb", True)]
NOTE_BYTES = 48
SHORT_FILES: dict[str, object] = {"sink.rolling-policy.rollover-interval": "1 s"}


class Database:
    """The tables, whose changes are appended to folders of Debezium JSON."""

    def __init__(self, root: Path, lines: int, seed: int) -> None:
        self.root, self.random, self.files = root, random.Random(seed), 0
        self.sizes = {table: max(5, lines // share) for table, (share, _) in TABLES.items()}
        self.rows: dict[str, dict[int, Row]] = {table: {} for table in TABLES}
        self.changes: dict[str, list[str]] = {table: [] for table in TABLES}
        for table, size in self.sizes.items():
            (root / table).mkdir(parents=True)
            for key in range(size):
                self.change(table, key)

    def change(self, table: str, key: int, delete: bool = False) -> None:
        before, after = self.rows[table].pop(key, None), None
        if not delete:
            row: Row = {"id": key, "note": self.random.randbytes(NOTE_BYTES // 2).hex()}
            row |= {t: self.random.randrange(self.sizes[t]) if self.random.random() > 0.01 else None for t in TABLES[table][1]}
            after = self.rows[table][key] = row
        if before or after:
            self.changes[table].append(json.dumps({"op": "d" if delete else "u" if before else "c", "before": before, "after": after}))

    def churn(self, share: float) -> None:
        """Updates, deletes or inserts again about a share of each table's rows."""
        for table, size in self.sizes.items():
            for _ in range(max(1, int(size * share))):
                self.change(table, self.random.randrange(size), delete=self.random.random() < 0.2)

    def publish(self) -> None:
        self.files += 1
        for table, changes in self.changes.items():
            (self.root / "next").write_text("".join(line + "\n" for line in changes))
            (self.root / "next").rename(self.root / table / f"{self.files:05}")
            changes.clear()

    def definitions(self, watched: bool) -> str:
        more: dict[str, object] = {"source.monitor-interval": "200 ms"} if watched else {}
        return "".join(
            f"CREATE TEMPORARY TABLE {table} (id INT, note STRING, {''.join(f'{t} INT, ' for t in refers)} PRIMARY KEY (id) NOT ENFORCED)"
            f" WITH ({options(more, connector='filesystem', path=self.root / table, format='debezium-json')});\n"
            for table, (_, refers) in TABLES.items()
        )

    def answer(self, query: str) -> Counter[tuple[object, ...]]:
        db = sqlite3.connect(":memory:")
        for table, (_, refers) in TABLES.items():
            db.execute(f"CREATE TABLE {table} (id INTEGER PRIMARY KEY, note{''.join(f', {t} INT' for t in refers)})")
            db.executemany(f"INSERT INTO {table} VALUES (?, ?{', ?' * len(refers)})", (list(r.values()) for r in self.rows[table].values()))
            for other in refers:
                db.execute(f"CREATE INDEX {table}_{other} ON {table} ({other})")
        return Counter(db.execute(f"SELECT {query}"))

    def input_bytes(self, query: str) -> int:
        used = [table for table in TABLES if f"JOIN {table} " in query or f"FROM {table} " in query]
        return sum(len(self.rows[table]) * (NOTE_BYTES + 4 + 4 * len(TABLES[table][1])) for table in used)


def sink(name: str, more: dict[str, object] | None = None, **plain: object) -> str:
    notes = "".join(f", n{i} STRING" for i in range(QUERIES[name].count(".note")))
    return f"CREATE TEMPORARY TABLE {name}_out (id INT{notes}) WITH ({options(more, **plain)});\n"


def written(folder: Path) -> Counter[tuple[object, ...]]:
    """Sums the committed changes. A count is negative if a row was retracted too often."""
    rows: Counter[tuple[object, ...]] = Counter()
    for part in folder.rglob("part-*"):
        for change in map(json.loads, part.read_text().splitlines()):
            rows[tuple((change["before"] or change["after"]).values())] += -1 if change["before"] else 1
    return rows


def completed_checkpoints(c: Cluster, job: str) -> int:
    """Returns the number of the newest one, or 0 while the cluster recovers."""
    with suppress(OSError, Refused, TypeError):
        return int(c.request("GET", f"/jobs/{job}/checkpoints")["latest"]["completed"]["id"])
    return 0


def await_checkpoint(c: Cluster, job: str) -> None:
    wait_for("a checkpoint", lambda: completed_checkpoints(c, job))
    last = completed_checkpoints(c, job)
    wait_for("another checkpoint", lambda: completed_checkpoints(c, job) > last)


def await_rows(folder: Path, want: Counter[tuple[object, ...]]) -> None:
    wait_for(f"the right rows in {folder}", lambda: written(folder) == want)


def under_kills(c: Cluster, db: Database, kills: int, backend: str, unaligned: bool) -> None:
    settings = {"parallelism.default": 4, "execution.checkpointing.interval": "200 ms", "state.backend.type": backend}
    script = "".join(f"SET '{k}' = '{v}';" for k, v in settings.items()) + db.definitions(watched=True)
    script += f"SET 'execution.checkpointing.unaligned.enabled' = '{str(unaligned).lower()}';"
    script += "".join(sink(name, SHORT_FILES, connector="filesystem", path=db.root / name, format="debezium-json") for name in QUERIES)
    inserts = "".join(f"INSERT INTO {name}_out SELECT {query};" for name, query in QUERIES.items())
    if c.sql(f"{script} EXPLAIN STATEMENT SET BEGIN {inserts} END;").count("MultiJoin(") < len(QUERIES):
        raise Wrong("a query has no multi-way join")
    job = c.submit(f"{script} EXECUTE STATEMENT SET BEGIN {inserts} END;")
    for kill in range(kills):
        await_checkpoint(c, job)
        db.churn(0.5)
        db.publish()
        time.sleep(0.2 + db.random.random())
        node = c.nodes[kill % len(c.nodes)]
        node.kill()
        node.wait()
        c.revive()
        # Files are read in parallel, so the next ones may appear only when these have been read.
        for name, query in QUERIES.items():
            await_rows(db.root / name, db.answer(query))
        print(f"ok   {backend}: all results are right after kill {kill + 1}", flush=True)
    c.settle()


def cpu_seconds(c: Cluster, script: str) -> float:
    def total() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = total()
    c.command("sql", "--local", "-e", f"SET 'table.dml-sync' = 'true'; {script}")
    return total() - before


def state_bytes(c: Cluster, script: str) -> int:
    job, sizes = c.submit(f"SET 'execution.checkpointing.interval' = '3 s'; SET 'state.backend.type' = 'hashmap'; {script}"), [0]
    while len(sizes) < 3 or sizes[-1] > 1.001 * sizes[-2]:
        await_checkpoint(c, job)
        sizes.append(c.get(f"/jobs/{job}/checkpoints")["latest"]["completed"]["state_size"])
    c.settle()
    return sizes[-1]


def measure(c: Cluster, db: Database) -> None:
    """Prints the state as a multiple of the rows, and the CPU time to load the tables and then change a fifth of each."""
    db.churn(0.2)
    db.publish()
    for name, query in QUERIES.items():

        def script(hint: str, parallelism: int, watched: bool, name: str = name) -> str:
            tables = db.definitions(watched) + sink(name, connector="blackhole")
            return f"SET 'parallelism.default' = '{parallelism}'; {tables} INSERT INTO {name}_out SELECT /*+ {hint} */ {QUERIES[name]};"

        hints = ("MULTI_JOIN", "NO_MULTI_JOIN")
        multi, binary = (state_bytes(c, script(hint, 4, True)) / db.input_bytes(query) for hint in hints)
        print(f"{name}: state {multi:.2f} times the rows, against {binary:.2f}", end="")
        for parallelism in (1, 4):
            multi, binary = (cpu_seconds(c, script(hint, parallelism, False)) for hint in hints)
            print(f"; CPU at parallelism {parallelism}: {multi:.2f} s / {binary:.2f} s = {multi / binary:.2f}", end="")
        print(flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", type=Path, default=Path("bin/node"), help="the binary")
    parser.add_argument("--measure", action="store_true", help="compare state and CPU time with those of binary joins")
    parser.add_argument("--lines", type=int, help="rows of the largest table: 10,000, or 200,000 with --measure")
    parser.add_argument("--kills", type=int, default=4, help="in each run")
    parser.add_argument("--seed", type=int, default=1, help="of the changes")
    parser.add_argument("--first-port", type=int, default=28000, help="the first of 1,000 ports to choose from")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the nodes are stopped

    root = Path(tempfile.mkdtemp(prefix="weir-multi-join-"))
    print(f"the data and the logs are in {root} until the run has passed", flush=True)
    with Cluster(args.node.resolve(), root, free_ports(range(args.first_port, args.first_port + 1000))).running(nodes=2, slots=2) as c:
        if args.measure:
            measure(c, Database(root / "tables", args.lines or 200_000, args.seed))
        for backend, unaligned in [] if args.measure else RUNS:
            under_kills(c, Database(root / backend, args.lines or 10_000, args.seed), args.kills, backend, unaligned)
    shutil.rmtree(root)


if __name__ == "__main__":
    main()
