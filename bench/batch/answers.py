"""The result of a query, and the comparison of two."""

import math
from dataclasses import dataclass, field

Row = list[str]

# Flink rounds the quotient and the average of DECIMALs to six places, where DuckDB computes a DOUBLE.
ABSOLUTE_TOLERANCE = 1.1e-6
# Sums of DOUBLEs depend on their order.
RELATIVE_TOLERANCE = 1e-12


@dataclass
class Result:
    cpu: float  # seconds, of all threads
    rows: list[Row] = field(default_factory=list)
    error: str = ""
    memory: int = 0  # the peak resident size in MB, if it is known
    state: int = 0  # the bytes of a checkpoint, if they are known


def text_of(value: object) -> str:
    """Returns a value as a CSV file has it. NULL is the empty string."""
    return "" if value is None else str(value)


def number_of(text: str) -> float | None:
    try:
        return float(text)
    except ValueError:
        return None


def same_value(a: str, b: str) -> bool:
    if a == b:
        return True
    x, y = number_of(a), number_of(b)
    return x is not None and y is not None and math.isclose(x, y, rel_tol=RELATIVE_TOLERANCE, abs_tol=ABSOLUTE_TOLERANCE)


def first_difference(got: list[Row], want: list[Row]) -> str:
    for i, (a, b) in enumerate(zip(got, want, strict=True)):
        if len(a) != len(b) or not all(map(same_value, a, b)):
            return f"row {i + 1} is {a}, not {b}"
    return ""


def sort_key(row: Row) -> list[tuple[str, float]]:
    return [(text, 0) if (number := number_of(text)) is None else ("", round(number, 3)) for text in row]


def verdict(got: Result, want: Result, ordered: bool = True) -> str:
    """Returns a text that starts with "ok" if both have the same rows. Rows that tie in an ORDER BY may come in any order."""
    if got.error:
        return "FAILED: " + got.error
    if len(got.rows) != len(want.rows):
        return f"WRONG: {len(got.rows)} rows, not {len(want.rows)}"
    difference = first_difference(got.rows, want.rows)
    if not difference:
        return "ok"
    if unordered := first_difference(sorted(got.rows, key=sort_key), sorted(want.rows, key=sort_key)):
        return "WRONG: " + (difference if ordered else unordered)
    return "ok, in another order" if ordered else "ok"
