"""Keeps the results of TPC-H up to date under its inserts and deletes, on Weir and on other engines. Prints CPU seconds and state.

The exit status is 1 if a result of Weir is wrong or missing. bench/README.md describes the method.
"""

import argparse
import contextlib
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import tpc
from answers import Result, text_of, verdict
from changelogs import ChangeLogs
from engines import Flink, Settings, Weir, script_of
from run import EMPTY_JOB, FLINK_EMPTY_JOBS, numbers, without

sys.path.append(str(Path(__file__).parents[1] / "internal" / "harness"))
import harness

STREAMING = {"parallelism.default": "1", "state.backend.type": "hashmap"}
ENDLESS = {"execution.checkpointing.interval": "1000 h"}
MINI_BATCH = "table.exec.mini-batch.enabled"
FLINK = {"table.exec.mini-batch.allow-latency": "2 s", "table.exec.mini-batch.size": "50000"}
FLINK_MULTI_JOIN = {"table.optimizer.multi-join.enabled": "true", "table.optimizer.join-reorder-enabled": "false"}
PATHWAY_QUERIES = (5, 6, 12, 14)
GOAL_CPU, GOAL_STATE = 15, 5  # Flink / Weir, at least
# A process has caught up when it uses less than this share of a core for so many seconds. They exceed Flink's mini-batch latency.
IDLE_SHARE, IDLE_SECONDS = 0.1, 3


def arguments() -> argparse.Namespace:
    p = harness.parser(__doc__, "out/batch")
    p.add_argument("--scale", default="0.1", help="the scale factor (default: %(default)s)")
    p.add_argument("--queries", default="1-22", help="query numbers, as in 1,6,10-15")
    p.add_argument("--no-mini-batch", action="store_true", help="emit a change for each input row")
    p.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of Weir's; may be repeated")
    p.add_argument("--timeout", type=float, default=120, help="wall-clock seconds for a query (default: %(default)s)")
    p.add_argument("--profile", type=Path, metavar="DIR", help="write Weir's CPU profile of each query to DIR/maintained-NUMBER.prof")
    p.add_argument("--baseline", metavar="BINARY", help="also run this other build of Weir")
    p.add_argument("--flink", metavar="PYTHON", help="also run Flink, with this Python that has PyFlink")
    p.add_argument("--pathway", metavar="PYTHON", help="also run four queries on Pathway, with this Python that has it")
    return p.parse_args()


@dataclass
class Job:
    """One query, with a temporary folder for its output."""

    logs: ChangeLogs
    number: int
    query: str
    width: int  # columns of the result
    folder: Path

    def statements(self, endless: bool) -> list[str]:
        names = [f"c{i}" for i in range(self.width)]
        query = tpc.flink_dialect(self.query if "LIMIT" in self.query else self.query.split("ORDER BY")[0])
        return [
            *self.logs.tables(endless),
            f"CREATE TEMPORARY TABLE answer ({', '.join(f'{c} STRING' for c in names)}) WITH ('connector' = 'filesystem', "
            f"'path' = '{self.folder / ('unused' if endless else 'answer')}', 'format' = 'debezium-json')",
            f"INSERT INTO answer SELECT {', '.join(f'CAST({c} AS STRING)' for c in names)} FROM ({query}) AS q ({', '.join(names)})",
        ]

    def output(self) -> Iterator[dict[str, Any]]:
        for file in self.folder.glob("answer/part-*"):
            with file.open() as lines:
                yield from map(json.loads, lines)

    def with_rows(self, result: Result) -> Result:
        return with_sum(result, ((c["before"], -1) if c["op"] == "d" else (c["after"], 1) for c in self.output()))


def with_sum(result: Result, changes: Iterable[tuple[dict[str, object], int]]) -> Result:
    """Gives a result the rows that remain of a change log."""
    counts: Counter[tuple[str, ...]] = Counter()
    for row, sign in changes:
        counts[tuple(map(text_of, row.values()))] += sign
    if -counts:
        result.error = result.error or f"it retracts {next(iter(-counts))} more often than it inserts it"
    result.rows = [list(row) for row in counts.elements()]
    return result


def catch_up(cpu: Callable[[], float], timeout: float) -> float:
    """Waits until a process is idle, and returns its CPU seconds when that began."""
    samples = [cpu()]
    while len(samples) <= IDLE_SECONDS or samples[-1] - samples[-1 - IDLE_SECONDS] >= IDLE_SHARE * IDLE_SECONDS:
        if len(samples) > timeout:
            raise RuntimeError(f"it has not caught up in {timeout:g} s")
        time.sleep(1)
        samples.append(cpu())
    return samples[-1 - IDLE_SECONDS]


def state_bytes(port: int, cpu: Callable[[], float], timeout: float) -> int:
    """Returns the size of a checkpoint of the only job at a REST port, once that has read all its input. It cancels the job."""
    job = "/jobs/" + harness.rest(port, "/jobs")["jobs"][0]["id"]

    def latest() -> dict[str, Any]:
        return harness.rest(port, job + "/checkpoints")["latest"].get("completed") or {}

    try:
        catch_up(cpu, timeout)
        earlier = latest().get("id")
        harness.rest(port, job + "/checkpoints", "POST")
        deadline = time.monotonic() + timeout
        while latest().get("id") == earlier:
            if time.monotonic() > deadline:
                raise RuntimeError("its checkpoint has not completed")
            time.sleep(0.1)
        return int(latest()["state_size"])
    finally:
        with contextlib.suppress(OSError):  # the job has failed
            harness.rest(port, job + "?mode=cancel", "PATCH")


# An engine runs a job. Its result is None for a query that it does not have.
Engine = Callable[[Job], Result | None]


def on_weir(binary: str, settings: Settings, timeout: float, profiles: Path | None = None) -> Engine:
    weir = Weir(binary, [], timeout)
    start = min(weir.run(settings, [EMPTY_JOB]).cpu for _ in range(3))

    def run(job: Job) -> Result:
        profile = profiles.resolve() / f"maintained-{job.number}.prof" if profiles else None
        result = job.with_rows(without(start, weir.run(settings, job.statements(False), profile)))
        if not result.error:
            with harness.node(binary, str(job.folder), {}) as (pid, port):
                script = script_of(settings | ENDLESS, job.statements(True))
                subprocess.run([binary, "sql", "--node", f"127.0.0.1:{port}", "-e", script], check=True, capture_output=True)
                result.state = state_bytes(port, lambda: harness.cpu_seconds(pid), timeout)
        return result

    return run


def on_flink(flink: Flink, settings: Settings, timeout: float, start: float) -> Engine:
    def run(job: Job) -> Result:
        port = harness.free_port()
        endless = settings | ENDLESS | {"rest.port": str(port), "execution.checkpointing.dir": (job.folder / "checkpoints").as_uri()}
        if (started := flink.run(endless, job.statements(True), timeout=0)).error:
            return started
        state = state_bytes(port, flink.cpu_seconds, timeout)  # which also warms the JVM up
        catch_up(flink.cpu_seconds, timeout)
        result = job.with_rows(without(start, flink.run(settings, job.statements(False), timeout)))
        result.state = state
        return result

    return run


def on_pathway(python: str, timeout: float) -> Engine:
    def run(job: Job) -> Result | None:
        if job.number not in PATHWAY_QUERIES:
            return None
        (job.folder / "answer").mkdir()
        script, logs = Path(__file__).with_name("pathway_queries.py"), job.logs.folder("")
        command = [python, str(script), str(job.number), str(logs), str(job.folder / "answer" / "part-0")]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            try:
                assert process.stdout
                if not process.stdout.readline():
                    raise RuntimeError("Pathway has not started")
                start = harness.cpu_seconds(process.pid)
                cpu = catch_up(lambda: harness.cpu_seconds(process.pid), timeout) - start
            finally:
                process.kill()
        return with_sum(Result(cpu), (({k: v for k, v in c.items() if k not in ("diff", "time")}, c["diff"]) for c in job.output()))

    return run


def engines_of(args: argparse.Namespace, stack: contextlib.ExitStack) -> dict[str, Engine]:
    settings = STREAMING | {MINI_BATCH: str(not args.no_mini_batch).lower()}
    if args.profile:
        args.profile.mkdir(parents=True, exist_ok=True)
    engines = {"Weir": on_weir(args.weir, settings | dict(s.split("=", 1) for s in args.set), args.timeout, args.profile)}
    if args.baseline:
        engines["baseline"] = on_weir(args.baseline, settings, args.timeout)
    if args.flink:
        flink = stack.enter_context(contextlib.closing(Flink(args.flink, None)))
        start = min(flink.run({}, [EMPTY_JOB]).cpu for _ in range(FLINK_EMPTY_JOBS))
        engines["Flink"] = on_flink(flink, settings | FLINK, args.timeout, start)
        engines["Flink, multi-way"] = on_flink(flink, settings | FLINK | FLINK_MULTI_JOIN, args.timeout, start)
    if args.pathway:
        engines["Pathway"] = on_pathway(args.pathway, args.timeout)
    return engines


def summary(right: dict[str, dict[int, Result]], args: argparse.Namespace) -> harness.Report:
    """Compares each engine with Weir, over the queries that both have right."""
    report = harness.Report("maintained", f"Scale {args.scale}, {'without' if args.no_mini_batch else 'with'} mini-batches.")
    for name, results in right.items():
        report.add(name, "right results", len(results), "count", least=len(numbers(args.queries)) if name == "Weir" else 0)
        pairs = [(r, right["Weir"][n]) for n, r in results.items() if n in right["Weir"] and name != "Weir"]
        has_goal = name.startswith("Flink")
        if pairs:
            report.add(name, "CPU / Weir", statistics.geometric_mean(a.cpu / b.cpu for a, b in pairs), "times", least=GOAL_CPU * has_goal)
        if state := sum(a.state for a, _ in pairs):
            report.add(name, "state / Weir", state / sum(b.state for _, b in pairs), "times", least=GOAL_STATE * has_goal)
    return report


def main() -> int:
    args = arguments()
    logs = ChangeLogs(tpc.Dataset("tpch", args.scale, args.data.resolve()))
    logs.generate()
    queries, db = logs.data.queries(), logs.final_views()
    with contextlib.ExitStack() as stack:
        engines = engines_of(args, stack)
        right: dict[str, dict[int, Result]] = {name: {} for name in engines}
        print(f"{'query':>5}  {'engine':16} {'CPU s':>7} {'state MB':>9}  result")
        for n in numbers(args.queries):
            want, width = tpc.run_duckdb(db, queries[n]), len(db.sql(queries[n]).columns)
            want.rows = [row for row in want.rows if any(row)]  # a stream has no row for the sum of an empty input
            for name, engine in engines.items():
                with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
                    try:
                        got = engine(Job(logs, n, queries[n], width, Path(folder)))
                    except (OSError, RuntimeError) as error:
                        got = Result(0, error=str(error))
                if got:
                    outcome = verdict(got, want, ordered=False)
                    state = f"{got.state / 1e6:.2f}" if got.state else ""
                    print(f"{n:5}  {name:16} {got.cpu:7.2f} {state:>9}  {outcome}", flush=True)
                    if outcome == "ok":
                        right[name][n] = got
    summary(right, args).publish(args.record)
    return 0 if set(right["Weir"]) == set(numbers(args.queries)) else 1


if __name__ == "__main__":
    sys.exit(main())
