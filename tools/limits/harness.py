"""A cluster of three node processes on the loopback, and what a case is."""

import csv
import http.client
import json
import re
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

KIB, MIB = 1 << 10, 1 << 20
PATIENCE = 180  # seconds for one command or job, on a busy machine
MAX_RESTARTS = 3  # a job that restarts this often is taken to restart forever
PORT_SETTINGS = ("rest", "weir.gossip", "weir.control", "weir.raft", "taskmanager.data", "weir.postgres", "sql-gateway.endpoint.rest")


class Refused(Exception):
    """Weir has refused something. The text is its message."""


class Wrong(Exception):
    """Weir has neither given the right result nor refused."""


class Skipped(Exception):
    """This machine lacks a server that a case needs."""


def expect(got: object, want: object) -> None:
    if got != want:
        raise Wrong(f"got {got!r:.300}, want {want!r:.300}")


def wait_for(what: str, done: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not done():
        if time.monotonic() > deadline:
            raise Wrong(f"waited {PATIENCE} s for {what}")
        time.sleep(0.2)


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_ports(ports: range) -> Iterator[int]:
    """Unlike a generator, the result may be shared by threads."""
    return filter(is_free, ports)


class Cluster:
    """By default three nodes with one slot each, so a job of parallelism 3 uses them all. Requests go to a follower.

    memory is the limit of each process in bytes, as ulimit -d sets it; 0 for none.
    """

    def __init__(self, binary: Path, root: Path, ports: Iterator[int], flags: Sequence[str] = (), memory: int = 0) -> None:
        self.binary, self.root, self.free, self.flags, self.memory = binary, root, ports, flags, memory
        self.stack = ExitStack()  # ends the nodes
        self.arguments: list[list[str]] = []  # of each node
        self.dir = root  # the files of the current trial
        self.nodes: list[subprocess.Popen[bytes]] = []
        self.ports: dict[str, int] = {}  # of the follower, by the names in PORT_SETTINGS

    @contextmanager
    def running(self, nodes: int = 3, slots: int = 1) -> Iterator[Cluster]:
        ports = [{name: next(self.free) for name in PORT_SETTINGS} for _ in range(nodes)]
        join = ",".join(f"127.0.0.1:{own['weir.gossip']}" for own in ports)
        self.root.mkdir(exist_ok=True)
        with self.stack:
            for i, own in enumerate(ports):
                args = ["start", f"--data-dir={self.root}/node{i}", f"--slots={slots}", f"--bootstrap-expect={nodes}", f"--join={join}"]
                args += self.flags
                args += [f"-D{name}.port={port}" for name, port in own.items()] + [f"-Dexecution.checkpointing.dir={self.root}/store"]
                self.arguments.append(args)
                self.nodes.append(self.start(i))
            self.ports = ports[0]
            wait_for("a leader", self.leader)
            self.ports = next((own for own in ports if not self.leader().endswith(f":{own['rest']}")), ports[0])
            yield self

    def start(self, i: int) -> subprocess.Popen[bytes]:
        return self.stack.enter_context(self.process(self.root / f"node{i}.log", *self.arguments[i]))

    def revive(self) -> int:
        """Starts the nodes again that have died, as a service manager does, and returns their number."""
        dead = [i for i, node in enumerate(self.nodes) if node.poll() is not None]
        for i in dead:
            self.nodes[i] = self.start(i)
        return len(dead)

    @contextmanager
    def process(self, log: Path, *args: str) -> Iterator[subprocess.Popen[bytes]]:
        limited = ["sh", "-c", f'ulimit -d {self.memory // KIB} && exec "$@"', "sh"] if self.memory else []
        with log.open("ab") as out, subprocess.Popen([*limited, self.binary, *args], stdout=out, stderr=out, cwd=self.root) as process:
            try:
                yield process
            finally:
                process.kill()

    def leader(self) -> str:
        """Returns the leader's URL, or "" until all nodes are there. A node that has ended has refused to start."""
        for i, node in enumerate(self.nodes):
            if node.poll() is not None:
                raise Refused((self.root / f"node{i}.log").read_text()[-2000:])
        try:
            members = self.request("GET", "/weir/v1/members")["members"]
        except OSError, Refused:
            return ""
        return next((m["http"] for m in members if m["leader"] and len(members) == len(self.nodes)), "")

    def request(self, method: str, path: str, body: object = None, port: str = "rest") -> Any:
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[port], timeout=PATIENCE)
        try:
            with suppress(BrokenPipeError, ConnectionResetError):  # the server may answer before the end of the body
                connection.request(method, path, data, {"Content-Type": "application/json"})
            response = connection.getresponse()
            answer = response.read()
        finally:
            connection.close()
        if response.status >= 400:
            raise Refused(f"{response.status} {answer.decode()}")
        return json.loads(answer or "{}")

    def command(self, *args: str) -> str:
        """Runs a command that needs no cluster, and returns its standard output."""
        try:
            done = subprocess.run([self.binary, *args], capture_output=True, text=True, timeout=PATIENCE, cwd=self.dir)
        except subprocess.TimeoutExpired:
            raise Wrong(f"weir {args[0]} has not ended within {PATIENCE} s") from None
        if done.returncode < 0 or "\ngoroutine " in done.stderr:
            raise Wrong(f"weir {args[0]} has crashed: {done.stderr:.500}")
        if done.returncode:
            raise Refused(done.stderr + done.stdout)
        return done.stdout

    def weir(self, *args: str) -> str:
        return self.command(*args, f"--node=127.0.0.1:{self.ports['rest']}")

    def sql(self, script: str) -> str:
        (self.dir / "script.sql").write_text(f"SET 'parallelism.default' = '3';\n{script}")
        return self.weir("sql", "--output=csv", "-f", "script.sql")

    def get(self, path: str) -> Any:
        """Asks again during an election, which a busy machine can cause."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                return self.request("GET", path)
            except Refused as refusal:
                if not str(refusal).startswith("503") or time.monotonic() > deadline:
                    raise
            time.sleep(0.2)

    def jobs(self) -> list[Any]:
        return list(self.get("/weir/v1/jobs")["jobs"])

    def submit(self, script: str) -> str:
        known = {job["id"] for job in self.jobs()}
        self.sql(script)
        return str(next(job["id"] for job in self.jobs() if job["id"] not in known))

    def finish(self, job: str) -> None:
        """Waits until a job has finished. One that fails has refused its input."""

        def ended() -> bool:
            if any(node.poll() is not None for node in self.nodes):
                raise Wrong("a node has died")
            now = self.get(f"/weir/v1/jobs/{job}")
            if now["restarts"] >= MAX_RESTARTS:
                raise Wrong(f"the job keeps restarting: {self.failure(job)}")
            if now["state"] == "FAILED":
                raise Refused(self.failure(job))
            return bool(now["state"] == "FINISHED")

        wait_for("the end of the job", ended)

    def failure(self, job: str) -> str:
        return self.weir("why", job)

    def query(self, tables: str, columns: str, select: str, partitioned: str = "") -> list[list[str]]:
        """Runs a query as a job on the cluster, and returns its rows, sorted. A plain SELECT would run in the client."""
        out = self.dir / "out"
        sink = f"CREATE TEMPORARY TABLE dst ({columns}) {partitioned} WITH ({options(connector='filesystem', path=out, format='csv')});"
        self.finish(self.submit(f"{tables}\n{sink}\nINSERT INTO dst {select};"))
        return committed(out)

    def settle(self) -> None:
        """Cancels what a trial has left, and checks that the cluster is whole."""
        if any(node.poll() is not None for node in self.nodes):
            raise SystemExit(f"a node has died: see the logs in {self.root}")
        for job in self.jobs():
            if not job.get("ended"):
                with suppress(Refused):  # it may have ended since
                    self.weir("cancel", job["id"])


def committed(folder: Path) -> list[list[str]]:
    return sorted(row for part in folder.rglob("part-*") for row in csv.reader(part.read_text().splitlines()))


def options(more: dict[str, object] | None = None, **plain: object) -> str:
    return ", ".join(f"'{key}' = '{value}'" for key, value in (plain | (more or {})).items())


def file_table(columns: str, path: Path, form: str, more: dict[str, object] | None = None) -> str:
    return f"CREATE TEMPORARY TABLE src ({columns}) WITH ({options(more, connector='filesystem', path=path, format=form)});"


def numbers(c: Cluster, last: int) -> str:
    """Defines the table src, whose column n has the numbers from 1 to last."""
    path = c.dir / "numbers.csv"
    path.write_text("".join(f"{n}\n" for n in range(1, last + 1)))
    return file_table("n INT, t AS PROCTIME()", path, "csv")


def rows(*values: Sequence[object]) -> list[list[str]]:
    return sorted([str(v) for v in row] for row in values)


@dataclass(frozen=True)
class Case:
    """One limit. The trial uses Weir at a size, checks the result, and raises Refused or Wrong."""

    name: str
    page: str  # of the manual
    trial: Callable[[Cluster, int], None]
    at: int | None  # None if the limit itself costs too much
    past: int
    refusal: str | None  # a pattern for the message; None if Weir keeps working past the limit, as the trial checks
    slow: bool = False  # waits for minutes

    def names_limit(self, message: str) -> bool:
        return self.refusal is not None and re.search(self.refusal, message) is not None
