"""Runs TPC-H, TPC-DS and a window over JSON on Weir, DuckDB and Flink. Compares the results, and prints CPU seconds and their ratios.

The exit status is 1 if a result of Weir is wrong or missing. bench/README.md describes the method.
"""

import argparse
import contextlib
import statistics
import sys
import tempfile
from pathlib import Path

import tpc
import window
from answers import Result, verdict
from engines import Flink, Settings, Weir, script_of

sys.path.append(str(Path(__file__).parents[1] / "internal" / "harness"))
import harness

# The generator, the default scale, the format and the default queries of each suite.
TPC_SUITES = {
    "tpch": ("tpch", "1", "parquet", ""),
    "tpcds": ("tpcds", "0.1", "parquet", ""),
    "tpch-csv": ("tpch", "0.1", "csv", "1,3,6,9,18"),
}
SUITES = [*TPC_SUITES, "json", "kafka"]
# The goals of each suite: Weir / DuckDB at most, in the geometric mean and for each query, and Flink / Weir at least. 0 is for none.
GOALS = {"tpch": (1.3, 12, 4), "tpcds": (0, 30, 0), "tpch-csv": (2, 0, 0), "json": (0, 0, 8), "kafka": (0, 0, 8)}
BATCH = {"execution.runtime-mode": "batch", "parallelism.default": "1"}
EMPTY_JOB = "SELECT 1"
FLINK_EMPTY_JOBS = 10  # the first ones keep the JIT compiler busy
MIN_CPU = 0.001  # seconds; keeps a ratio finite


def arguments() -> argparse.Namespace:
    p = harness.parser(__doc__, "out/batch")
    p.add_argument("--suite", default="tpch,tpcds,tpch-csv,json", help=f"some of {','.join(SUITES)} (default: %(default)s)")
    p.add_argument("--scale", help="the scale factor (default: 1 for tpch, else 0.1)")
    p.add_argument("--queries", help="query numbers, as in 1,6,10-15")
    p.add_argument("--rows", type=int, default=2_000_000, help="lines of JSON (default: %(default)s)")
    p.add_argument("--memory", help="Weir's memory budget, as in 128mb")
    p.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of Weir's; may be repeated")
    p.add_argument("--timeout", type=float, default=120, help="wall-clock seconds for a query on Weir (default: %(default)s)")
    p.add_argument("--cached", action="store_true", help="reuse DuckDB's answers and times from an earlier run")
    p.add_argument("--profile", type=Path, metavar="DIR", help="write Weir's CPU profile of each query to DIR/SUITE-NUMBER.prof")
    p.add_argument("--scripts", type=Path, metavar="DIR", help="only write the SQL script of each query to DIR/SUITE-NUMBER.sql")
    p.add_argument("--baseline", metavar="BINARY", help="also run the TPC queries on this other build of Weir")
    p.add_argument("--flink", metavar="PYTHON", help="also run Flink, with this Python that has PyFlink")
    p.add_argument("--flink-jars", type=Path, default=Path("bin/flink-batch"), help="the jars of pom.xml (default: %(default)s)")
    p.add_argument("--warm-once", action="store_true", help="warm Flink up with the first query of a suite only, not with each")
    p.add_argument("--kafka-jars", type=Path, default=Path("bin/kafka"), help="the jars of a broker (default: %(default)s)")
    args = p.parse_args()
    if unknown := set(args.suite.split(",")) - set(SUITES):
        p.error(f"unknown suite {unknown.pop()}; there are {', '.join(SUITES)}")
    return args


def numbers(text: str) -> list[int]:
    ranges = [part.split("-") for part in text.split(",") if part]
    return [n for ends in ranges for n in range(int(ends[0]), int(ends[-1]) + 1)]


class Table:
    """Prints a line for each query, and reports the geometric means over those with the right result."""

    def __init__(self, title: str) -> None:
        self.to_duckdb: list[float] = []
        self.to_flink: list[float] = []
        self.to_baseline: list[float] = []
        self.count = 0
        print(
            f"\n{title}\n{'query':>6} {'Weir s':>8} {'MB':>6} {'DuckDB s':>9} {'Weir/Duck':>10} {'Flink s':>8} {'Flink/Weir':>11}  result"
        )

    def add(self, name: str, weir: Result, duck: Result, flink: Result | None, ordered: bool = True) -> None:
        self.count += 1
        result, ratio, versus = verdict(weir, duck, ordered), weir.cpu / max(duck.cpu, MIN_CPU), ""
        right = result.startswith("ok")
        if right:
            self.to_duckdb.append(ratio)
        if flink and not (theirs := verdict(flink, duck, ordered)).startswith("ok"):
            result += "; Flink " + theirs
        if flink and not flink.error:
            versus = f"{flink.cpu:8.2f} {flink.cpu / weir.cpu:11.1f}"
            if right:
                self.to_flink.append(flink.cpu / weir.cpu)
        print(f"{name:>6} {weir.cpu:8.3f} {weir.memory:6} {duck.cpu:9.3f} {ratio:10.1f} {versus:20}  {result}", flush=True)

    def add_baseline(self, baseline: Result, weir: Result, duck: Result) -> None:
        result = verdict(baseline, duck, True)
        if result.startswith("ok") and not weir.error:
            self.to_baseline.append(baseline.cpu / weir.cpu)
        print(f"{'':6} {baseline.cpu:8.3f} {baseline.memory:6} {'':41}  baseline {result}", flush=True)

    def end(self, report: harness.Report, suite: str, memory: str | None) -> bool:
        row, (mean, worst, flink) = f"{suite}, with {memory}" if memory else suite, GOALS[suite]
        report.add(row, "right results", len(self.to_duckdb), "count", least=self.count)
        if self.to_duckdb:
            report.add(row, "Weir / DuckDB", statistics.geometric_mean(self.to_duckdb), "times", most=mean)
        if len(self.to_duckdb) > 1:
            report.add(row, "the worst query", max(self.to_duckdb), "times", most=worst)
        if self.to_baseline:
            report.add(row, "baseline / Weir", statistics.geometric_mean(self.to_baseline), "times")
        if self.to_flink:
            report.add(row, "Flink / Weir", statistics.geometric_mean(self.to_flink), "times", least=flink)
        for engine, ratios in ("Flink", self.to_flink), ("The baseline", self.to_baseline):
            if 0 < len(ratios) < self.count:
                report.conditions.append(f"{engine}'s figure for {suite} covers {len(ratios)} of {self.count} queries.")
        return len(self.to_duckdb) == self.count


def without(start: float, result: Result) -> Result:
    result.cpu = max(result.cpu - start, MIN_CPU)
    return result


def empty_job(weir: Weir, tables: list[str]) -> float:
    return min(weir.run(BATCH, [*tables, EMPTY_JOB]).cpu for _ in range(3))


class Benchmark:
    def __init__(self, args: argparse.Namespace, flink: Flink | None) -> None:
        self.args, self.flink, self.report = args, flink, harness.Report("batch")
        flags = [f"-Dtaskmanager.memory.managed.size={args.memory}"] if args.memory else []
        self.weir = Weir(args.weir, flags, args.timeout)
        self.baseline = Weir(args.baseline, flags, args.timeout) if args.baseline else None
        self.settings: Settings = dict(setting.split("=", 1) for setting in args.set)

    def profile(self, name: str) -> Path | None:
        if not self.args.profile:
            return None
        self.args.profile.mkdir(parents=True, exist_ok=True)
        return Path(self.args.profile, name + ".prof").resolve()

    def start_costs(self, tables: list[str]) -> tuple[float, float]:
        """Returns the CPU seconds of an empty job on Weir and on Flink. DuckDB has no such cost, so they are subtracted."""
        weir = empty_job(self.weir, tables)
        return weir, min(self.flink.run(BATCH, [EMPTY_JOB]).cpu for _ in range(FLINK_EMPTY_JOBS)) if self.flink else 0

    def run_tpc(self, suite: str) -> bool:
        generator, scale, form, chosen = TPC_SUITES[suite]
        data = tpc.Dataset(generator, self.args.scale or scale, self.args.data.resolve())
        data.generate()
        queries, tables, db = data.queries(), data.tables(form), data.views(form)
        queries = {n: queries[n] for n in numbers(self.args.queries or chosen) or queries}
        if self.args.scripts:
            self.args.scripts.mkdir(parents=True, exist_ok=True)
            for n, query in queries.items():
                Path(self.args.scripts, f"{suite}-{n}.sql").write_text(script_of(BATCH, [*tables, tpc.flink_dialect(query)]))
            return True
        weir_start, flink_start = self.start_costs(tables)
        baseline_start = empty_job(self.baseline, tables) if self.baseline else 0
        table = Table(f"{suite}, scale {data.scale}, {form}; without an empty job's {weir_start:.3f} s (Flink: {flink_start:.2f} s)")
        for n, query in queries.items():
            duck, script, flink = data.answer(db, form, n, query, self.args.cached), [*tables, tpc.flink_dialect(query)], None
            weir = without(weir_start, self.weir.run(BATCH | self.settings, script, self.profile(f"{suite}-{n}")))
            if self.flink:
                if table.count == 0 or not self.args.warm_once:
                    self.flink.run(BATCH, script)
                flink = without(flink_start, self.flink.run(BATCH, script))
            table.add(str(n), weir, duck, flink)
            if self.baseline:
                table.add_baseline(without(baseline_start, self.baseline.run(BATCH | self.settings, script)), weir, duck)
        return table.end(self.report, suite, self.args.memory)

    def run_window(self, suite: str) -> bool:
        file = window.generate(self.args.data.resolve(), self.args.rows)
        with contextlib.ExitStack() as stack:
            if suite == "kafka":
                broker = stack.enter_context(window.kafka(self.args.kafka_jars.resolve())).address
                if error := self.weir.run({"parallelism.default": "1"}, window.load(file, broker, "clicks")).error:
                    raise SystemExit("cannot fill the topic: " + error)
                source, *sinks = (window.kafka_options(broker, topic) for topic in ("clicks", "weir", "warm", "flink"))
            else:
                folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
                source, *sinks = (window.file_options(path) for path in (file, folder / "weir", folder / "warm", folder / "flink"))

            def with_rows(result: Result, sink: str) -> Result:
                result.rows = self.weir.run({}, window.read_back(sink)).rows
                return result

            weir_start, flink_start = self.start_costs([])
            table = Table(f"{suite}, {self.args.rows} rows; without an empty job's {weir_start:.3f} s (Flink: {flink_start:.2f} s)")
            weir = self.weir.run(window.SETTINGS | self.settings, window.job(source, sinks[0]), self.profile(suite))
            flink = None
            if self.flink:
                self.flink.run(window.SETTINGS, window.job(source, sinks[1]))
                flink = with_rows(without(flink_start, self.flink.run(window.SETTINGS, window.job(source, sinks[2]))), sinks[2])
            table.add("window", with_rows(without(weir_start, weir), sinks[0]), window.answer(file), flink, ordered=False)
            return table.end(self.report, suite, self.args.memory)


def main() -> int:
    args = arguments()
    with contextlib.ExitStack() as stack:
        flink = stack.enter_context(contextlib.closing(Flink(args.flink, args.flink_jars))) if args.flink else None
        bench = Benchmark(args, flink)
        results = [bench.run_tpc(suite) if suite in TPC_SUITES else bench.run_window(suite) for suite in args.suite.split(",")]
    bench.report.publish(args.record)
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
