"""Converts between tables and streams."""

from __future__ import annotations

import re
from typing import Any

from weir._session import Session
from weir._shipping import quote
from weir._unsupported import Partial, UnsupportedError, note
from weir._worker.values import Type
from weir.common.typeinfo import RowTypeInfo, TypeInformation, row_of
from weir.datastream._operators import AssignTimestamps
from weir.datastream._plan import Node, Planner, Source, upstream
from weir.datastream._stage import ColumnsTail
from weir.datastream._tables import ROWTIME, fields_tail
from weir.datastream.data_stream import DataStream, declared
from weir.datastream.stream_execution_environment import StreamExecutionEnvironment
from weir.table import _strings
from weir.table.table import Table

_TIMESTAMP = Type({"kind": "TIMESTAMP", "precision": 3})
_UNITS = {"SECOND": 1000, "MINUTE": 60_000, "HOUR": 3_600_000, "DAY": 86_400_000}


def _stream_of(env: StreamConversions, table: Table, changes: bool = False) -> DataStream:
    columns = [(c.name, c.sql) for c in table._columns]
    row = row_of([(name, sql.removesuffix(" NOT NULL")) for name, sql in columns])
    return DataStream(env._streams, Node([], row, source=Source("row", columns=columns, table=table, changes=changes)))


def _query(env: StreamConversions, node: Node, tail: ColumnsTail, rowtime: str) -> str:
    pending = env._streams._operators
    pending |= {operator: True for operator in upstream([node]) if operator in pending}
    return Planner(env._session, [node]).query(node, tail, rowtime)


def _physical(env: StreamConversions, stream: DataStream, types: dict[str, str], rowtime: str, is_attribute: bool) -> Table:
    """Returns the fields of the records, as types says, and their timestamps as a column of the type rowtime unless that is empty."""
    tail = fields_tail(stream.get_type(), types, rowtime)
    return Table(env._session, _query(env, stream._node, tail, ROWTIME if is_attribute else ""))


def _of_source(watermark: str) -> bool:
    return re.sub(r"[\s`()]", "", watermark).upper() == "SOURCE_WATERMARK"


def _with_watermark(env: StreamConversions, table: Table, column: str, expression: str) -> Table:
    stream, tail = _stream_of(env, table), ColumnsTail([(c.name, c.sql) for c in table._columns], lambda row, _: tuple(row))
    if _of_source(expression):
        return Table(env._session, _query(env, stream._node, tail, column))
    found = re.fullmatch(
        r"\(?\s*`?([^`]+?)`?\s*(?:-\s*INTERVAL\s+'([\d.]+)'\s+(SECOND|MINUTE|HOUR|DAY)S?(?:\(.*?\))?)?\s*\)?", expression, re.I
    )
    if not found or found[1] != column:
        raise UnsupportedError(f"the watermark {expression} on a stream", f"use SOURCE_WATERMARK(), or {column} - INTERVAL 'n' SECOND")
    delay = round(float(found[2]) * _UNITS[found[3].upper()]) if found[2] else 0

    def timestamp(row: Any, _: int) -> int:
        return int(_TIMESTAMP.encode(row[column])) // 1000

    stream = stream._then(AssignTimestamps(timestamp, delay - 1, 0), stream.get_type())  # SQL subtracts no further millisecond
    return Table(env._session, _query(env, stream._node, tail, column))


def _with_schema(env: StreamConversions, stream: DataStream, schema: Any) -> Table:
    if schema._primary_key:
        note("the primary key in the schema of a stream has no effect")
    lines = schema._definitions(env._session)
    physical = {c.name: c.definition for c in schema._columns if c.kind == "physical"}
    metadata = [c for c in schema._columns if c.kind == "metadata"]
    if len(metadata) > 1 or any("'rowtime'" not in c.clause and c.name != "rowtime" for c in metadata):
        raise ValueError("a stream has one metadata column: rowtime")
    watermark = schema._watermark and lines[-1].removeprefix(f"WATERMARK FOR {quote(schema._watermark[0])} AS ").strip()
    own = bool(watermark) and _of_source(watermark) and [c.name for c in metadata] == [schema._watermark[0]]
    table = _physical(env, stream, physical, metadata[0].definition if metadata else "", own)
    items = [] if physical else [quote(c.name) for c in table._columns if c.name != ROWTIME]
    for c, line in zip(schema._columns, lines):
        value = line.removeprefix(f"{quote(c.name)} AS ") if c.kind == "computed" else quote(c.name if c.kind == "physical" else ROWTIME)
        items.append(f"{value} AS {quote(c.name)}")
    named = "".join(f", {quote(ROWTIME)} AS {quote(c.name)}" for c in metadata)  # computed columns may read it
    inner = ", ".join(quote(c.name) for c in table._columns)
    table = Table(env._session, f"SELECT {', '.join(items)} FROM (SELECT {inner}{named} FROM ({table._sql(env._session)}))")
    return _with_watermark(env, table, schema._watermark[0], watermark) if watermark and not own else table


def _with_fields(env: StreamConversions, stream: DataStream, fields: list[Any]) -> Table:
    """Takes the fields by name if the stream has them all, and otherwise by position. A time attribute replaces a field, or is added."""
    items = []  # (the field's name, the column's name, "col" or the kind of time attribute)
    for e in fields:
        inner = e._args[0] if e._op == "as" else e
        field = inner._args[0] if inner._op in ("rowtime", "proctime") else inner
        if field._op != "col":
            raise UnsupportedError(f"the field {e} in from_data_stream", "describe the table with a Schema")
        items.append((field._data, e._data[0] if e._op == "as" else field._data, inner._op))
    timed = any(kind == "rowtime" for *_, kind in items)
    table = _physical(env, stream, {}, "TIMESTAMP(3)" if timed else "", timed)
    own = [c.name for c in table._columns if c.name != ROWTIME]
    by_name, columns = all(field in own for field, _, kind in items if kind == "col"), []
    for position, (field, name, kind) in enumerate(items):
        if kind != "col":
            value = quote(ROWTIME) if kind == "rowtime" else "PROCTIME()"
        elif by_name or position < len(own):
            value = quote(field if by_name else own[position])
        else:
            raise ValueError(f"{len(items)} names for the {len(own)} fields of the stream")
        columns.append(f"{value} AS {quote(name)}")
    return Table(env._session, f"SELECT {', '.join(columns)} FROM ({table._sql(env._session)})")


def _check_changelog(call: str, schema: Any, changelog_mode: Any) -> None:
    if schema is not None:
        raise UnsupportedError(f"a schema in {call}", "leave it out, and use select on the table")
    if changelog_mode is not None and not changelog_mode._retracts:
        raise UnsupportedError(f"this changelog_mode in {call}", "leave it out: an update is then an UPDATE_BEFORE and an UPDATE_AFTER")


class StreamConversions(Partial):
    """The methods of StreamTableEnvironment that take or return a DataStream."""

    _session: Session
    _streams: StreamExecutionEnvironment

    def from_data_stream(self, data_stream: DataStream, *fields_or_schema: Any) -> Table:
        """Returns the records of a stream as a table.

        Takes a Schema, or the fields as expressions or strings."""
        if len(fields_or_schema) == 1 and hasattr(type(fields_or_schema[0]), "_definitions"):
            return _with_schema(self, data_stream, fields_or_schema[0])
        if not fields_or_schema:
            return _physical(self, data_stream, {}, "", False)
        return _with_fields(self, data_stream, [e for f in fields_or_schema for e in (_strings.parse(f) if isinstance(f, str) else [f])])

    def to_data_stream(self, table: Table) -> DataStream:
        """Returns the rows of a table that is not updating. A rowtime column gives them their timestamps."""
        return _stream_of(self, table)

    def from_changelog_stream(self, data_stream: DataStream, schema: Any = None, changelog_mode: Any = None) -> Table:
        """Applies the kinds of the rows. An update needs its UPDATE_BEFORE."""
        _check_changelog("from_changelog_stream", schema, changelog_mode)
        rows = data_stream.get_type()
        if not isinstance(rows, RowTypeInfo):
            raise TypeError(f"from_changelog_stream takes a stream of Types.ROW, not of {rows}")
        tail = ColumnsTail([*rows._columns(), ("$op", "STRING")], lambda row, _: (*row, row.get_row_kind().name))
        changes = _query(self, data_stream._node, tail, "")
        return Table(self._session, f"SELECT * FROM TABLE(FROM_CHANGELOG(input => TABLE ({changes}), op => DESCRIPTOR(`$op`)))")

    def to_changelog_stream(self, table: Table, target_schema: Any = None, changelog_mode: Any = None) -> DataStream:
        _check_changelog("to_changelog_stream", target_schema, changelog_mode)
        return _stream_of(self, table, changes=True)

    def to_append_stream(self, table: Table, type_info: TypeInformation) -> DataStream:
        return self.to_data_stream(table).map(lambda row: row, declared(type_info))

    def to_retract_stream(self, table: Table, type_info: TypeInformation) -> DataStream:
        convert = declared(type_info)._converter() or (lambda row: row[0])
        return self.to_changelog_stream(table).map(lambda row: (row.get_row_kind().value in (0, 2), convert(row)))
