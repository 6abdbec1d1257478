"""Compares the results of engines by content: the order of rows and keys, and the spelling of numbers, do not matter."""

import json
import re
from collections import Counter
from decimal import Decimal
from pathlib import Path

# Lines of JSON, and how often each occurs.
Rows = Counter[str]

CHANGE = re.compile(r'\{"before":(.*),"after":(.*),"op":"\w"\}\n')
DECODER = json.JSONDecoder(
    parse_float=lambda s: Decimal(s).normalize(), parse_int=lambda s: Decimal(s).normalize(), object_hook=lambda o: dict(sorted(o.items()))
)


def read_rows(folder: Path, changelog: bool) -> Rows:
    """Returns the rows in a folder of JSON lines. A changelog is applied."""
    rows: Rows = Counter()
    for path in folder.rglob("part-*"):
        with path.open(encoding="utf-8") as lines:
            if not changelog:
                rows.update(lines)
                continue
            for line in lines:
                if not (change := CHANGE.fullmatch(line)):
                    raise SystemExit(f"{path} has a line that is not a change: {line}")
                rows[change[1]] -= 1
                rows[change[2]] += 1
    return Counter({row: n for row, n in rows.items() if n and row != "null"})


def difference(weir: Rows, other: Rows, name: str) -> str:
    """Describes how two results differ; "" if they are equal, and not empty. Only lines that differ are parsed."""
    lines, surplus = weir.copy(), Counter[str]()
    lines.subtract(other)
    for line, n in lines.items():
        if n:
            surplus[repr(DECODER.decode(line))] += n
    if weir and not any(surplus.values()):
        return ""
    only = [next(iter(rows), "none") for rows in (+surplus, -surplus)]
    return f" WRONG: Weir has {weir.total()} rows and {name} {other.total()}; only Weir has {only[0]}, and only {name} {only[1]}"
