"""Runs everyday streaming queries over JSON on Weir, Flink and DuckDB. Compares the results, and prints ratios of CPU time.

The exit status is 1 if an engine fails, or two of them disagree. bench/README.md describes the method.
"""

import argparse
import contextlib
import functools
import re
import statistics
import string
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import duckdb
import fleet
import harness
import shop
import window
from engines import Flink, Weir
from rows import Rows, difference, read_rows
from tpc import run_duckdb

QUERIES = sorted(path.stem for path in (HERE / "queries").glob("*.sql"))
CORE = ["attribution", "clean", "copy", "dedup", "features", "funnel", "visitors", "wide"]
HOT = [q for q in QUERIES if q.startswith("hot-")]
MORE = [q for q in QUERIES if q not in [*CORE, *HOT, "scan"]]
WIDE_ROWS = sorted(path.stem for path in (HERE / "wide-rows").glob("*.sql"))
# A group's geometric mean is reported, in the row of this name, if all of its queries have run.
GROUPS = {
    "core": ("geometric mean", CORE),
    "more": ("geometric mean of the others", MORE),
    "wide-rows": ("geometric mean of wide rows", WIDE_ROWS),
}
SETTINGS = {"parallelism.default": "1"}
FLINK_SETTINGS = SETTINGS | {"table.exec.sink.require-on-conflict": "false", "table.optimizer.join-reorder-enabled": "false"}
CLICKS = (
    "{event_id: 'VARCHAR', user_id: 'VARCHAR', kind: 'VARCHAR', ts: 'TIMESTAMP', url: 'VARCHAR', tags: 'VARCHAR[]', "
    "device: 'STRUCT(agent VARCHAR, country VARCHAR, mobile BOOLEAN)', price: 'DECIMAL(10, 2)', extra: 'VARCHAR'}"
)
# The goals: Flink / Weir at least, for each query and in the geometric mean, and Weir / DuckDB at most.
EACH, MEAN, DUCKDB = 8, 12, {"copy": 1.3, "clean": 1.3, "scan": 1.3}
# Each setup's column, and its goals for a query and for the mean. "disk" reads files, and keeps state in Pebble and RocksDB.
SETUPS = {
    "files": ("Flink / Weir, from files", EACH, MEAN),
    "Kafka": ("Flink / Weir, from Kafka", EACH, MEAN),
    "disk": ("RocksDB / pebble", 0, 5),
}
WEIR_RUNS = 3  # of which the median counts: a run of under a second is noisier than one of Flink's
TOO_SLOW_ON_ROCKSDB = {"funnel"}
DISK = {"Weir": "pebble", "Flink": "rocksdb"}


def query_names(text: str, known: list[str]) -> list[str]:
    names = [q for name in text.split(",") for q in (GROUPS[name][1] if name in GROUPS else [name])]
    if unknown := set(names) - set(known):
        raise argparse.ArgumentTypeError(f"unknown name {unknown.pop()}; there are {', '.join(known)}")
    return names


def parser(description: str | None, queries: list[str] = QUERIES) -> argparse.ArgumentParser:
    """Returns a parser with the options of every benchmark of these queries."""
    p: argparse.ArgumentParser = harness.parser(description, "out/everyday")
    names = functools.partial(query_names, known=queries)
    p.add_argument("--queries", type=names, default="core", help="names of queries, or of groups (default: %(default)s)")
    p.add_argument("--clicks", type=int, default=500_000, help="rows of the largest table (default: %(default)s)")
    p.add_argument("--busy", action="store_true", help="note in the report that the machine also runs other work")
    return p


def arguments() -> argparse.Namespace:
    p = parser(__doc__, QUERIES + WIDE_ROWS)
    p.add_argument("--flink", metavar="PYTHON", required=True, help="a Python that has PyFlink")
    p.add_argument("--inputs", default=",".join(SETUPS), help="the setups; disk is files with state on disk (default: %(default)s)")
    p.add_argument("--baseline", metavar="BINARY", help="another build of Weir, which is timed too, and must give the same rows")
    p.add_argument("--profile", type=Path, metavar="DIR", help="write Weir's CPU profile of each query to DIR/QUERY-INPUT.prof")
    p.add_argument("--flink-jars", type=Path, default=Path("bin/flink-batch"), help="Flink's Kafka connector (default: %(default)s)")
    p.add_argument("--kafka-jars", type=Path, default=Path("bin/kafka"), help="the jars of a broker (default: %(default)s)")
    args = p.parse_args()
    if unknown := set(args.inputs.split(",")) - set(SETUPS):
        p.error(f"unknown name {unknown.pop()}; there are {', '.join(SETUPS)}")
    return args


def statements_of(script: str) -> list[str]:
    """Splits a script. A statement set stays whole, as its statements are indented."""
    return [s for s in re.split(r";\n(?! |END;)", script) if s.strip()]


def text_of(query: str) -> str:
    definitions, queries = ("fleet.sql", "wide-rows") if query in WIDE_ROWS else ("tables.sql", "queries")
    return (HERE / definitions).read_text() + (HERE / queries / f"{query}.sql").read_text()


def script_of(query: str, tables: dict[str, str], sink: Path, timed: bool) -> str:
    """Both ${changes} and ${changelog} take updates. A timed run discards those of the latter."""
    changes = window.file_options(sink, "debezium-json")
    sinks = {"sink": window.file_options(sink), "changes": changes, "changelog": "'connector' = 'blackhole'" if timed else changes}
    return string.Template(text_of(query)).safe_substitute(tables | sinks)


def rows_of(query: str, sink: Path) -> Rows:
    return read_rows(sink, any(name in text_of(query) for name in ("${changelog}", "${changes}")))


def inputs_of(args: argparse.Namespace) -> dict[str, tuple[Path, str]]:
    """Generates the tables that the chosen queries need, and returns the file and the format of each."""
    inputs: dict[str, tuple[Path, str]] = {}
    if set(args.queries) & set(QUERIES):
        folder = shop.generate(args.data.resolve(), args.clicks)
        inputs |= {table: (folder / f"{table}.json", form) for table, form in shop.FORMATS.items()}
    if set(args.queries) & set(WIDE_ROWS):
        folder = fleet.generate(args.data.resolve(), args.clicks // 2)
        inputs |= {table: (folder / table, form) for table, form in fleet.FORMATS.items()}
    return inputs


class Benchmark:
    def __init__(self, args: argparse.Namespace, flink: Flink) -> None:
        self.args, self.flink = args, flink
        self.builds = {name: Weir(binary, [], 600) for name, binary in {"Weir": args.weir, "baseline": args.baseline}.items() if binary}
        self.inputs = inputs_of(args)
        self.report = harness.Report("everyday", f"{args.clicks:,} clicks.", *["The machine also ran other work."] * args.busy)
        self.right, self.on_disk = True, False
        self.starts = {name: min(weir.run({}, ["SELECT 1"]).cpu for _ in range(3)) for name, weir in self.builds.items()}
        self.flink_start = min(flink.run({}, ["SELECT 1"]).cpu for _ in range(10))  # the first ones keep the JIT compiler busy
        print(f"CPU seconds, without an empty job's {self.starts['Weir']:.2f} s (Flink: {self.flink_start:.2f} s)")

    def run_script(self, engine: str, script: str, profile: Path | None = None) -> float:
        statements = statements_of(script)
        backend = {"state.backend.type": DISK.get(engine, DISK["Weir"])} if self.on_disk else {}
        if engine in self.builds:
            result, start = self.builds[engine].run(SETTINGS | backend, statements, profile), self.starts[engine]
        else:
            result, start = self.flink.run(FLINK_SETTINGS | backend, statements), self.flink_start
        if result.error:
            raise SystemExit(f"{engine} has failed: {result.error}")
        return max(float(result.cpu - start), 0.001)

    def measure(self, engine: str, query: str, tables: dict[str, str], profile: Path | None = None) -> tuple[float, Rows]:
        """The first run gives the query's rows and warms Flink up. The later ones are timed."""
        with tempfile.TemporaryDirectory() as folder:
            self.run_script(engine, script_of(query, tables, Path(folder, "out"), timed=False))
            rows = rows_of(query, Path(folder, "out"))
        times = []
        for _ in range(WEIR_RUNS if engine in self.builds else 1):
            with tempfile.TemporaryDirectory() as folder:
                times.append(self.run_script(engine, script_of(query, tables, Path(folder, "out"), timed=True), profile))
        return statistics.median(times), rows

    def measure_duckdb(self, query: Path) -> tuple[float, Rows]:
        with tempfile.TemporaryDirectory() as folder, duckdb.connect(config={"threads": 1}) as db:
            db.execute(f"CREATE VIEW clicks AS FROM read_json('{self.inputs['clicks'][0]}', columns = {CLICKS})")
            cpu = run_duckdb(db, f"COPY ({query.read_text()}) TO '{folder}/part-0' (FORMAT json)").cpu
            return cpu, read_rows(Path(folder), False)

    def run_query(self, query: str, source: str, tables: dict[str, str]) -> float:
        """Returns Flink / Weir."""
        profile = self.args.profile and Path(self.args.profile, f"{query}-{source}.prof").resolve()
        (weir, rows), (flink, expected) = self.measure("Weir", query, tables, profile), self.measure("Flink", query, tables)
        wrong, line = (
            difference(rows, expected, "Flink"),
            f"{query:12} {source:6} {rows.total():7} rows  Weir {weir:6.2f}  Flink {flink:6.2f}",
        )
        self.report.add(query, SETUPS[source][0], flink / weir, "times", least=SETUPS[source][1])
        if source == "files" and (batch := HERE / "duckdb" / f"{query}.sql").exists():
            duck, expected = self.measure_duckdb(batch)
            wrong, line = wrong + difference(rows, expected, "DuckDB"), line + f"  DuckDB {duck:6.2f}"
            self.report.add(query, "Weir / DuckDB", weir / duck, "times", most=DUCKDB.get(query, 0))
        if self.args.baseline:
            before, expected = self.measure("baseline", query, tables)
            wrong, line = wrong + difference(rows, expected, "the baseline"), line + f"  baseline {before:6.2f}"
        print(line + wrong, flush=True)
        self.right = self.right and not wrong
        return flink / weir

    def run(self, source: str) -> None:
        self.on_disk = source == "disk"
        skipped = TOO_SLOW_ON_ROCKSDB if self.on_disk else set()
        with contextlib.ExitStack() as stack:
            tables = {table: window.file_options(path, form) for table, (path, form) in self.inputs.items()}
            if source == "Kafka":
                broker = stack.enter_context(window.kafka(self.args.kafka_jars.resolve())).address
                for table, (path, form) in self.inputs.items():
                    self.run_script("Weir", ";\n".join(window.load(path, broker, table)))
                    tables[table] = window.kafka_options(broker, table, form)
            ratios = {query: self.run_query(query, source, tables) for query in self.args.queries if query not in skipped}
        for query in skipped.intersection(self.args.queries):
            print(f"{query:12} {source:6} skipped: Flink takes too long")
        for row, group in GROUPS.values():
            queries = set(group) - skipped
            if all(query in ratios for query in queries):
                mean = statistics.geometric_mean(ratios[query] for query in queries)
                self.report.add(row, SETUPS[source][0], mean, "times", least=SETUPS[source][2])


def main() -> int:
    args = arguments()
    if args.profile:
        args.profile.mkdir(parents=True, exist_ok=True)
    with contextlib.closing(Flink(args.flink, args.flink_jars)) as flink:
        bench = Benchmark(args, flink)
        for source in args.inputs.split(","):
            bench.run(source)
    bench.report.publish(args.record and bench.right)
    return 0 if bench.right else 1


if __name__ == "__main__":
    sys.exit(main())
