"""Seeded rows and changes for which views are not empty.

Row n of every table derives its values from n, so that joins on any columns match. It also takes the constants with which one of the views
compares its columns. Noise then adds NULLs, and the values of other rows.
"""

import json
import re
from collections import defaultdict
from datetime import UTC, datetime, timedelta
from random import Random

from schema import Column, Object, Schema, Type

CONSTANT = r"'(?:[^']|'')*'|\b\d+(?:\.\d+)?\b|\btrue\b|\bfalse\b"
COLUMN = r'(\w+|"[^"]+")(?:\)|::[\w.]+(?: varying)?)*'  # with the casts and parentheses that follow it
WORDS = ("", "a", "Ab", "ab ", "o'x", 'é, "ü"', "a\\b")
ZONES = ("UTC", "America/New_York", "Asia/Kathmandu", "Australia/Sydney")
FORMATS = {
    "uuid": "0000000a-0000-0000-0000-{:012x}",
    "inet": "10.0.0.{}",
    "cidr": "10.0.{}.0/24",
    "interval": "{} hours",
    "point": "({},1)",
    "int4range": "[0,{}]",
    "int8range": "[0,{}]",
    "numrange": "[0,{}]",
}
CAST_TYPES = {"date": Type("date", "D"), "timestamp": Type("timestamp", "D"), "boolean": Type("bool", "B"), "uuid": Type("uuid", "U")}
CAST_TYPES |= dict.fromkeys(("integer", "bigint", "numeric", "double"), Type("int4", "N"))


def constants(text: str) -> list[str]:
    return [c.removeprefix("'").removesuffix("'").replace("''", "'").replace("%", "") for c in re.findall(CONSTANT, text)]


def hints(query: str) -> dict[str, list[str | None]]:
    """Returns the values for which a query tests each column. The query is in the form that PostgreSQL prints."""
    found: dict[str, list[str | None]] = defaultdict(list)
    for name, operand in re.findall(rf"{COLUMN} (?:=|>=|<=|~~?\*?|IS) (?:ANY )?\(*(ARRAY\[.*?\]|{CONSTANT})", query, re.I):
        found[name] += constants(operand.replace("TRUE", "true").replace("FALSE", "false"))
    for name, cases in re.findall(rf"CASE \(*\w+\.{COLUMN}\n(.*?)END", query, re.S):
        found[name] += constants(" ".join(re.findall("WHEN (.*?) THEN", cases)))
    for name in re.findall(rf"{COLUMN} IS NULL", query):
        found[name].append(None)
    for word, name in re.findall(r"(NOT|AND|WHERE) \(*\w+\.(\w+)(?=\)[^:]| AND|;|\n)", query):
        found[name].append("false" if word == "NOT" else "true")
    return found


def fits(hint: str | None, column: Column) -> bool:
    if hint is None:
        return not column.required
    if column.type.name == "uuid":
        return re.fullmatch("[0-9a-f-]{36}", hint) is not None
    patterns = {"S": ".*", "N": r"-?\d+", "B": "true|false", "D": r"\d{4}-.*", "E": "|".join(map(re.escape, column.type.labels))}
    return column.type.category in patterns and re.fullmatch(patterns[column.type.category], hint) is not None


class Generator:
    def __init__(self, schema: Schema, views: list[Object], rows: int, seed: int) -> None:
        self.random, self.rows = Random(seed), rows
        self.today = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
        self.tables = {o: schema.columns(o.oid) for o in schema.closure(views) if o.is_table}
        queries = ["\n".join(o.text for o in schema.closure([view])) for view in views]
        self.hints = [hints(query) for query in queries]
        text = "\n".join(queries)
        self.mentioned = set(re.findall(r'\w+|"[^"]+"', text))
        self.casts = {name: CAST_TYPES[to] for name, to in re.findall(r"(\w+)(?:'::text\))?\)::(\w+)", text) if to in CAST_TYPES}
        self.json_arrays = set(re.findall(r"jsonb?_array_\w+\(+\w+\.(\w+)", text))
        self.json_keys: dict[str, set[str]] = defaultdict(set)  # by the column or the key that contains them
        for outer, key in re.findall(r"(\w+)(?:'::text)?\)?(?= (?:->>?|OPERATOR\(\w+\.->\)) '(\w+)')", text):
            self.json_keys[outer].add(key)

    def fill(self) -> list[str]:
        return [self.insert(table, n, 0 if n <= self.rows * 2 // 3 else 0.3) for n in range(1, self.rows + 1) for table in self.tables]

    def changes(self) -> list[str]:
        """Returns changes to about a sixth of each table."""
        return [self.change(table) for _ in range(self.rows // 6 + 1) for table in self.tables]

    def change(self, table: Object) -> str:
        n, kind = self.random.randint(1, self.rows), self.random.random()
        ordered = f"SELECT tableoid, ctid FROM {table.name} picked ORDER BY md5(picked::text || {n}) LIMIT 1"
        if kind < 0.35:
            return self.insert(table, n, 0.15, key=self.random.randint(1, 2 * self.rows))
        if kind < 0.55:
            return f"DELETE FROM {table.name} WHERE (tableoid, ctid) = ({ordered})"
        columns = [c for c in self.tables[table] if c.name in self.mentioned] or self.tables[table]
        values = (f"{c.name} = {self.literal(c, n, 0.5)}" for c in self.random.sample(columns, len(columns) // 4 + 1))
        return f"UPDATE {table.name} SET {', '.join(values)} WHERE (tableoid, ctid) = ({ordered})"

    def insert(self, table: Object, n: int, noise: float, key: int = 0) -> str:
        columns = [c for c in self.tables[table] if c.required or c.name in self.mentioned] or self.tables[table]
        values = (self.literal(c, key or n, 0) if c.key else self.literal(c, n, noise) for c in columns)
        return f"INSERT INTO {table.name} ({', '.join(c.name for c in columns)}) OVERRIDING SYSTEM VALUE VALUES ({', '.join(values)})"

    def literal(self, column: Column, n: int, noise: float) -> str:
        value = self.choose(column, n, noise)
        return "NULL" if value is None else "'" + value.replace("'", "''") + f"'::{column.declared}"

    def choose(self, column: Column, n: int, noise: float) -> str | None:
        if self.random.random() < noise:
            if not column.required and self.random.random() < 0.4:
                return None
            free_text = column.type.category == "S" and column.name not in self.casts and not column.name.endswith("zone")
            if free_text and self.random.random() < 0.4:
                return self.random.choice(WORDS)
            return self.value(column.name, column.type, self.random.randint(0, self.random.choice((4, self.rows))))
        wanted = [hint for hint in self.hints[n % len(self.hints)][column.name] if fits(hint, column)]
        if wanted and self.random.random() < (0.3 if column.key else 0.85):
            return self.random.choice(wanted)
        return self.value(column.name, column.type, n)

    def value(self, name: str, of: Type, n: int) -> str:
        match of.category:
            case _ if of.name in FORMATS:
                return FORMATS[of.name].format(n)
            case "S" if name.endswith("zone"):
                return ZONES[n % len(ZONES)]
            case "N" if name.endswith(("start", "min")):  # a range whose bounds are both n would be empty
                return str(n // 8)
            case "S" if name in self.casts:
                return self.value(name, self.casts[name], n)
            case _ if of.name == "ltree":  # the parent of row n is row n / 2
                return ".".join(f"{n:b}")
            case _ if of.name == "hstore":
                fields = self.document(name, n, depth=0).items()
                return ", ".join(f"{key}=>{'NULL' if value is None else json.dumps(str(value))}" for key, value in fields)
            case "B":
                return self.random.choice(("true", "false"))
            case "E":
                return self.random.choice(of.labels)
            case "N" if of.name in ("numeric", "float4", "float8"):
                return str(n) + self.random.choice(("", ".5", ".25", ".1"))
            case "D":
                days = self.random.choice((n, n, 1, -n, 9 * n))
                return str(self.today - timedelta(days=days, seconds=self.random.randrange(86400)))
            case "R":
                return "(,)"
            case "A":
                return "{" + ",".join(json.dumps(self.value(name, of.parts[0], n + i)) for i in range(self.random.randrange(4))) + "}"
            case "C":
                return "(" + ",".join(json.dumps(self.value(name, part, n)) for part in of.parts) + ")"
            case _ if of.name in ("json", "jsonb"):
                return json.dumps(
                    [self.document("value", n + i) for i in range(n % 3)] if name in self.json_arrays else self.document(name, n)
                )
        return str(n)

    def document(self, name: str, n: int, depth: int = 3) -> dict[str, object]:
        fields: dict[str, object] = {"n": n}
        for key in sorted(self.json_keys[name]):
            nested = depth and self.json_keys[key]
            fields[key] = (
                self.document(key, n, depth - 1) if nested else self.choose(Column(key, Type("text", "S"), "", False, False), n, 0.1)
            )
        return fields
