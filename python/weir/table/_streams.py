"""Converts between tables and streams, for StreamTableEnvironment.

A Table is a SQL query. A DataStream is a graph of Nodes, which the Planner translates to SQL that calls the stream's Python functions.
So a table becomes a stream by being the source Node of a graph, and a stream becomes a table by being translated. A ColumnsTail is the
last step of a translated stream: it has the names and SQL types of the output columns, and a function that turns a record and its
timestamp into their values. ROWTIME is the name of a hidden column with the timestamps of the records.
"""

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
_UNITS = {"SECOND": 1000, "MINUTE": 60_000, "HOUR": 3_600_000, "DAY": 86_400_000}  # in milliseconds


def _stream_of(env: StreamConversions, table: Table, changes: bool = False) -> DataStream:
    """Returns the rows of a table as a stream of Rows. With changes, the table may be updating, and each Row has its RowKind."""
    columns = [(c.name, c.sql) for c in table._columns]
    row = row_of([(name, sql.removesuffix(" NOT NULL")) for name, sql in columns])
    return DataStream(env._streams, Node([], row, source=Source("row", columns=columns, table=table, changes=changes)))


def _to_sql(env: StreamConversions, node: Node, tail: ColumnsTail, time_attribute: str) -> str:
    """Translates the stream that ends at node to a query with the columns of tail.

    time_attribute names the column that becomes the query's event-time attribute; it is empty for none.
    """
    # The environment records for each operator whether a table reads it, so that execute() does not run that operator a second time.
    read_by_table = env._streams._operators
    read_by_table |= {operator: True for operator in upstream([node]) if operator in read_by_table}  # updates the dict in place
    return Planner(env._session, [node]).query(node, tail, time_attribute)


def _fields_table(env: StreamConversions, stream: DataStream, types: dict[str, str], rowtime_type: str, is_attribute: bool) -> Table:
    """Returns a table with a column for each field of the stream's records.

    types overrides the SQL types of some fields. Unless rowtime_type is empty, the table also has the column ROWTIME, of that SQL type.
    is_attribute makes that column the event-time attribute, with the stream's watermarks.
    """
    tail = fields_tail(stream.get_type(), types, rowtime_type)
    return Table(env._session, _to_sql(env, stream._node, tail, ROWTIME if is_attribute else ""))


def _is_source_watermark(expression: str) -> bool:
    """Returns whether a watermark expression is SOURCE_WATERMARK(), which keeps the watermarks that the stream already has."""
    return re.sub(r"[\s`()]", "", expression).upper() == "SOURCE_WATERMARK"


def _with_watermark(env: StreamConversions, table: Table, column: str, expression: str) -> Table:
    """Applies WATERMARK FOR column AS expression to a table. A query cannot declare a watermark, so the rows pass through a stream."""
    stream, tail = _stream_of(env, table), ColumnsTail([(c.name, c.sql) for c in table._columns], lambda row, _: tuple(row))
    if _is_source_watermark(expression):
        return Table(env._session, _to_sql(env, stream._node, tail, column))
    # Matches "column" or "column - INTERVAL 'n' UNIT". The groups are the column, n and the unit.
    found = re.fullmatch(
        r"\(?\s*`?([^`]+?)`?\s*(?:-\s*INTERVAL\s+'([\d.]+)'\s+(SECOND|MINUTE|HOUR|DAY)S?(?:\(.*?\))?)?\s*\)?", expression, re.I
    )
    if not found or found[1] != column:
        raise UnsupportedError(f"the watermark {expression} on a stream", f"use SOURCE_WATERMARK(), or {column} - INTERVAL 'n' SECOND")
    delay = round(float(found[2]) * _UNITS[found[3].upper()]) if found[2] else 0

    def timestamp(row: Any, _: int) -> int:
        return int(_TIMESTAMP.encode(row[column])) // 1000  # from microseconds to milliseconds

    # A stream's watermark is timestamp - delay - 1, while SQL's is timestamp - delay. Passing delay - 1 cancels the difference.
    stream = stream._then(AssignTimestamps(timestamp, delay - 1, idleness=0), stream.get_type())
    return Table(env._session, _to_sql(env, stream._node, tail, column))


def _with_schema(env: StreamConversions, stream: DataStream, schema: Any) -> Table:
    """Returns a stream as a table with the columns and the watermark of a Schema.

    A physical column is a field of the records, the metadata column "rowtime" is their timestamp, and a computed column is an expression
    over those. If the schema declares no physical column, the table begins with all fields of the records.
    """
    if schema._primary_key:
        note("the primary key in the schema of a stream has no effect")
    definitions = schema._definitions(env._session)  # as in CREATE TABLE: one for each column, then WATERMARK, then PRIMARY KEY
    physical = {c.name: c.definition for c in schema._columns if c.kind == "physical"}  # their SQL types
    metadata = [c for c in schema._columns if c.kind == "metadata"]
    if len(metadata) > 1 or not all(c.name == "rowtime" or "'rowtime'" in c.clause for c in metadata):
        raise ValueError("a stream has one metadata column: rowtime")

    watermark = ""  # its expression, as SQL
    if schema._watermark:
        column, _ = schema._watermark
        watermark = definitions[len(schema._columns)].removeprefix(f"WATERMARK FOR {quote(column)} AS ").strip()
    # WATERMARK FOR rowtime AS SOURCE_WATERMARK() keeps the stream's timestamps and watermarks. Any other is applied at the end.
    keeps_watermarks = bool(watermark) and _is_source_watermark(watermark) and [c.name for c in metadata] == [schema._watermark[0]]
    table = _fields_table(env, stream, physical, metadata[0].definition if metadata else "", keeps_watermarks)

    # The outer SELECT has the schema's columns. The inner one gives ROWTIME its declared name, which computed columns may refer to.
    select_list = [] if physical else [quote(c.name) for c in table._columns if c.name != ROWTIME]
    for c, line in zip(schema._columns, definitions):
        value = line.removeprefix(f"{quote(c.name)} AS ") if c.kind == "computed" else quote(c.name if c.kind == "physical" else ROWTIME)
        select_list.append(f"{value} AS {quote(c.name)}")
    metadata_alias = "".join(f", {quote(ROWTIME)} AS {quote(c.name)}" for c in metadata)
    stream_columns = ", ".join(quote(c.name) for c in table._columns)
    inner_query = f"SELECT {stream_columns}{metadata_alias} FROM ({table._sql(env._session)})"
    table = Table(env._session, f"SELECT {', '.join(select_list)} FROM ({inner_query})")
    return _with_watermark(env, table, schema._watermark[0], watermark) if watermark and not keeps_watermarks else table


def _with_fields(env: StreamConversions, stream: DataStream, fields: list[Any]) -> Table:
    """Returns a stream as a table with one column for each expression, such as col("a").alias("b") or col("t").rowtime.

    The expressions refer to the records' fields by name if the stream has all those names, and otherwise by position. A rowtime or
    proctime expression reads no field: its column has the record's timestamp, or the processing time.
    """
    # An expression is a tree: _op is its operator, _args are its operands, and _data has the name of a "col" or the names of an "as".
    items = []  # (the field's name, the column's name, the kind: "col", "rowtime" or "proctime")
    for e in fields:
        unaliased = e._args[0] if e._op == "as" else e
        field = unaliased._args[0] if unaliased._op in ("rowtime", "proctime") else unaliased
        if field._op != "col":
            raise UnsupportedError(f"the field {e} in from_data_stream", "describe the table with a Schema")
        items.append((field._data, e._data[0] if e._op == "as" else field._data, unaliased._op))
    has_rowtime = any(kind == "rowtime" for *_, kind in items)
    table = _fields_table(env, stream, types={}, rowtime_type="TIMESTAMP(3)" if has_rowtime else "", is_attribute=has_rowtime)
    stream_fields = [c.name for c in table._columns if c.name != ROWTIME]
    by_name = all(field in stream_fields for field, _, kind in items if kind == "col")
    columns = []
    for position, (field, name, kind) in enumerate(items):
        if kind != "col":
            value = quote(ROWTIME) if kind == "rowtime" else "PROCTIME()"
        elif by_name or position < len(stream_fields):
            value = quote(field if by_name else stream_fields[position])
        else:
            raise ValueError(f"{len(items)} names for the {len(stream_fields)} fields of the stream")
        columns.append(f"{value} AS {quote(name)}")
    return Table(env._session, f"SELECT {', '.join(columns)} FROM ({table._sql(env._session)})")


def _check_changelog(call: str, schema: Any, changelog_mode: Any) -> None:
    """Refuses the unsupported arguments of the method named call: any schema, and a changelog mode without UPDATE_BEFORE."""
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
        if len(fields_or_schema) == 1 and hasattr(type(fields_or_schema[0]), "_definitions"):  # a Schema
            return _with_schema(self, data_stream, fields_or_schema[0])
        if not fields_or_schema:
            return _fields_table(self, data_stream, types={}, rowtime_type="", is_attribute=False)
        return _with_fields(self, data_stream, [e for f in fields_or_schema for e in (_strings.parse(f) if isinstance(f, str) else [f])])

    def to_data_stream(self, table: Table) -> DataStream:
        """Returns the rows of a table that is not updating. A rowtime column gives them their timestamps."""
        return _stream_of(self, table)

    def from_changelog_stream(self, data_stream: DataStream, schema: Any = None, changelog_mode: Any = None) -> Table:
        """Returns an updating table, to which each Row is applied as the change of its RowKind. An update needs its UPDATE_BEFORE."""
        _check_changelog("from_changelog_stream", schema, changelog_mode)
        rows = data_stream.get_type()
        if not isinstance(rows, RowTypeInfo):
            raise TypeError(f"from_changelog_stream takes a stream of Types.ROW, not of {rows}")
        # The RowKind travels in an extra column, $op, which the SQL function FROM_CHANGELOG turns back into the kind of change.
        tail = ColumnsTail([*rows._columns(), ("$op", "STRING")], lambda row, _: (*row, row.get_row_kind().name))
        changes = _to_sql(self, data_stream._node, tail, time_attribute="")
        return Table(self._session, f"SELECT * FROM TABLE(FROM_CHANGELOG(input => TABLE ({changes}), op => DESCRIPTOR(`$op`)))")

    def to_changelog_stream(self, table: Table, target_schema: Any = None, changelog_mode: Any = None) -> DataStream:
        _check_changelog("to_changelog_stream", target_schema, changelog_mode)
        return _stream_of(self, table, changes=True)

    def to_append_stream(self, table: Table, type_info: TypeInformation) -> DataStream:
        return self.to_data_stream(table).map(lambda row: row, declared(type_info))

    def to_retract_stream(self, table: Table, type_info: TypeInformation) -> DataStream:
        """Returns the changes of a table as pairs (is_add, value of type_info). is_add is False for a retraction."""
        convert = declared(type_info)._converter() or (lambda row: row[0])  # a type without a converter takes the only column
        # The RowKinds 0 and 2 are INSERT and UPDATE_AFTER.
        return self.to_changelog_stream(table).map(lambda row: (row.get_row_kind().value in (0, 2), convert(row)))
