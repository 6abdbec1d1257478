"""Times a typical call of each built-in SQL function on Weir and on Flink, and prints nanoseconds per row, the worst ratio first.

It needs a JDK, and a Python that has PyFlink. bench/README.md describes the method.
"""

import argparse
import re
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "internal" / "harness")]

import harness
import pyflink

ROUNDS = 5  # of which the fastest counts, as in Calls.java
SLOWEST = 1.5  # the goal: no call takes Weir more than this times Flink's time


def output(*command: str | Path, cwd: Path = harness.ROOT) -> str:
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout


def time_weir(checkout: Path, folder: Path) -> dict[str, float]:
    """Returns the time of each call, and writes the calls and their rows into a folder."""
    rounds = ["-benchtime", "30ms", "-count", str(ROUNDS)]
    text = output("go", "test", "./sql/expr", "-run", "^$", "-bench", "Functions$", *rounds, "-export", folder, cwd=checkout)
    times = [float(nanos) for nanos in re.findall(r"(\S+) cpu-ns/row", text)]
    fastest = [min(times[i : i + ROUNDS]) for i in range(0, len(times), ROUNDS)]
    return dict(zip((folder / "calls").read_text().splitlines(), fastest, strict=True))


def time_flink(folder: Path) -> dict[str, float]:
    """Returns the time of each call in a folder that Flink can run."""
    jars, calls = f"{Path(pyflink.__file__).parent}/lib/*", (folder / "calls").read_text().splitlines()
    output("javac", "-proc:none", "-cp", jars, "-d", folder, HERE / "Calls.java")
    text = output("java", "-Xms2g", "-cp", f"{jars}:{folder}", "Calls", folder / "calls", folder / "rows")
    return {calls[int(i)]: float(nanos) for i, nanos in re.findall(r"^call (\d+) (\S+)$", text, re.MULTILINE)}


def add_column(report: harness.Report, name: str, times: dict[str, float], flink: dict[str, float], goal: float) -> None:
    column, ratios = f"Flink / {name}", sorted(flink[call] / times[call] for call in flink if call in times)
    report.add("the worst call", column, ratios[0], "times", least=goal)
    report.add("10th percentile", column, ratios[len(ratios) // 10], "times")
    report.add("median", column, statistics.median(ratios), "times")
    report.add("calls slower than Flink's", column, sum(r < 1 for r in ratios), "count")
    report.add(f"over {SLOWEST} times as slow", column, sum(r < 1 / SLOWEST for r in ratios), "count")


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--baseline", type=Path, metavar="DIR", help="a checkout of another commit, whose functions are timed too")
    p.add_argument("--record", action="store_true", help="merge the figures into the results file")
    args = p.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        baseline = time_weir(args.baseline, Path(folder)) if args.baseline else {}
        weir, flink = time_weir(harness.ROOT, Path(folder)), time_flink(Path(folder))
    for call in sorted(flink, key=lambda call: flink[call] / weir[call]):
        before = f"  baseline {baseline[call]:7.1f}" if call in baseline else ""
        print(f"Weir {weir[call]:7.1f}  Flink {flink[call]:7.1f}{before}  {call}", flush=True)
    report = harness.Report("functions", f"{len(flink)} calls.")
    add_column(report, "Weir", weir, flink, round(1 / SLOWEST, 3))
    if baseline:
        add_column(report, "baseline", baseline, flink, 0)
    report.publish(args.record)


if __name__ == "__main__":
    main()
