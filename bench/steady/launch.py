"""Starts the job of a feed on each engine. The functions yield the IDs of the engine's processes, and then end the job."""

import contextlib
import os
import string
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import harness
from engines import Flink, Settings, script_of
from feed import CHANGELOGS, PARTITIONS, PATIENCE, Feed

HERE = Path(__file__).resolve().parent
PARALLELISM = 4
# The defaults of Flink in one JVM. The batch benchmarks give it more.
FLINK_SETTINGS = {
    "table.exec.resource.default-parallelism": "-1",
    "taskmanager.memory.managed.size": "128mb",
    "taskmanager.memory.network.min": "64mb",
    "taskmanager.memory.network.max": "64mb",
}
# The compiler's threads must not end, so that their CPU time can be subtracted.
JVM_ARGS = "-Xmx1g -XX:-UseDynamicNumberOfCompilerThreads"


def settings_of(feed: Feed, budget: int | None, parallelism: int = PARALLELISM) -> Settings:
    """budget is in milliseconds, or None for the engine's default."""
    return {
        "parallelism.default": str(parallelism),
        "execution.checkpointing.interval": "10 s",
        "table.exec.state.ttl": "0 ms" if feed.job == CHANGELOGS else "1 min",
        "table.local-time-zone": "UTC",
    } | ({} if budget is None else {"execution.buffer-timeout.interval": f"{budget} ms"})


def statements_of(feed: Feed, registry: str, properties: Settings) -> list[str]:
    options = {"connector": "kafka", "format": feed.job.format, "properties.bootstrap.servers": feed.broker}
    options |= {f"properties.{name}": value for name, value in properties.items()}
    kafka = ", ".join(f"'{name}' = '{value}'" for name, value in options.items())
    script = string.Template((HERE / f"{feed.job.name}.sql").read_text())
    return script.substitute(kafka=kafka, prefix=feed.prefix, registry=registry).split(";\n\n")


@contextlib.contextmanager
def process(*command: str) -> Iterator[list[int]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as started:
        try:
            yield [started.pid]
        finally:
            started.kill()


@contextlib.contextmanager
def weir(binary: str, settings: Settings, statements: list[str], nodes: int = 1) -> Iterator[list[int]]:
    """Without statements, the nodes stay empty."""
    slots, gossip = int(settings["parallelism.default"]) // nodes, harness.free_port()
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        leader, port = stack.enter_context(harness.node(binary, folder, {"weir.gossip.port": str(gossip)}, slots))
        flags = [f"-D{name}.port=0" for name in ("rest", "weir.gossip", "weir.control", "weir.raft", "taskmanager.data")]
        flags += [f"-Dexecution.checkpointing.dir={folder}/checkpoints", "--join", f"127.0.0.1:{gossip}", "--roles", "taskmanager"]
        pids, deadline = [leader], time.monotonic() + PATIENCE
        for i in range(1, nodes):
            pids += stack.enter_context(process(binary, "start", "--data-dir", f"{folder}/{i}", "--slots", str(slots), *flags))
        while harness.rest(port, "/overview")["slots-total"] < slots * nodes:
            if time.monotonic() > deadline:
                raise SystemExit("the nodes have not formed a cluster")
            time.sleep(0.2)
        if statements:
            script = script_of(settings, statements)
            subprocess.run([binary, "sql", "--node", f"127.0.0.1:{port}", "-e", script], check=True, stdout=subprocess.DEVNULL)
        yield pids


def built(program: str) -> str:
    """Builds the Go program in a folder of this benchmark, and returns its binary."""
    binary = str(harness.ROOT / "bin" / f"steady-{program}")
    subprocess.run(["go", "build", "-o", binary, f"./{program}"], cwd=HERE, check=True)
    return binary


@contextlib.contextmanager
def floor(feed: Feed, processes: int) -> Iterator[list[int]]:
    command = [built("floor"), feed.broker, f"{feed.prefix}-events", f"{feed.prefix}-clean"]
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(process(*command, *map(str, range(i, PARTITIONS, processes))))[0] for i in range(processes)]


@contextlib.contextmanager
def go_job(feed: Feed, budget: int | None) -> Iterator[list[int]]:
    flags = ["-broker", feed.broker, "-prefix", feed.prefix, "-parallelism", str(PARALLELISM)]
    flags += [] if budget is None else ["-buffer-timeout", f"{budget or -1}ms"]
    with tempfile.TemporaryDirectory() as folder, process(built("gojob"), "-checkpoints", folder, *flags) as pids:
        yield pids


def flink_jvm(python: str, jars: Path) -> Flink:
    os.environ.setdefault("JVM_ARGS", JVM_ARGS)
    os.environ["PYTHONPATH"] = str(HERE)  # PyFlink's own process imports functions.py
    return Flink(python, jars)


@contextlib.contextmanager
def flink(jvm: Flink, settings: Settings, statements: list[str]) -> Iterator[list[int]]:
    port = harness.free_port()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        own = {"execution.checkpointing.dir": "file://" + folder, "rest.port": str(port), "rest.bind-port": str(port)}
        error = jvm.run(settings | FLINK_SETTINGS | own, statements, 0).error
        if error:
            raise SystemExit(f"Flink has failed: {error}")
        yield [jvm.jvm()]
        job = harness.rest(port, "/jobs")["jobs"][0]["id"]
        with contextlib.suppress(OSError):  # the cluster ends with its job
            harness.rest(port, f"/jobs/{job}", "PATCH")
            for _ in range(PATIENCE):
                time.sleep(1)
                harness.rest(port, "/jobs")
            raise SystemExit("Flink does not cancel its job")
    subprocess.run(["jcmd", str(jvm.jvm()), "GC.run"], check=True, stdout=subprocess.DEVNULL)  # the next job begins with a small heap
