"""Compares Python functions on Weir and on PyFlink, in CPU-seconds of all processes. It needs Linux. See bench/libraries.md."""

import argparse
import contextlib
import ctypes
import os
import pathlib
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).parents[1] / "internal" / "harness"))
import harness

JOBS = str(pathlib.Path(__file__).with_name("jobs.py"))
SMALL = 10  # rows
PR_SET_CHILD_SUBREAPER = 36

# At the end of each bundle, PyFlink writes the state of every changed key to the JVM, with a round trip for each. Its default
# bundle has 1,000 rows, so with 1,000 keys every row would cause a write.
PROCESS_MODE = ["python.fn-execution.bundle.size=1000000", "python.fn-execution.bundle.time=10000", "python.state.cache-size=100000"]
THREAD_MODE = ["python.execution-mode=thread"]


def descendants_cpu() -> float:
    """Returns the CPU-seconds of all processes below this one, including those that have ended."""
    processes = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = path.read_text().rpartition(")")[2].split()
            processes[int(path.parent.name)] = int(fields[1]), sum(map(int, fields[11:15]))
    ticks, parents = 0, {os.getpid()}
    while parents := {pid for pid, (parent, _) in processes.items() if parent in parents}:
        ticks += sum(processes[pid][1] for pid in parents)
    return ticks / os.sysconf("SC_CLK_TCK")


def run(process: subprocess.Popen[str], job: str, rows: int) -> tuple[float, float, list[str]]:
    """Returns the CPU-seconds of a job, the time of its first result, and its output."""
    cpu, output, first = descendants_cpu(), [], 0.0
    assert process.stdout
    print(job, rows, file=process.stdin, flush=True)
    while (line := process.stdout.readline()) != "end\n":
        if not line:
            sys.exit(f"{job} has failed under {process.args!r}")
        first = first or time.monotonic()
        output.append(line)
    return descendants_cpu() - cpu, first, output


def measure(command: list[str], sizes: dict[str, int]) -> tuple[dict[str, float], dict[str, list[str]]]:
    """Runs all jobs in one program, so that the JVM is warm. Returns their figures and their outputs."""
    environment = os.environ | {"PATH": os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"]}
    begun, figures, outputs = time.monotonic(), {}, {}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment, text=True) as process:
        first = run(process, "scalar", SMALL)[1]
        figures["seconds"], figures["cpu"] = first - begun, descendants_cpu()
        for job, rows in sizes.items():
            run(process, job, rows // 4)
            start = run(process, job, SMALL)[0]
            full, _, outputs[job] = run(process, job, rows)
            figures[job] = rows / (full - start)
            print(f"{command[-1]}: {job}: {full:.2f} CPU-seconds, and {start:.2f} for {SMALL} rows", file=sys.stderr)
    with contextlib.suppress(ChildProcessError):  # the JVM and its workers outlive the program, and are then our children
        while True:
            os.wait()
    return figures, outputs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--weir", default="bin/node")
    parser.add_argument("--scalar-rows", type=int, default=3_000_000)
    parser.add_argument("--keyed-rows", type=int, default=500_000)
    parser.add_argument("--record", action="store_true", help="merge the figures into the results file")
    options = parser.parse_args()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    sizes = {"scalar": options.scalar_rows, "keyed": options.keyed_rows}
    weir, expected = measure([options.weir, "run", "--local", "-pyclientexec", sys.executable, "-py", JOBS], sizes)
    flinks = []
    for settings in (PROCESS_MODE, THREAD_MODE):
        figures, outputs = measure([sys.executable, JOBS, *settings], sizes)
        if outputs != expected or not all(outputs.values()):
            sys.exit(f"the results differ: {expected} and {outputs}")
        flinks.append(figures)
    report = harness.Report("python")
    for key, what, goal in (
        ("scalar", "Scalar function, rows per CPU-second", 3),
        ("keyed", "Keyed process function, rows per CPU-second", 3),
        ("seconds", f"A program of {SMALL} rows, time to its result", 10),
        ("cpu", "The same, CPU time", 10),
    ):
        ratio = min(weir[key] / flink[key] if key in sizes else flink[key] / weir[key] for flink in flinks)
        for column, figures in zip(("Weir", "PyFlink, process mode", "PyFlink, thread mode"), (weir, *flinks), strict=True):
            report.add(what, column, figures[key], "count" if key in sizes else "seconds")
        report.add(what, "ratio to the better", ratio, "times", least=goal)
    report.publish(options.record)


if __name__ == "__main__":
    main()
