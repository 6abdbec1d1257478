"""Tables of Python's values: ``from_elements`` and ``from_pandas``. Their rows become a VALUES clause."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, time
from decimal import Decimal
from typing import Any

from weir._session import Session
from weir.common.types import Row, RowKind
from weir.table import _literals
from weir.table import types as t
from weir.table._scope import MoreRows, Scope
from weir.table.expression import Expression
from weir.table.table import Table

_DTYPES = {
    "bool": "BOOLEAN", "boolean": "BOOLEAN", "int8": "TINYINT", "int16": "SMALLINT", "int32": "INT", "int64": "BIGINT",
    "uint8": "SMALLINT", "uint16": "INT", "uint32": "BIGINT", "uint64": "DECIMAL(20, 0)", "float32": "FLOAT", "float64": "DOUBLE",
    "str": "STRING", "string": "STRING",
}  # fmt: skip

_PRECISIONS = {"s": 0, "ms": 3, "us": 6, "ns": 9}


def from_elements(session: Session, elements: Iterable[Any], schema: t.DataType | Sequence[str] | None) -> Table:
    rows = list(elements)
    if isinstance(schema, str):
        raise TypeError(f"the schema must be a list of names or a type, such as [{schema!r}]")
    if isinstance(schema, t.DataType) and not isinstance(schema, t.RowType):
        rows, schema = [(value,) for value in rows], t.RowType().add("value", schema)
    if rows and all(isinstance(row, Expression) for row in rows):
        return _from_expressions(session, rows, schema)
    if not isinstance(schema, t.RowType):
        if not rows:
            raise ValueError("cannot infer the types of a table without rows: pass a DataTypes.ROW as its schema")
        names = list(schema or ())
        if isinstance(rows[0], (Row, tuple, list)) and len(names) > len(rows[0]):
            raise ValueError(f"the schema has {len(names)} names, and the first row {len(rows[0])} values")
        inferred: t.DataType = t.NullType()
        for row in rows:
            inferred = _literals.merge(inferred, _literals.infer_row(row, names))
        assert isinstance(inferred, t.RowType)
        schema = inferred
    if changed := next((row for row in rows if isinstance(row, Row) and row.get_row_kind() != RowKind.INSERT), None):
        raise ValueError(f"from_elements takes inserted rows only, and {changed!r} is {changed.get_row_kind()}")
    return _table(session, [_literals.field_values(row, schema.names) for row in rows], schema)


def _from_expressions(session: Session, rows: list[Expression], schema: t.RowType | Sequence[str] | None) -> Table:
    scope, lines = Scope(session, []), []
    for row in rows:
        values = [scope.sql(value) for value in (row._args if row._op == "row" else [row])]
        if isinstance(schema, t.RowType) and len(values) == len(schema):
            values = [f"CAST({value} AS {field.data_type._sql()})" for value, field in zip(values, schema)]
        lines.append(f"({', '.join(values)})")
    names = schema.names if isinstance(schema, t.RowType) else schema or [f"f{i}" for i in range(len(values))]
    return Table(session, f"SELECT * FROM (VALUES {', '.join(lines)}) AS elements ({', '.join(map(t.quote, names))})")


def _table(session: Session, rows: Sequence[Sequence[Any]], schema: t.RowType) -> Table:
    for field in schema:
        if _literals.unknown(field.data_type):
            raise ValueError(f"cannot infer the type of {field.name} from None and empty values: pass a DataTypes.ROW as the schema")
    if len(set(schema.names)) != len(schema) or not schema.fields:
        raise ValueError(f"a table needs columns with distinct names, not {schema.names}")

    def line(number: int, row: Sequence[Any]) -> str:
        values = []
        for value, field in zip(row, schema.fields):
            try:
                sql = _literals.typed(value, field.data_type, exact=number == 1)
            except (TypeError, ValueError) as error:
                raise type(error)(f"row {number}, field {field.name}: {error}") from None
            # The first row decides the types, and a CASE without ELSE is nullable.
            values.append(f"CASE WHEN TRUE THEN {sql} END" if number == 1 and field.data_type._nullable else sql)
        return f"({', '.join(values)})"

    names = ", ".join(map(t.quote, schema.names))
    if not rows:
        nulls = ", ".join(f"CAST(NULL AS {field.data_type._sql()})" for field in schema)
        return Table(session, f"SELECT * FROM (VALUES ({nulls})) AS elements ({names}) WHERE FALSE")
    first, more = line(1, rows[0]), MoreRows("".join(f",\n{line(number, row)}" for number, row in enumerate(rows[1:], 2)))
    return Table(session, f"SELECT * FROM (VALUES {first}{more.marker}) AS elements ({names})", rows=[more])


def _type_of_series(series: Any, values: list[Any]) -> t.DataType:
    if sql := _DTYPES.get(str(series.dtype).lower()):
        return t.parse_type(sql)
    if series.dtype.kind == "M":
        return t.TimestampType(_PRECISIONS[getattr(series.dt, "unit", "ns")])
    present = [value for value in values if value is not None]
    if present and all(isinstance(value, Decimal) and value.is_finite() for value in present):
        scale = max(0, *(-value.as_tuple().exponent for value in present))
        return t.DecimalType(max(1, scale + max(0, *(value.adjusted() + 1 for value in present))), scale)
    if present and isinstance(present[0], (datetime, time)):
        return t.TimestampType(6) if isinstance(present[0], datetime) else t.TimeType(3)
    try:
        return _literals.infer_all(present)
    except TypeError as error:
        raise TypeError(f"column {series.name}: {error}") from None


def _values_of_series(series: Any, data_type: t.DataType | None, zone: str) -> list[Any]:
    """Returns Python's values, with None for NaN and NaT. As in PyFlink, times without a zone are in the session's."""
    if series.dtype.kind == "M":
        instants = isinstance(data_type, t.LocalZonedTimestampType)
        if instants and series.dt.tz is None:
            series = series.dt.tz_localize(zone)
        elif not instants and series.dt.tz is not None:
            series = series.dt.tz_convert(zone).dt.tz_localize(None)
    values = [None if missing else value for value, missing in zip(series.tolist(), series.isna().tolist())]
    if isinstance(data_type, t.IntegralType):  # pandas stores integers with NULLs as floats
        return [int(value) if isinstance(value, float) and value.is_integer() else value for value in values]
    return values


def from_pandas(session: Session, frame: Any, schema: t.RowType | Sequence[str] | Sequence[t.DataType] | None) -> Table:
    import pandas

    if not isinstance(frame, pandas.DataFrame):
        raise TypeError(f"from_pandas takes a pandas.DataFrame, not {type(frame).__name__}")
    if schema is not None and len(schema) != len(frame.columns):
        raise ValueError(f"the schema has {len(schema)} fields, and the DataFrame {len(frame.columns)} columns")
    fields, columns = [], []
    for (label, series), given in zip(frame.items(), [None] * len(frame.columns) if schema is None else schema):
        name = given.name if isinstance(given, t.RowField) else given if isinstance(given, str) else str(label)
        data_type = given.data_type if isinstance(given, t.RowField) else given if isinstance(given, t.DataType) else None
        columns.append(_values_of_series(series, data_type, session.time_zone()))
        fields.append(t.RowField(name, _type_of_series(series, columns[-1]) if data_type is None else data_type))
    return _table(session, list(zip(*columns)), t.RowType(fields))
