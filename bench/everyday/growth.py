"""Runs the everyday queries on ten times the input, and on two cores. Prints ratios of peak memory and of throughput.

bench/engine.md describes the method.
"""

import os
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import harness
import shop
import window
from answers import Result
from engines import Weir
from run import CORE, HOT, parser, script_of, statements_of

DAYS, TWO_CORES = 10, 1.7


def repeat_daily(data: Path) -> Path:
    """Returns a folder in which the clicks and orders recur on several days, with the same keys. So the live state stays the same."""
    folder = data.with_name(f"{data.name}-days")
    if not folder.exists():
        new = folder.with_suffix(".new")
        new.mkdir(exist_ok=True)
        for table in ("clicks", "orders"):
            text = (data / f"{table}.json").read_bytes()
            with (new / f"{table}.json").open("wb") as file:
                for day in range(DAYS):
                    file.write(text.replace(b'"ts":"2026-03-01', b'"ts":"2026-03-%02d' % (day + 1)))
        new.rename(folder)
    return folder


def run(weir: Weir, query: str, data: Path, cores: int, first_core: int = 0, profile: Path | None = None) -> tuple[float, Result]:
    """Returns the wall-clock seconds and the result of a run with one subtask for each core."""
    allowed = os.sched_getaffinity(0)
    os.environ["GOMAXPROCS"] = str(cores)
    os.sched_setaffinity(0, sorted(allowed)[first_core:][:cores])
    tables = {table: window.file_options(data / f"{table}.json", form) for table, form in shop.FORMATS.items()}
    with tempfile.TemporaryDirectory() as folder:
        script = script_of(query, tables, Path(folder), timed=True)
        began, result = time.monotonic(), weir.run({"parallelism.default": str(cores)}, statements_of(script), profile)
        took = time.monotonic() - began
    os.sched_setaffinity(0, allowed)
    if result.error:
        raise SystemExit(f"{query} has failed: {result.error}")
    return took, result


def run_two_copies(weir: Weir, query: str, data: Path) -> float:
    """Returns the mean seconds of two unrelated runs at once, each on a core. They show what the machine itself allows."""
    with ProcessPoolExecutor(2) as pool:
        copies = [pool.submit(run, weir, query, data, 1, core) for core in range(2)]
        return sum(copy.result()[0] for copy in copies) / 2


def main() -> None:
    p = parser(__doc__)
    p.add_argument("--profile", type=Path, metavar="DIR", help="write the CPU profile of each query on two cores to DIR/QUERY.prof")
    p.set_defaults(queries=[*CORE, *HOT])
    args = p.parse_args()
    data, weir = shop.generate(args.data.resolve(), args.clicks), Weir(args.weir, [], 600)
    report = harness.Report("growth", f"{args.clicks:,} clicks a day.", *["The machine also ran other work."] * args.busy)
    days = repeat_daily(data)
    if args.profile:
        args.profile.mkdir(parents=True, exist_ok=True)
    for query in args.queries:
        if "clicks" not in (HERE / "queries" / f"{query}.sql").read_text():
            print(f"{query:12} skipped: a change log cannot be repeated")
            continue
        (_, small), (one, large) = run(weir, query, data, 1), run(weir, query, days, 1)
        two, both = run(weir, query, days, 2, profile=args.profile and Path(args.profile, f"{query}.prof").resolve())
        report.add(query, "peak memory, ten days / one", large.memory / small.memory, "times")
        report.add(query, "throughput, two cores / one", one / two, "times", least=TWO_CORES)
        report.add(query, "two separate jobs / one", 2 * one / run_two_copies(weir, query, days), "times")
        print(
            f"{query:12} {small.memory} MB, then {large.memory} MB; {one:.2f} s, then {two:.2f} s with {both.cpu:.2f} s of CPU", flush=True
        )
    report.publish(args.record)


if __name__ == "__main__":
    main()
