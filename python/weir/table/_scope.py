"""Resolves expressions against the columns of a table, and writes them as SQL."""

from __future__ import annotations

import copy
import re
import uuid
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Protocol

from weir._session import Checked, Session, quote_path
from weir.table import _strings
from weir.table.expression import Expression, as_expression, name_of
from weir.table.expressions import UNBOUNDED_RANGE, col
from weir.table.table_schema import Column
from weir.table.types import quote
from weir.table.window import GroupWindow, OverWindow
from weir.util.exceptions import TableException

BOUNDS = ("start", "end", "rowtime", "proctime")

_AGGREGATES = re.compile(r"(?i)sum0?|min|max|count|avg|(first|last)_value|stddev\w*|var(iance|_pop|_samp)|collect|listagg|array_agg")
_STRINGS = ("CHAR", "VARCHAR", "STRING")
_NOT_STRINGS = ("minus", "times", "divide", "mod", "power", "sum", "count", "avg", *BOUNDS)
_RANKS = ("lag", "lead", "row_number", "rank", "dense_rank", "ntile", "cume_dist", "percent_rank")


class MoreRows:
    """The rows of a VALUES clause after its first. Only a comment marks their place until the query runs, so checks stay quick."""

    def __init__(self, sql: str) -> None:
        self.marker, self.sql = f"/*{uuid.uuid4().hex}*/", sql


class Subquery(Protocol):
    """What an operation needs of a Table that one of its expressions reads."""

    _text: str
    _query: Checked
    _rows: list[MoreRows]


class Scope:
    """The names that the expressions of one operation can refer to."""

    def __init__(self, session: Session, columns: Sequence[Column], source: str = "", operation: str = "") -> None:
        self.session, self.source, self.operation = session, source, operation
        self.columns = {column.name: column for column in columns}
        self.inputs: list[Subquery] = []  # the tables of subqueries
        self.qualifier = ""  # written before each column
        self.keys: dict[str, str] | None = None  # of a grouped table: the SQL of each key, by its name or text
        self.window: GroupWindow | None = None
        self.bounds: dict[str, str] = {}  # the SQL of the window's start, end and time
        self.frame = ""  # of a window that counts rows: the OVER clause of each aggregate
        self.overs: dict[str, OverWindow] = {}

    def error(self, message: str) -> TableException:
        return TableException(f"{self.operation}: {message}" if self.operation else message)

    def ungrouped(self) -> Scope:
        """Returns the scope of an aggregate's arguments."""
        scope = copy.copy(self)
        scope.keys, scope.frame = None, ""
        return scope

    # Resolution: strings are parsed, and expressions that stand for several columns are expanded.

    def resolve(self, fields: Iterable[Any]) -> list[Expression]:
        parsed = (e for field in fields for e in (_strings.parse(field) if isinstance(field, str) else [as_expression(field)]))
        return [one for e in parsed for one in self._expand(e)]

    def resolve_one(self, field: Any) -> Expression:
        resolved = self.resolve([field])
        if len(resolved) != 1:
            raise self.error(f"{field} stands for {len(resolved)} expressions, and one is expected")
        return resolved[0]

    def _expand(self, e: Expression) -> list[Expression]:
        if e._op == "col":
            return [col(name) for name in self.columns] if e._data == "*" else [e]
        if e._op in ("withColumns", "withoutColumns"):
            chosen = [name for arg in e._args for name in self._chosen(arg)]
            return [col(name) for name in (chosen if e._op == "withColumns" else [n for n in self.columns if n not in chosen])]
        if e._op == "call" and isinstance(e._data, str):
            e = self._named_call(e)
        if e._aggregate and str(e).lower() == "count(*)":
            return [e._with(_args=[as_expression(1)])]
        e = e._with(_args=[one for arg in e._args for one in self._expand(arg)])
        if e._op == "flatten":
            column = self.column_of(e._args[0])
            return [e._args[0].get(part.name) for part in column.parts] if column and column.root == "ROW" else e._args
        if e._op == "call" and self.keys is not None and isinstance(e._data, str) and self._reads_rows(e):
            e._aggregate = True
        return [e]

    def _chosen(self, e: Expression) -> list[str]:
        names = list(self.columns)

        def position(key: str | int) -> int:
            if isinstance(key, str):
                return names.index(self.column(key).name)
            if not 1 <= key <= len(names):
                raise self.error(f"there is no column {key}: positions count from 1 to {len(names)}")
            return key - 1

        if e._op == "rangeTo":
            return names[position(e._data[0]) : position(e._data[1]) + 1]
        return names if str(e) == "*" else [names[position(e._data if e._op == "lit" else name_of(e))]]

    def _named_call(self, e: Expression) -> Expression:
        """Resolves the names that only the Table API has, such as ``upperCase``."""
        if _AGGREGATES.fullmatch(e._data) and e._data.lower() != "sum0":
            return e._with(_aggregate=True)
        if e._args and _strings.is_member(e._data) and e._data.lower() not in map(str.lower, self.session.show("SHOW FUNCTIONS")):
            return _strings.member(e._args[0], e._data, e._args[1:])
        return e

    def _reads_rows(self, e: Expression) -> bool:
        """Reports whether an expression has a column that is neither a key nor aggregated. A call with one is an aggregate."""
        if e._aggregate or e._op in BOUNDS or str(e) in (self.keys or ()):
            return False
        return e._op == "col" or any(map(self._reads_rows, e._args))

    # Types.

    def column(self, name: str) -> Column:
        if name not in self.columns:
            raise self.error(f"there is no column {name}: the columns are {', '.join(self.columns) or 'none'}")
        return self.columns[name]

    def describe(self, sql: str) -> Column | None:
        """Asks the engine for the type of an expression. If it is invalid, the statement that has it reports why."""
        try:
            return Column(self.session.describe(f"SELECT {sql} {self.source}")["columns"][0])
        except TableException:
            return None

    def column_of(self, e: Expression) -> Column | None:
        if e._op == "col" and e._data not in (self.keys or ()):
            return self.column(e._data)
        return self.describe(self.sql(e))

    def is_string(self, e: Expression) -> bool:
        if e._op == "plus":
            if "_string" not in vars(e):  # e is this operation's own copy
                e._string = any(map(self.is_string, e._args))  # type: ignore[attr-defined]
            return bool(vars(e)["_string"])
        if e._op == "lit" and e._data is not None:
            return isinstance(e._data, str)
        column = None if e._op in _NOT_STRINGS else self.column_of(e)
        return column is not None and column.root in _STRINGS

    def field_name(self, e: Expression) -> str:
        if isinstance(e._data, str):
            return e._data
        column = self.column_of(e._args[0])
        if column is None or column.root != "ROW" or not 0 <= e._data < len(column.parts):
            raise self.error(f"{e._args[0]} has no field at position {e._data}")
        return str(column.parts[e._data].name)

    # SQL.

    def sql(self, e: Expression) -> str:
        inner = self.ungrouped() if e._aggregate else self
        if callable(e._form):
            return e._form(inner, e)
        args = [inner.sql(arg) for arg in e._args]
        if "{" in e._form:
            sql = e._form.format(*args)
        else:
            sql = f"{self._function(e._data) if e._op == 'call' else e._form}({'DISTINCT ' if e._distinct else ''}{', '.join(args)})"
        return sql + self.frame if e._aggregate else sql

    def _function(self, function: Any) -> str:
        if isinstance(function, str):
            return quote_path(function)
        return quote(self.session.inline_function(function, row_input=False))

    def reference(self, name: str) -> str:
        if self.keys is not None and name in self.keys:
            return self.keys[name]
        if self.window is not None and name == self.window._name:
            raise self.error(f"the window {name} is no column: use its start, end or rowtime")
        if self.frame:
            raise self.error(f"{name} is neither a key of group_by nor inside an aggregate")
        return self.qualifier + quote(self.column(name).name)

    def subquery(self, table: Subquery) -> str:
        self.inputs.append(table)
        return f"\n{table._text}\n"

    def bound(self, e: Expression) -> str:
        if self.window is None or str(e._args[0]) != self.window._name:
            raise self.error(f"{e} needs a window of that name in group_by")
        if e._op not in self.bounds:
            raise self.error(f"a window that counts rows has no {e._op}")
        return self.bounds[e._op]

    def over(self, e: Expression) -> str:
        if e._data not in self.overs:
            raise self.error(f"{e._args[0]} is computed over {e._data}, and over_window has declared no window of that name")
        call = e._args[0]
        framed = str(call._data if call._op == "call" else call._op).lower() not in _RANKS
        return f"{self.sql(call)} OVER ({_over_clause(self, self.overs[e._data], framed)})"

    # Names.

    def names(self, fields: Sequence[Expression]) -> list[str]:
        """Returns the names that Flink gives to the columns of a ``select``."""
        extracted = list(dict.fromkeys(str(e) + "!" * e._distinct for field in fields for e in _extracted(field)))

        def name(e: Expression) -> str | None:
            if e._op in ("col", "as"):
                return str(e._data if e._op == "col" else e._data[0])
            if e._aggregate or e._op in BOUNDS:
                return f"EXPR${extracted.index(str(e) + '!' * e._distinct)}"
            if e._op in ("cast", "get") and (inner := name(e._args[0])):
                return f"{inner}-{e._data}" if e._op == "cast" else f"{inner}${self.field_name(e)}"
            return None

        names: list[str] = []
        for position, field in enumerate(fields):
            if field._op == "as" and len(field._data) > 1:
                raise self.error(f"{field} has several names, and is one column")
            chosen = name(field) or f"_c{position}"
            if chosen in names and field._op not in ("col", "as"):
                chosen = f"_c{position}"
            if chosen in names:
                raise self.error(f"two columns are called {chosen}: rename one with alias")
            names.append(chosen)
        return names

    def items(self, fields: Sequence[Expression]) -> str:
        """Returns a SELECT list with one item in each line, so that the engine's errors show the expression."""
        if not fields:
            raise self.error("a table needs at least one column")
        return ",\n".join(f"{self.sql(field)} AS {quote(name)}" for field, name in zip(fields, self.names(fields)))


def _over_clause(scope: Scope, window: OverWindow, framed: bool) -> str:
    if window._order is None:
        raise scope.error(f"the over window {window._name} needs order_by")
    sql = f"PARTITION BY {', '.join(map(scope.sql, scope.resolve(window._partition)))} " if window._partition else ""
    sql += f"ORDER BY {scope.sql(scope.resolve_one(window._order))}"
    if not framed:
        return sql
    unit, start = _bound(scope, UNBOUNDED_RANGE if window._preceding is None else window._preceding, "PRECEDING")
    other, end = (unit, "CURRENT ROW") if window._following is None else _bound(scope, window._following, "FOLLOWING")
    if other != unit:
        raise scope.error(f"preceding and following of the over window {window._name} must both count rows, or both be ranges")
    return f"{sql} {unit} BETWEEN {start} AND {end}"


def _bound(scope: Scope, field: Any, side: str) -> tuple[str, str]:
    e = scope.resolve_one(field)
    unit = "ROWS" if e._op in ("rowInterval", "unboundedRow", "currentRow") else "RANGE"
    if e._op in ("currentRow", "currentRange"):
        return unit, "CURRENT ROW"
    distance = "UNBOUNDED" if e._op.startswith("unbounded") else int(e._data) if e._op == "rowInterval" else scope.sql(e)
    return unit, f"{distance} {side}"


def _extracted(e: Expression) -> Iterator[Expression]:
    """Yields the aggregates and window properties of an expression."""
    if e._aggregate or e._op in BOUNDS:
        yield e
    elif e._op != "over":
        for arg in e._args:
            yield from _extracted(arg)


def aggregates(e: Expression) -> bool:
    return any(True for _ in _extracted(e))
