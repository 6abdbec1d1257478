"""Reads what the processes of an engine use. It needs Linux."""

import contextlib
import re
import subprocess
import time
from pathlib import Path

from window import Broker

Figures = dict[str, float]


def number(pattern: str, text: str) -> int:
    found = re.search(pattern, text)
    return int(found[1]) if found else 0


def cpu_seconds(pid: int) -> float:
    """Reads the clock of clock_getcpuclockid(3). The ticks in /proc are too coarse for a few hundredths of a core."""
    return time.clock_gettime(~pid << 3 | 2)


def family(pid: int) -> list[int]:
    """Returns a process with its descendants, such as the JVM of a jar or the workers of Python functions."""
    found = [pid]
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):  # the thread has ended
            found += [member for child in file.read_text().split() for member in family(int(child))]
    return found


def counters(pids: list[int], broker: Broker) -> dict[tuple[str, str], float]:
    """Returns counters by their column and by their process, thread or connection."""
    found = {("CPU", str(pid)): cpu_seconds(pid) for pid in pids} | {("broker's CPU", ""): cpu_seconds(broker.pid)}
    for thread in (thread for pid in pids for thread in Path(f"/proc/{pid}/task").iterdir()):
        with contextlib.suppress(OSError):  # the thread has ended
            status = (thread / "status").read_text()
            found["wake-ups a second", thread.name] = number(r"\nvoluntary_ctxt_switches:\s*(\d+)", status)
            if "CompilerThre" in status:  # a JVM that has run for days compiles nothing
                found["CPU", thread.name] = -number(r"(\d+)", (thread / "schedstat").read_text()) / 1e9
    listing = subprocess.run(["ss", "-HOtinp", "dst", broker.address], check=True, capture_output=True, text=True).stdout
    for line in listing.splitlines():
        if number(r"pid=(\d+),", line) in pids:  # on the loopback interface, a request is one segment
            found["requests a second", line.split()[3]] = number(r"data_segs_out:(\d+)", line)
    return found


def usage(pids: list[int], broker: Broker, seconds: float) -> Figures:
    """Waits, and returns the increase of the counters in a second, and the memory at the end."""
    since, old = time.monotonic(), counters(pids, broker)
    time.sleep(max(0.0, since + seconds - time.monotonic()))
    took, new = time.monotonic() - since, counters(pids, broker)
    figures: Figures = {"memory": sum(1024 * number(r"VmRSS:\s*(\d+)", Path(f"/proc/{pid}/status").read_text()) for pid in pids)}
    for key, value in new.items():
        figures[key[0]] = figures.get(key[0], 0) + (value - old.get(key, 0)) / took
    return figures
