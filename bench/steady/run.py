"""Measures what a job from Kafka to Kafka costs while it keeps up with its input, on Weir and on Flink.

The exit status is 1 if an engine fails, or its results are wrong. bench/README.md describes the method.
"""

import argparse
import contextlib
import os
import re
import statistics
import string
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import harness
import window
from engines import Flink, Settings, script_of
from feed import DEDUP, FILTER, JOBS, Feed, Job

PARALLELISM = 4
SETTINGS = {
    "parallelism.default": str(PARALLELISM),
    "execution.checkpointing.interval": "10 s",
    "table.exec.state.ttl": "1 min",
    "table.local-time-zone": "UTC",
}
# The defaults of Flink in one JVM. The batch benchmarks give it more.
FLINK_SETTINGS = {
    "table.exec.resource.default-parallelism": "-1",
    "taskmanager.memory.managed.size": "128mb",
    "taskmanager.memory.network.min": "64mb",
    "taskmanager.memory.network.max": "64mb",
}
FLINK_HEAP = "-Xmx1g"
WARM_UP_RATE = 5000
# Each column has a unit, and a goal for Flink / Weir, which is 0 for none.
COLUMNS = {
    "CPU": ("cores", 3),
    "memory": ("bytes", 0),
    "broker's CPU": ("cores", 0),
    "wake-ups a second": ("count", 0),
    "requests a second": ("count", 0),
    "median latency": ("seconds", 0),
    "99th percentile": ("seconds", 1),
}
Figures = dict[str, float]


@dataclass
class Engine:
    name: str
    pid: int
    broker: window.Broker

    def totals(self) -> Figures:
        """Returns the counters whose increase in a second is reported."""
        return {
            "CPU": harness.cpu_seconds(self.pid),
            "broker's CPU": harness.cpu_seconds(self.broker.pid),
            "wake-ups a second": self.wake_ups(),
            "requests a second": self.requests(),
        }

    def wake_ups(self) -> int:
        """Returns how often the threads have gone to sleep."""
        total = 0
        for thread in Path(f"/proc/{self.pid}/task").iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                total += number(r"\nvoluntary_ctxt_switches:\s*(\d+)", (thread / "status").read_text())
        return total

    def requests(self) -> int:
        """Returns the TCP segments with data that were sent to the broker. On the loopback interface, a request is one segment."""
        listing = subprocess.run(["ss", "-HOtinp", "dst", self.broker.address], check=True, capture_output=True, text=True).stdout
        return sum(number(r"data_segs_out:(\d+)", line) for line in listing.splitlines() if f"pid={self.pid}," in line)

    def memory(self) -> int:
        return 1024 * number(r"VmRSS:\s*(\d+)", Path(f"/proc/{self.pid}/status").read_text())


def number(pattern: str, text: str) -> int:
    found = re.search(pattern, text)
    return int(found[1]) if found else 0


def statements(broker: window.Broker, prefix: str, job: Job) -> list[str]:
    kafka = f"'connector' = 'kafka', 'properties.bootstrap.servers' = '{broker.address}', 'format' = 'json'"
    return string.Template((HERE / f"{job.name}.sql").read_text()).substitute(kafka=kafka, prefix=prefix).split(";\n\n")


def start_weir(stack: contextlib.ExitStack, name: str, binary: str, broker: window.Broker, settings: Settings, job: Job) -> Engine:
    pid, port = stack.enter_context(harness.node(binary, stack.enter_context(tempfile.TemporaryDirectory()), {}, PARALLELISM))
    script = script_of(settings, statements(broker, "job", job))
    subprocess.run([binary, "sql", "--node", f"127.0.0.1:{port}", "-e", script], check=True, stdout=subprocess.DEVNULL)
    return Engine(name, pid, broker)


def start_floor(stack: contextlib.ExitStack, broker: window.Broker) -> Engine:
    binary = stack.enter_context(tempfile.TemporaryDirectory()) + "/floor"
    subprocess.run(["go", "build", "-o", binary, "./floor"], cwd=HERE, check=True)
    process = stack.enter_context(subprocess.Popen([binary, broker.address, "job-events", "job-clean"]))
    stack.callback(process.kill)
    return Engine("plain Go", process.pid, broker)


def start_flink(stack: contextlib.ExitStack, args: argparse.Namespace, brokers: dict[str, window.Broker], settings: Settings) -> Engine:
    """Warms the JVM up with a job of its own, so that the measured job begins without its state. Its input warms up all brokers."""
    broker, job = brokers["Flink"], JOBS[args.job]
    settings = settings | FLINK_SETTINGS | {"execution.checkpointing.dir": "file://" + stack.enter_context(tempfile.TemporaryDirectory())}
    os.environ.setdefault("JVM_ARGS", FLINK_HEAP)
    flink = Flink(args.flink, args.flink_jars)
    stack.callback(flink.close)
    if args.warm_up > 0:
        feeds = [Feed(each.address, "warm", job) for each in brokers.values()]
        with ThreadPoolExecutor() as pool:
            cancelled = pool.submit(flink.run, settings, statements(broker, "warm", job), args.warm_up)
            while not cancelled.done():
                list(pool.map(lambda feed: feed.run(WARM_UP_RATE, 1), feeds))
        if "TimeoutException" not in cancelled.result().error:
            raise SystemExit(f"Flink's warm-up has failed: {cancelled.result().error}")
    if error := flink.run(settings, statements(broker, "job", job), 0).error:
        raise SystemExit(f"Flink has failed: {error}")
    return Engine("Flink", flink.jvm(), broker)


def measure(engine: Engine, feed: Feed, rate: int, settle: float, seconds: float) -> tuple[range, Figures]:
    """Returns the milliseconds that were measured, and the engine's figures, without latencies."""
    feed.run(rate, settle)
    with ThreadPoolExecutor() as pool:  # the feed must not pause while counters are read
        fed = pool.submit(feed.run, rate, seconds + 1)
        since, old = time.monotonic(), engine.totals()
        time.sleep(max(0.0, since + seconds - time.monotonic()))
        took, new = time.monotonic() - since, engine.totals()
        return fed.result(), {column: (new[column] - old[column]) / took for column in new} | {"memory": engine.memory()}


def add_rows(report: harness.Report, job: Job, rate: int, figures: dict[str, Figures]) -> None:
    title = ("" if job == DEDUP else f"{job.name}, ") + f"{rate:,} rows a second"
    for name, own in figures.items():
        for column, (unit, _) in COLUMNS.items():
            report.add(f"{title}: {name}", column, own[column], unit)
    if "Flink" in figures:
        for column, (_, goal) in COLUMNS.items():
            ratio = figures["Flink"][column] / figures["Weir"][column]
            report.add(f"{title}: Flink / Weir", column, ratio, "times", least=goal)


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--weir", default="bin/node", help="the binary (default: %(default)s)")
    p.add_argument("--job", choices=JOBS, default=DEDUP.name, help="what the engines run (default: %(default)s)")
    p.add_argument("--baseline", help="the binary of another build, which runs too")
    p.add_argument("--flink", help="a Python that has PyFlink; without it, Flink does not run")
    p.add_argument("--flink-jars", type=Path, default=Path("bin/flink-batch"), help="Flink's Kafka connector (default: %(default)s)")
    p.add_argument("--kafka", type=Path, default=Path("bin/kafka"), help="the jars of Kafka (default: %(default)s)")
    p.add_argument("--rates", default="200,2000,10000", help="rows a second, in ascending order (default: %(default)s)")
    p.add_argument("--seconds", type=float, default=30, help="measured at each rate, in whole checkpoint intervals (default: %(default)s)")
    p.add_argument("--settle", type=float, default=5, help="seconds before each measurement (default: %(default)s)")
    p.add_argument("--warm-up", type=float, default=90, help="seconds of Flink's first job (default: %(default)s)")
    p.add_argument("--buffer-timeout", help="execution.buffer-timeout.interval of all engines (default: their own, 100 ms)")
    p.add_argument("--record", action="store_true", help="merge the figures into the results file")
    args = p.parse_args()
    job, rates = JOBS[args.job], [int(rate) for rate in args.rates.split(",")]
    settings = SETTINGS | ({"execution.buffer-timeout.interval": args.buffer_timeout} if args.buffer_timeout else {})
    binaries = {"Weir": args.weir} | ({"baseline": args.baseline} if args.baseline else {})
    names = [*binaries, *(["Flink"] if args.flink else []), *(["plain Go"] if job == FILTER else [])]
    with contextlib.ExitStack() as stack:
        brokers = {name: stack.enter_context(window.kafka(args.kafka)) for name in names}
        feeds = {name: Feed(broker.address, "job", job) for name, broker in brokers.items()}
        engines = [start_flink(stack, args, brokers, settings)] if args.flink else []
        engines[:0] = [start_weir(stack, name, binary, brokers[name], settings, job) for name, binary in binaries.items()]
        if job == FILTER:
            engines.append(start_floor(stack, brokers["plain Go"]))
        if args.flink:
            feeds["Flink"].run(WARM_UP_RATE, 4 * args.settle)  # the JVM compiles the new job's code
        # The engines take turns, because two of them with their brokers would saturate a small machine.
        measured = {rate: {e.name: measure(e, feeds[e.name], rate, args.settle, args.seconds) for e in engines} for rate in rates}
        for name, feed in feeds.items():
            print(f"checking the results of {name}", file=sys.stderr)
            feed.finish()
            latencies = feed.check()
            for during, figures in (by_engine[name] for by_engine in measured.values()):
                percentiles = statistics.quantiles([ms / 1000 for sent, ms in latencies if sent in during], n=100)
                figures |= {"median latency": percentiles[49], "99th percentile": percentiles[98]}
    report = harness.Report("steady", f"Each rate was measured for {args.seconds:g} s.")
    if args.flink:
        report.conditions.append(f"Flink was warmed up for {args.warm_up:g} s.")
    for rate, by_engine in measured.items():
        add_rows(report, job, rate, {name: figures for name, (_, figures) in by_engine.items()})
    report.publish(args.record)


if __name__ == "__main__":
    main()
