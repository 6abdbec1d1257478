"""Starts the processes that benchmarks need, and waits for them."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

PATIENCE = 600  # seconds


def until(what: str, done: Callable[[], object], pause: float = 0.05) -> None:
    deadline = time.monotonic() + PATIENCE
    while not done():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(pause)


@contextlib.contextmanager
def running(command: list[str], log: Path, user: str | None = None) -> Iterator[subprocess.Popen[bytes]]:
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out, user=user, cwd="/") as process:
        try:
            yield process
        finally:
            process.send_signal(signal.SIGCONT)
            process.send_signal(signal.SIGINT)


@contextlib.contextmanager
def postgres(log: Path) -> Iterator[int]:
    """Runs a server, and yields its port."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: float(path.parent.name))
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses root
    with socket.create_server(("127.0.0.1", 0)) as s:
        port = int(s.getsockname()[1])
    with tempfile.TemporaryDirectory() as data:
        if user:
            shutil.chown(data, user)
        subprocess.check_output([programs / "initdb", "-D", data, "-U", "postgres", "--auth=trust", "--no-sync"], user=user, cwd="/")
        command = [str(programs / "postgres"), "-D", data, "-k", data, "-h", "127.0.0.1", "-p", str(port), "-F", "-B", "1GB"]
        with running([*command, "--wal_level=logical", "--wal_sender_timeout=0", "--autovacuum=off"], log, user):
            until("the server answers", lambda: subprocess.call([programs / "pg_isready", "-qh", "127.0.0.1", "-p", str(port)]) == 0)
            yield port
