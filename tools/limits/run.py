"""Tries the limits that the manual states, at each limit and past it, on a cluster of three processes.

At a limit the result must be right. Past it, Weir must refuse with a message that names the limit, unless the manual says that
it keeps working. No node may die, and no job may keep restarting. The cases are the tables CASES of the modules below.
README.md lists the limits that are not tried here.
"""

import argparse
import copy
import re
import shutil
import signal
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path

import administration
import expressions
import memory
import protocols
import queries
import records
import servers
import waits
from harness import Case, Cluster, Refused, Skipped, Wrong, free_ports

CASES = [case for module in (memory, servers, expressions, queries, records, protocols, administration, waits) for case in module.CASES]


def judge(c: Cluster, case: Case, size: int) -> tuple[bool | None, str]:
    """Returns whether one side of a case has passed, or None if it is skipped, and what has happened."""
    try:
        case.trial(c, size)
    except Refused as refusal:
        return size == case.past and case.names_limit(str(refusal)), f"refused: {refusal}"
    except Skipped as skipped:
        return None, str(skipped)
    except (Wrong, OSError, HTTPException) as wrong:
        return False, str(wrong)
    return size == case.at or case.refusal is None, "right result"


def attempt(cluster: Cluster, case: Case, size: int) -> bool | None:
    """Runs one side of a case in its own folder, and prints a line."""
    c, start = copy.copy(cluster), time.monotonic()
    with tempfile.TemporaryDirectory(dir=c.root, ignore_cleanup_errors=True) as folder:
        c.dir = Path(folder)
        ok, outcome = judge(c, case, size)
        c.settle()
    label = f"{case.name} ({case.page}), {'at' if size == case.at else 'past'} {size:,}, {time.monotonic() - start:.1f} s"
    print(f"{'skip' if ok is None else 'ok  ' if ok else 'FAIL'} {label}: {' '.join(outcome.split()):.400}", flush=True)
    return ok


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", type=Path, default=Path("bin/node"), help="the binary")
    parser.add_argument("--only", default="", help="a pattern for the names of the cases to run")
    parser.add_argument("--slow", action="store_true", help="also run the cases that wait for up to 11 minutes, all at once")
    parser.add_argument("--first-port", type=int, default=27000, help="the first of 1,000 ports to choose from")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the nodes are stopped

    chosen = [(case, size) for case in CASES if re.search(args.only, case.name) for size in (case.at, case.past) if size is not None]
    root = Path(tempfile.mkdtemp(prefix="weir-limits-"))
    ports = free_ports(range(args.first_port, args.first_port + 1000))
    with ThreadPoolExecutor(len(CASES)) as pool, Cluster(args.node.resolve(), root, ports).running() as c:
        results = [attempt(c, case, size) for case, size in chosen if not case.slow]
        results += pool.map(lambda side: attempt(c, *side), [(case, size) for case, size in chosen if case.slow and args.slow])
    print(f"{results.count(True)} passed, {results.count(False)} failed, {results.count(None)} skipped")
    if not results or False in results:
        print(f"the logs of the nodes are in {root}")
        return 1
    shutil.rmtree(root)
    return 0


if __name__ == "__main__":
    sys.exit(main())
