"""Prints the CPU time of another build of Weir on the everyday queries, as a ratio to that of this one.

Both run at the same time on one core, because a shared machine's speed drifts between runs by more than builds differ.
Results are not compared: run.py does that with --baseline.
"""

import os
import statistics
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import harness
import window
from engines import Weir
from run import GROUPS, QUERIES, SETTINGS, WEIR_RUNS, WIDE_ROWS, inputs_of, parser, script_of, statements_of

COLUMN = "baseline / Weir"


class Build:
    def __init__(self, binary: str, tables: dict[str, str]) -> None:
        self.weir, self.tables = Weir(binary, [], 600), tables
        self.start = min(self.weir.run({}, ["SELECT 1"]).cpu for _ in range(3))

    def cpu(self, query: str) -> float:
        with tempfile.TemporaryDirectory() as folder:
            result = self.weir.run(SETTINGS, statements_of(script_of(query, self.tables, Path(folder), timed=True)))
        if result.error:
            raise SystemExit(f"{self.weir.command[0]} has failed: {result.error}")
        return max(float(result.cpu - self.start), 0.001)


def ratio(baseline: Build, weir: Build, query: str) -> float:
    with ThreadPoolExecutor(2) as pool:
        before, after = pool.submit(baseline.cpu, query), pool.submit(weir.cpu, query)
        return before.result() / after.result()


def main() -> None:
    p = parser(__doc__, QUERIES + WIDE_ROWS)
    p.add_argument("--baseline", metavar="BINARY", required=True, help="the other build")
    args, cores = p.parse_args(), os.sched_getaffinity(0)
    tables = {table: window.file_options(path, form) for table, (path, form) in inputs_of(args).items()}
    report = harness.Report("everyday", f"{args.clicks:,} clicks.", *["The machine also ran other work."] * args.busy)
    os.sched_setaffinity(0, {max(cores)})
    baseline, weir, medians = Build(args.baseline, tables), Build(args.weir, tables), {}
    for query in args.queries:
        ratios = [ratio(baseline, weir, query) for _ in range(WEIR_RUNS)]
        medians[query] = statistics.median(ratios)
        report.add(query, COLUMN, medians[query], "times")
        print(f"{query:12}", *(f"{r:5.2f}" for r in ratios), flush=True)
    for row, group in GROUPS.values():
        if all(query in medians for query in group):
            report.add(row, COLUMN, statistics.geometric_mean(medians[query] for query in group), "times")
    os.sched_setaffinity(0, cores)
    report.publish(args.record)


if __name__ == "__main__":
    main()
