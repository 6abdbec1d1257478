"""The harness for benchmarks in Python. It passes their figures to bench/publish, which prints and records them."""

import argparse
import contextlib
import json
import os
import resource
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]


def parser(description: str | None, data: str) -> argparse.ArgumentParser:
    """Returns a parser with the options of every benchmark that runs Weir on generated data. data is the default folder of that data."""
    p = argparse.ArgumentParser(description=description)
    p.add_argument("--weir", default="bin/node", help="the binary (default: %(default)s)")
    p.add_argument("--data", type=Path, default=Path(data), help="keeps the generated data (default: %(default)s)")
    p.add_argument("--record", action="store_true", help="merge the figures into the results file")
    return p


def cpu_seconds(pid: int | str) -> float:
    """Returns the user and system time of a process so far. It needs Linux."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def local_sql_cpu(weir: str, script: str) -> float:
    """Runs a script in a process of its own, and returns its user and system time."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run([weir, "sql", "--local", "-e", script], check=True, capture_output=True)
    return float(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before)


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return int(s.getsockname()[1])


def rest(port: int, route: str, method: str = "GET") -> Any:
    """Calls the REST API of Weir or Flink on this machine."""
    body = b"{}" if method == "POST" else None
    request = urllib.request.Request(f"http://127.0.0.1:{port}{route}", body, {"Content-Type": "application/json"}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=10) as answer:
        return json.loads(answer.read() or "null")


@contextlib.contextmanager
def node(binary: str, folder: str, settings: dict[str, str], slots: int = 1) -> Iterator[tuple[int, int]]:
    """Runs a node with its files in a folder. Yields its process ID and its REST port."""
    port = free_port()
    own = {f"{name}.port": "0" for name in ("weir.gossip", "weir.control", "weir.raft", "taskmanager.data")}
    own |= {"rest.port": str(port), "execution.checkpointing.dir": folder + "/checkpoints"}
    start = [binary, "start", "--data-dir", folder + "/data", "--slots", str(slots), *(f"-D{k}={v}" for k, v in (own | settings).items())]
    process = subprocess.Popen(start, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        while True:
            if process.poll() is not None:
                raise SystemExit("the node did not start: " + " ".join(start))
            with contextlib.suppress(OSError):  # it does not listen yet
                if rest(port, "/overview")["slots-total"] > 0:
                    break
            time.sleep(0.2)
        yield process.pid, port
    finally:
        process.kill()
        process.wait()


class Report:
    """The figures of one run. The units are those of value.go."""

    def __init__(self, table: str, *conditions: str) -> None:
        self.table, self.conditions = table, list(conditions)
        self.figures: list[dict[str, str | float]] = []

    def add(self, row: str, column: str, value: float, unit: str, least: float = 0, most: float = 0) -> None:
        self.figures.append({"table": self.table, "row": row, "column": column, "value": value, "unit": unit, "least": least, "most": most})

    def publish(self, record: bool) -> None:
        """Prints the figures. With record, it also merges them into the results file and regenerates the pages."""
        command = " ".join(["python", os.path.relpath(sys.argv[0], ROOT), *sys.argv[1:]])
        report = json.dumps({"command": command, "conditions": self.conditions, "figures": self.figures})
        subprocess.run(["go", "run", "./bench/publish", "-stdin", f"-record={record}"], cwd=ROOT, input=report, text=True, check=True)
