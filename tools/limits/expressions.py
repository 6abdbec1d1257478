"""Limits of what expressions and aggregates build, and of regular expressions."""

from harness import MIB, Case, Cluster, expect, numbers, rows

ELEMENTS = 4_194_304


def value(c: Cluster, expression: str) -> list[list[str]]:
    """Computes an expression for a row in which n is 1. The column keeps the planner from computing it."""
    return c.query(numbers(c, 1), "v STRING", f"SELECT CAST({expression} AS STRING) FROM src")


def row_bytes(c: Cluster, size: int) -> None:
    digits = len(str(size))  # the result counts too
    expect(value(c, f"CHAR_LENGTH(REPEAT('x', n * {size - digits}))"), rows([size - digits]))


def aggregate_bytes(c: Cluster, size: int) -> None:
    """Each of the 64 values counts one byte more than it has."""
    count = 64
    part = f"REPEAT('x', {size // count} + CASE WHEN n = 1 THEN {size % count} ELSE 0 END)"
    tables = "SET 'execution.runtime-mode' = 'batch';" + numbers(c, count)
    expect(c.query(tables, "n INT", f"SELECT CHAR_LENGTH(LISTAGG({part}, '')) FROM src"), rows([size]))


def values_bytes(c: Cluster, size: int) -> None:
    count = 8
    values = ", ".join(f"(REPEAT('{i}', {size // count}))" for i in range(count))
    expect(c.query("", "n INT", f"SELECT CHAR_LENGTH(v) FROM (VALUES {values}) AS t(v)"), rows(*[[size // count]] * count))


def array_elements(c: Cluster, count: int) -> None:
    expect(value(c, f"CARDINALITY(SPLIT(REPEAT(',', n * {count - 1}), ','))"), rows([count]))


def json_elements(c: Cluster, count: int) -> None:
    """The array counts too."""
    expect(value(c, f"JSON_QUERY('[' || REPEAT('0,', n * {count - 2}) || '7]', '$[{count - 2}]' WITH ARRAY WRAPPER)"), rows(["[7]"]))


def matches(c: Cluster, count: int) -> None:
    expect(value(c, f"CHAR_LENGTH(REGEXP_REPLACE(REPEAT('ab', n * {count}), '[ac]', ''))"), rows([count]))


def found(c: Cluster, text: str, pattern: str) -> None:
    expect(value(c, f"REGEXP({text}, '{pattern}')"), rows(["TRUE"]))


def pattern_nesting(c: Cluster, depth: int) -> None:
    found(c, "REPEAT('a', n)", "(" * depth + "a" + ")" * depth)


def pattern_parts(c: Cluster, count: int) -> None:
    """A group is a part too."""
    found(c, f"REPEAT('ab', n * {count // 3})", f"^(?:[ab][bc]){{{count // 3}}}")


def pattern_steps(c: Cluster, length: int) -> None:
    """The back reference makes the search exponential."""
    found(c, f"REPEAT('a', n * {length}) || '!'", r"^(a+)+\1b|!")


def pattern_alternatives(c: Cluster, repetitions: int) -> None:
    found(c, f"REPEAT('a', n * {repetitions})", "^(a|bc)*$")


def short_year(c: Cluster, year: int) -> None:
    date = f"TO_DATE(CAST(n * {year} AS STRING) || '-06-01', 'yy-MM-dd')"
    expect(value(c, f"YEAR({date})"), rows([year + (2000 if year <= 45 else 1900)]))


SQL = "sql/reference.md"
CASES = [
    Case("results for one row", SQL, row_bytes, 256 * MIB, 256 * MIB + 10, "268435456"),
    Case("result of LISTAGG", SQL, aggregate_bytes, 256 * MIB, 256 * MIB + 1, "268435456"),
    Case("VALUES of a statement", SQL, values_bytes, 256 * MIB, 256 * MIB + 8, "268435456"),
    Case("elements of an array", SQL, array_elements, ELEMENTS, ELEMENTS + 1, str(ELEMENTS)),
    Case("elements of a JSON text", SQL, json_elements, ELEMENTS, ELEMENTS + 2, str(ELEMENTS)),
    Case("matches of a regular expression", SQL, matches, ELEMENTS, ELEMENTS + 1, str(ELEMENTS)),
    Case("nesting of a regular expression", SQL, pattern_nesting, 500, 501, "500"),
    Case("parts of a regular expression", SQL, pattern_parts, 99_900, 100_002, "100000"),
    Case("steps of a regular expression", SQL, pattern_steps, 18, 40, "steps"),
    Case("open alternatives of a regular expression", SQL, pattern_alternatives, 2_000_000, 9_000_000, "8388608 open alternatives"),
    Case("two-digit years of TO_DATE", SQL, short_year, 45, 46, None),
]
