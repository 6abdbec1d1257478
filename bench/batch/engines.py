"""Runs SQL scripts on Weir and on Flink, and measures their CPU time."""

import csv
import json
import os
import re
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from answers import Result

Settings = dict[str, str]


def script_of(settings: Settings, statements: list[str]) -> str:
    return "".join(f"{statement};\n" for statement in [f"SET '{k}' = '{v}'" for k, v in settings.items()] + statements)


def wait_for(process: subprocess.Popen[bytes], timeout: float) -> Result:
    """Returns the CPU time and the peak memory of a process. The memory is polled, because ru_maxrss includes the parent's."""
    deadline, peak = time.monotonic() + timeout, 0
    while True:
        status = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())
        peak = int(status[1]) >> 10 if status else peak
        pid, code, usage = os.wait4(process.pid, os.WNOHANG)
        if pid:
            process.returncode = os.waitstatus_to_exitcode(code)
            return Result(usage.ru_utime + usage.ru_stime, memory=peak)
        if time.monotonic() > deadline:
            os.kill(process.pid, signal.SIGKILL)
        time.sleep(0.02)


class Weir:
    """Runs each script in a process of its own."""

    def __init__(self, binary: str, flags: list[str], timeout: float) -> None:
        self.command = [str(Path(binary).resolve()), "sql", "--local", "--output", "csv", *flags]
        self.timeout = timeout

    def run(self, settings: Settings, statements: list[str], profile: Path | None = None) -> Result:
        with tempfile.TemporaryDirectory() as folder:
            script, out, err = (Path(folder, name) for name in ("script.sql", "out", "err"))
            script.write_text(script_of(settings, statements))
            command = [*self.command, "-f", str(script), *(["--cpuprofile", str(profile)] if profile else [])]
            with out.open("w") as stdout, err.open("w") as stderr:
                # One thread, as DuckDB has: idle threads of Go's scheduler would spin.
                env = {"GOMAXPROCS": "1", **os.environ, "TMPDIR": folder}
                process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, cwd=folder, env=env)
            result = wait_for(process, self.timeout)
            if process.returncode == -signal.SIGKILL:
                result.error = f"killed; the timeout is {self.timeout:g} s"
            elif process.returncode != 0:
                result.error = " ".join(err.read_text().split())[:400] or f"exit status {process.returncode}"
            else:
                with out.open(newline="") as lines:
                    result.rows = [row or [""] for row in csv.reader(lines)][1:]
            return result


class Flink:
    """Runs all scripts in one JVM, through flink.py."""

    def __init__(self, python: str, jars: Path | None) -> None:
        urls = [jar.resolve().as_uri() for jar in sorted(jars.glob("*.jar"))] if jars else []
        command = [python, str(Path(__file__).with_name("flink.py")), *urls]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def run(self, settings: Settings, statements: list[str], timeout: float | None = None) -> Result:
        """An INSERT is cancelled after timeout seconds. With 0 it is left running."""
        assert self.process.stdin and self.process.stdout
        print(json.dumps({"settings": settings, "statements": statements, "timeout": timeout}), file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            if line.startswith('{"cpu"'):  # the JVM prints warnings here too
                return Result(**json.loads(line))
        raise SystemExit("Flink has ended; is apache-flink installed for that Python?")

    def cpu_seconds(self) -> float:
        """Returns the CPU time of the JVM so far."""
        return self.run({}, []).cpu

    def jvm(self) -> int:
        """Returns the process ID of the JVM, once a script has run."""
        return int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()[0])

    def close(self) -> None:
        self.process.communicate()
