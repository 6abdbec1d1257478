"""Runs one job on one engine at a time, measures it at each rate, and checks its results."""

import argparse
import contextlib
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import launch
import window
from feed import AVRO, CHANGELOGS, FILTER, GO, Feed, Job
from feed_avro import SCHEMA, AvroFeed
from feed_changes import ChangeFeed
from meter import Figures, usage
from registry import registry

WEIR, BASELINE, FLINK, TUNED, FLOOR = "Weir", "baseline", "Flink", "tuned Flink", "plain Go"
WARM_UP_RATE = 10_000
# Each measured job begins with so many rows a second, for so many seconds. The JVM compiles the job's generated code meanwhile.
LEAD_IN = 2000, 10
# In milliseconds. The second is what Weir's waves imply for a job that commits at checkpoints.
DEFAULT_BUDGET, TRANSACTIONAL_BUDGET = 100, 667


class Rig:
    """Has the broker, the registry and Flink's JVM, which all runs share."""

    def __init__(self, stack: contextlib.ExitStack, args: argparse.Namespace) -> None:
        self.args, self.feeds = args, 0
        self.broker, self.registry = stack.enter_context(window.kafka(args.kafka)), stack.enter_context(registry(SCHEMA))
        self.jvm = stack.enter_context(contextlib.closing(launch.flink_jvm(args.flink, args.flink_jars))) if args.flink else None
        self.warm: set[Job] = set()
        self.overloads: list[str] = []  # the measurements in which the broker fell behind the feed

    def engines(self, job: Job) -> list[str]:
        """Flink is first, because its warm-up is also the broker's."""
        a = self.args
        runs = {FLINK: a.flink, TUNED: a.flink and a.tuned, WEIR: True, BASELINE: a.baseline and job != GO, FLOOR: job == FILTER}
        return [name for name in runs if runs[name]]

    def feed(self, job: Job) -> contextlib.closing[Feed]:
        self.feeds += 1
        kind: type[Feed] = AvroFeed if job == AVRO else ChangeFeed if job == CHANGELOGS else Feed
        return contextlib.closing(kind(self.broker.address, f"run{self.feeds}", job))

    def binary(self, engine: str) -> str:
        return str(self.args.weir if engine == WEIR else self.args.baseline)

    def start(
        self, engine: str, feed: Feed, budget: int | None, nodes: int = 1, parallelism: int = launch.PARALLELISM
    ) -> contextlib.AbstractContextManager[list[int]]:
        properties = {}
        if engine == TUNED:  # it divides the budget as Weir does: three quarters for the fetches
            whole = budget or (TRANSACTIONAL_BUDGET if feed.job == AVRO else DEFAULT_BUDGET)
            properties, budget = {"fetch.min.bytes": str(1 << 20), "fetch.max.wait.ms": str(whole * 3 // 4)}, whole // 4
        settings, statements = launch.settings_of(feed, budget, parallelism), launch.statements_of(feed, self.registry, properties)
        if self.jvm and engine in (FLINK, TUNED):
            return launch.flink(self.jvm, settings, statements)
        if engine == FLOOR:
            return launch.floor(feed, nodes)
        if feed.job == GO:
            return launch.go_job(feed, budget)
        return launch.weir(self.binary(engine), settings, statements, nodes)

    def warm_up(self, job: Job) -> None:
        """Runs a separate job on Flink, so that the measured one begins without its state."""
        if job in self.warm or self.args.warm_up <= 0:
            return
        with self.feed(job) as feed, self.start(FLINK, feed, None):
            feed.await_output()
            feed.run(WARM_UP_RATE, self.args.warm_up * (1 if self.warm else 3))
            feed.finish()
        self.warm.add(job)

    def run(
        self, engine: str, job: Job, rates: list[int], budget: int | None, nodes: int = 1, parallelism: int = launch.PARALLELISM
    ) -> dict[int, Figures]:
        if engine in (FLINK, TUNED):
            self.warm_up(job)
        with self.feed(job) as feed, self.start(engine, feed, budget, nodes, parallelism) as pids:
            feed.await_output()
            feed.run(*LEAD_IN)
            measured = {rate: self.measure(engine, pids, feed, rate) for rate in rates}
            feed.finish()
            latencies = feed.check()
        for rate, (during, figures) in measured.items():
            percentiles = statistics.quantiles([ms / 1000 for sent, ms in latencies if sent in during], n=100)
            figures |= {"median latency": percentiles[49], "99th percentile": percentiles[98]}
            if job == AVRO:  # the counter of a transaction's connection is lost when it closes
                del figures["requests a second"]
            print(f"{job.name}, {rate}, {engine}:", ", ".join(f"{k} {v:.3g}" for k, v in figures.items()), file=sys.stderr)
        return {rate: figures for rate, (_, figures) in measured.items()}

    def measure(self, engine: str, pids: list[int], feed: Feed, rate: int) -> tuple[range, Figures]:
        """Returns the milliseconds that were measured, and the figures without latencies."""
        feed.run(rate, self.args.settle)
        with ThreadPoolExecutor() as pool:  # the feed must not pause while counters are read
            fed = pool.submit(feed.run, rate, self.args.seconds + 0.5)
            figures = usage(pids, self.broker, self.args.seconds)
            if len(feed.producer) > rate / 2:
                self.overloads.append(f"{feed.job.name} at {rate:,} rows a second on {engine}")
            return fed.result(), figures

    def empty_cpu(self, engine: str, nodes: int, slots: int) -> float:
        """Returns the cores that a cluster of Weir uses without a job."""
        with launch.weir(self.binary(engine), {"parallelism.default": str(slots)}, [], nodes) as pids:
            time.sleep(self.args.settle)
            return usage(pids, self.broker, self.args.seconds)["CPU"]
