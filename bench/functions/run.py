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


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=harness.ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def measure() -> list[tuple[str, float, float]]:
    """Returns each call that both engines run, with Weir's time and Flink's."""
    with tempfile.TemporaryDirectory() as folder:
        calls, rows, jars = Path(folder, "calls"), Path(folder, "rows"), f"{Path(pyflink.__file__).parent}/lib/*"
        rounds = ["-benchtime", "30ms", "-count", str(ROUNDS)]
        weir = output("go", "test", "./sql/expr", "-run", "^$", "-bench", "Functions$", *rounds, "-export", folder)
        times = [float(nanos) for nanos in re.findall(r"(\S+) cpu-ns/row", weir)]
        fastest = [min(times[i : i + ROUNDS]) for i in range(0, len(times), ROUNDS)]
        timed = list(zip(calls.read_text().splitlines(), fastest, strict=True))
        output("javac", "-proc:none", "-cp", jars, "-d", folder, HERE / "Calls.java")
        flink = output("java", "-Xms2g", "-cp", f"{jars}:{folder}", "Calls", calls, rows)
    return [(*timed[int(i)], float(nanos)) for i, nanos in re.findall(r"^call (\d+) (\S+)$", flink, re.MULTILINE)]


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--record", action="store_true", help="merge the figures into the results file")
    record, results = p.parse_args().record, sorted(measure(), key=lambda r: r[2] / r[1])
    for call, weir, flink in results:
        print(f"Weir {weir:7.1f}  Flink {flink:7.1f}  {call}", flush=True)
    ratios = [flink / weir for _, weir, flink in results]
    report = harness.Report("functions", f"{len(ratios)} calls, of which {sum(r < 1 for r in ratios)} are slower on Weir.")
    report.add("the worst call", "Flink / Weir", ratios[0], "times", least=round(1 / SLOWEST, 3))
    for row, ratio in ("10th percentile", ratios[len(ratios) // 10]), ("median", statistics.median(ratios)):
        report.add(row, "Flink / Weir", ratio, "times")
    report.publish(record)


if __name__ == "__main__":
    main()
