"""Runs the everyday queries on clusters of several sizes. Compares the results, and prints CPU time as a ratio to that of one subtask.

The exit status is 1 if a job fails, or if two clusters disagree. bench/README.md describes the method.
"""

import contextlib
import json
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import harness
import window
from engines import Flink
from rows import Rows, difference
from run import FLINK_SETTINGS, QUERIES, WIDE_ROWS, inputs_of, parser, rows_of, script_of, statements_of

# Nodes, parallelism, and the goal: at most so many times the CPU time of the first.
LAYOUTS = [(1, 1, 0), (2, 2, 1.3), (4, 32, 2)]
PORTS = ["rest", "weir.gossip", "weir.control", "weir.raft", "taskmanager.data"]
TIMEOUT = 600


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


class Cluster:
    """Nodes on this machine, with as many slots in all as the parallelism. The first one leads."""

    def __init__(self, weir: str, parallelism: int) -> None:
        self.weir, self.parallelism, self.address = weir, parallelism, ""
        self.nodes: list[subprocess.Popen[bytes]] = []

    def get(self, path: str) -> Any:
        with urllib.request.urlopen(f"http://{self.address}{path}", timeout=30) as answer:
            return json.load(answer)

    def await_slots(self, slots: int) -> None:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline and all(node.poll() is None for node in self.nodes):
            with contextlib.suppress(OSError):
                if self.get("/overview")["slots-available"] == slots:
                    return
            time.sleep(0.1)
        raise SystemExit(f"the cluster has not got {slots} free slots")

    def cpu(self) -> float:
        return float(sum(harness.cpu_seconds(node.pid) for node in self.nodes))

    def run(self, script: str) -> float:
        """Runs a script's one job, and returns the CPU seconds of all nodes."""
        self.await_slots(self.parallelism)
        earlier, before = self.get("/overview")["jobs-finished"], self.cpu()
        script = f"SET 'parallelism.default' = '{self.parallelism}'; SET 'restart-strategy.type' = 'none';\n{script}"
        subprocess.run([self.weir, "sql", "--node", self.address, "-e", script], check=True, stdout=subprocess.DEVNULL)
        deadline = time.monotonic() + TIMEOUT
        while (now := self.get("/overview"))["jobs-finished"] == earlier:  # the cheapest route: its CPU time counts too
            if now["jobs-failed"] or time.monotonic() > deadline:
                raise SystemExit(f"the job on {len(self.nodes)} nodes has failed, or has not ended after {TIMEOUT} s")
            time.sleep(0.2)
        return self.cpu() - before


@contextlib.contextmanager
def started(weir: str, nodes: int, parallelism: int) -> Iterator[Cluster]:
    cluster, ports, slots = Cluster(weir, parallelism), free_ports(nodes * len(PORTS)), parallelism // nodes
    cluster.address = f"127.0.0.1:{ports[0]}"
    with tempfile.TemporaryDirectory() as folder:
        try:
            for i in range(nodes):
                command = [weir, "start", "--data-dir", f"{folder}/{i}", "--slots", str(slots)]
                command += ["-D", f"execution.checkpointing.dir={folder}/checkpoints"]
                command += [word for k, name in enumerate(PORTS) for word in ("-D", f"{name}.port={ports[i * len(PORTS) + k]}")]
                command += ["--join", f"127.0.0.1:{ports[1]}", "--roles", "taskmanager"] if i else []
                cluster.nodes.append(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                cluster.await_slots(slots * (i + 1))
            yield cluster
        finally:
            for node in cluster.nodes:
                node.kill()
                node.wait()


def with_sorted_steps(rows: Rows) -> Rows:
    """Sorts the lists of the query paths. LISTAGG follows the order of arrival, which is not defined between parallel readers."""
    parsed = map(json.loads, rows.elements())
    return Rows(json.dumps(row | {"steps": sorted(row["steps"].split(">"))}) for row in parsed)


def measure(cluster: Cluster, query: str, tables: dict[str, str]) -> tuple[float, Rows]:
    """Runs a query twice: the first run gives its rows, and the second one is timed."""
    with tempfile.TemporaryDirectory() as folder:
        first, second = Path(folder, "first"), Path(folder, "second")
        cluster.run(script_of(query, tables, first, timed=False))
        rows = rows_of(query, first)
        if query == "paths":
            rows = with_sorted_steps(rows)
        return cluster.run(script_of(query, tables, second, timed=True)), rows


def measure_flink(flink: Flink, query: str, tables: dict[str, str]) -> float:
    """Returns the CPU seconds of the second run on the largest layout. Flink's task managers share one JVM."""
    nodes, parallelism, _ = LAYOUTS[-1]
    settings = FLINK_SETTINGS | {
        "minicluster.number-of-taskmanagers": str(nodes),
        "taskmanager.numberOfTaskSlots": str(parallelism // nodes),
        "taskmanager.bind-host": "127.0.0.1",
        "taskmanager.host": "127.0.0.1",
        "parallelism.default": str(parallelism),
        "table.exec.resource.default-parallelism": str(parallelism),
    }
    for _ in range(2):
        with tempfile.TemporaryDirectory() as folder:
            result = flink.run(settings, statements_of(script_of(query, tables, Path(folder), timed=True)))
        if result.error:
            raise SystemExit(f"Flink has failed: {result.error}")
    return float(result.cpu)


def main() -> int:
    p = parser(__doc__, QUERIES + WIDE_ROWS)
    p.add_argument("--baseline", metavar="BINARY", help="another build of Weir, to run the largest layout on that too")
    p.add_argument("--flink", metavar="PYTHON", help="a Python that has PyFlink, to run the largest layout on Flink too")
    args, largest = p.parse_args(), dict[str, float]()
    tables = {table: window.file_options(path, form) for table, (path, form) in inputs_of(args).items()}
    weir, right = str(Path(args.weir).resolve()), True
    report = harness.Report("scale-out", f"{args.clicks:,} clicks.", *["The machine also ran other work."] * args.busy)
    for query in args.queries:
        single: tuple[float, Rows] | None = None
        for nodes, parallelism, goal in LAYOUTS:
            with started(weir, nodes, parallelism) as cluster:
                cpu, rows = measure(cluster, query, tables)
            layout, wrong = f"{nodes} nodes, parallelism {parallelism}", ""
            if single:
                wrong = difference(rows, single[1], "one subtask")
                report.add(query, layout, cpu / single[0], "times", most=goal)
            single, right = single or (cpu, rows), right and not wrong
            print(f"{query:12} {layout:24} {rows.total():7} rows  {cpu:6.2f} s{wrong}", flush=True)
        largest[query] = cpu
        if args.baseline:
            with started(str(Path(args.baseline).resolve()), nodes, parallelism) as cluster:
                before, _ = measure(cluster, query, tables)
            report.add(query, "baseline / Weir on 4 nodes", before / cpu, "times")
            print(f"{query:12} baseline {before:6.2f} s", flush=True)
    if args.flink:
        with contextlib.closing(Flink(args.flink, None)) as flink:  # which needs no further jars
            for query, weir_cpu in largest.items():
                cpu = measure_flink(flink, query, tables)
                report.add(query, "Flink / Weir on 4 nodes", cpu / weir_cpu, "times", least=1)
                print(f"{query:12} Flink {cpu:6.2f} s", flush=True)
    report.publish(args.record and right)
    return 0 if right else 1


if __name__ == "__main__":
    sys.exit(main())
