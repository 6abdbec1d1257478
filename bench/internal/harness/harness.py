"""The harness for benchmarks in Python. It passes their figures to bench/publish, which prints and records them."""

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path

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
