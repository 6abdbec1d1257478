"""The functions that build expressions, such as ``col``, ``lit`` and ``call``."""

from __future__ import annotations

from typing import Any

from weir.table import _literals
from weir.table.expression import Expression, JsonOnNull, SqlWriter, TimePointUnit, as_expression, function_call, given
from weir.table.types import DataType

# As in PyFlink, a star import leaves out json, which would hide the module of that name.
__all__ = [
    "CURRENT_RANGE", "CURRENT_ROW", "UNBOUNDED_RANGE", "UNBOUNDED_ROW", "and_", "array", "atan2", "call", "call_sql", "coalesce", "col",
    "concat", "concat_ws", "convert_tz", "current_database", "current_date", "current_time", "current_timestamp", "current_watermark",
    "date_format", "e", "from_unixtime", "if_then_else", "json_array", "json_array_agg", "json_object", "json_object_agg", "json_string",
    "lag", "lead", "lit", "local_time", "local_timestamp", "log", "map_", "map_from_arrays", "negative", "not_", "null_of", "or_", "pi",
    "rand", "rand_integer", "range_", "row", "row_interval", "source_watermark", "temporal_overlaps", "timestamp_diff", "to_date",
    "to_timestamp", "to_timestamp_ltz", "unix_timestamp", "uuid", "with_all_columns", "with_columns", "without_columns",
]  # fmt: skip


def _function(name: str, *args: Any) -> Expression:
    return Expression(name, name.upper(), given(*args))


def _keyword(name: str) -> Expression:
    return Expression(name.lower(), lambda *_: name)


def _joined(op: str, before: str, separator: str, after: str, args: list[Any]) -> Expression:
    return Expression(op, lambda scope, e: before + separator.join(map(scope.sql, e._args)) + after, args)


def _only_in(op: str, place: str, data: Any = None) -> Expression:
    def refuse(scope: SqlWriter, e: Expression) -> str:
        raise scope.error(f"{e} belongs in {place}")

    return Expression(op, refuse, data=data)


UNBOUNDED_ROW, UNBOUNDED_RANGE = _only_in("unboundedRow", "an Over window"), _only_in("unboundedRange", "an Over window")
CURRENT_ROW, CURRENT_RANGE = _only_in("currentRow", "an Over window"), _only_in("currentRange", "an Over window")


def col(name: str) -> Expression:
    """Refers to a column or a window by its name. ``col("*")`` stands for all columns."""
    if not isinstance(name, str):
        raise TypeError(f"col takes the name of a column, not {name!r}")
    return Expression("col", lambda scope, e: scope.reference(name), data=name)


def lit(v: Any, data_type: DataType | None = None) -> Expression:
    """Makes a literal. Without a type, an int is an INT if it fits, and a float is a DOUBLE."""
    if data_type is None:
        return as_expression(v)
    sql = _literals.typed(v, data_type)
    return Expression("lit", lambda *_: sql, data=v)


def null_of(data_type: DataType) -> Expression:
    return lit(None, data_type.nullable())


def call(f: Any, *args: Any) -> Expression:
    """Calls a built-in or registered function by its name, or a Python function that ``udf`` has wrapped."""
    if not isinstance(f, str) and not hasattr(f, "_register"):
        raise TypeError(f"call takes the name of a function, or the result of udf, udtf or udaf, not {f!r}")
    return function_call(f, *args)


def call_sql(sql_expression: str) -> Expression:
    """Embeds an expression that is written in SQL."""
    return Expression("sql", lambda *_: f"({sql_expression}\n)", data=sql_expression)


def row_interval(rows: int) -> Expression:
    """The size of a window as a number of rows."""
    return _only_in("rowInterval", "a window", rows)


def range_(start: str | int, end: str | int) -> Expression:
    """The columns from start to end, by their names or by their positions from 1."""
    return _only_in("rangeTo", "with_columns or without_columns", (start, end))


def with_all_columns() -> Expression:
    return col("*")


def with_columns(head: Any, *tails: Any) -> Expression:
    return Expression("withColumns", "", [head, *tails])


def without_columns(head: Any, *tails: Any) -> Expression:
    return Expression("withoutColumns", "", [head, *tails])


def and_(predicate0: Any, predicate1: Any, *predicates: Any) -> Expression:
    return _joined("and", "(", " AND ", ")", [predicate0, predicate1, *predicates])


def or_(predicate0: Any, predicate1: Any, *predicates: Any) -> Expression:
    return _joined("or", "(", " OR ", ")", [predicate0, predicate1, *predicates])


def not_(expression: Any) -> Expression:
    return ~as_expression(expression)


def if_then_else(condition: Any, if_true: Any, if_false: Any) -> Expression:
    return as_expression(condition).then(if_true, if_false)


def coalesce(*args: Any) -> Expression:
    return Expression("coalesce", "COALESCE", args)


def current_database() -> Expression:
    return _function("current_database")


def current_date() -> Expression:
    return _keyword("CURRENT_DATE")


def current_time() -> Expression:
    return _keyword("CURRENT_TIME")


def current_timestamp() -> Expression:
    return _keyword("CURRENT_TIMESTAMP")


def local_time() -> Expression:
    return _keyword("LOCALTIME")


def local_timestamp() -> Expression:
    return _keyword("LOCALTIMESTAMP")


def source_watermark() -> Expression:
    return call_sql("SOURCE_WATERMARK()")


def current_watermark(rowtimeAttribute: Any) -> Expression:
    return _function("current_watermark", rowtimeAttribute)


def to_date(date_str: Any, format: Any = None) -> Expression:
    return _function("to_date", date_str, format)


def to_timestamp(timestamp_str: Any, format: Any = None) -> Expression:
    return _function("to_timestamp", timestamp_str, format)


def to_timestamp_ltz(*args: Any) -> Expression:
    return _function("to_timestamp_ltz", *args)


def temporal_overlaps(left_time_point: Any, left_temporal: Any, right_time_point: Any, right_temporal: Any) -> Expression:
    args = [left_time_point, left_temporal, right_time_point, right_temporal]
    return Expression("temporalOverlaps", "(({0}, {1}) OVERLAPS ({2}, {3}))", args)


def date_format(timestamp: Any, format: Any) -> Expression:
    return _function("date_format", timestamp, format)


def timestamp_diff(time_point_unit: TimePointUnit, time_point1: Any, time_point2: Any) -> Expression:
    return Expression("timestampDiff", f"TIMESTAMPDIFF({time_point_unit.name}, {{0}}, {{1}})", [time_point1, time_point2])


def convert_tz(date_str: Any, tz_from: Any, tz_to: Any) -> Expression:
    return _function("convert_tz", date_str, tz_from, tz_to)


def from_unixtime(unixtime: Any, format: Any = None) -> Expression:
    return _function("from_unixtime", unixtime, format)


def unix_timestamp(date_str: Any = None, format: Any = None) -> Expression:
    return _function("unix_timestamp", date_str, format)


def array(head: Any, *tail: Any) -> Expression:
    return _joined("array", "ARRAY[", ", ", "]", [head, *tail])


def _row(scope: SqlWriter, e: Expression) -> str:
    """Writes a ROW with the field names f0, f1 and so on, where SQL would choose others."""
    sql = f"ROW({', '.join(map(scope.sql, e._args))})"
    if column := scope.describe(sql):
        return f"CAST({sql} AS ROW<{', '.join(f'f{i} {part.sql}' for i, part in enumerate(column.parts))}>)"
    return sql


def row(head: Any, *tail: Any) -> Expression:
    return Expression("row", _row, [head, *tail])


def map_(key: Any, value: Any, *tail: Any) -> Expression:
    return _joined("map", "MAP[", ", ", "]", [key, value, *tail])


def map_from_arrays(key: Any, value: Any) -> Expression:
    return _function("map_from_arrays", key, value)


def pi() -> Expression:
    return _function("pi")


def e() -> Expression:
    return _function("e")


def rand(seed: Any = None) -> Expression:
    return _function("rand", seed)


def rand_integer(bound: Any, seed: Any = None) -> Expression:
    return _function("rand_integer", *([bound] if seed is None else [seed, bound]))


def atan2(y: Any, x: Any) -> Expression:
    return _function("atan2", y, x)


def negative(v: Any) -> Expression:
    return -as_expression(v)


def log(v: Any, base: Any = None) -> Expression:
    return as_expression(v).log(base)


def concat(first: Any, *others: Any) -> Expression:
    return Expression("concat", "CONCAT", [first, *others])


def concat_ws(separator: Any, first: Any, *others: Any) -> Expression:
    return Expression("concat_ws", "CONCAT_WS", [separator, first, *others])


def uuid() -> Expression:
    return _function("uuid")


def json(value: Any) -> Expression:
    return _function("json", value)


def json_string(value: Any) -> Expression:
    return _function("json_string", value)


def json_object(on_null: JsonOnNull = JsonOnNull.NULL, *args: Any) -> Expression:
    if len(args) % 2:
        raise ValueError("json_object takes keys and values in pairs")
    pairs = ", ".join(f"KEY {{{i}}} VALUE {{{i + 1}}}" for i in range(0, len(args), 2))
    return Expression("jsonObject", f"JSON_OBJECT({pairs} {on_null.name} ON NULL)" if args else "JSON_OBJECT", args)


def json_array(on_null: JsonOnNull = JsonOnNull.ABSENT, *args: Any) -> Expression:
    return _joined("jsonArray", "JSON_ARRAY(", ", ", f" {on_null.name} ON NULL)" if args else ")", list(args))


def json_object_agg(on_null: JsonOnNull, key_expr: Any, value_expr: Any) -> Expression:
    form = f"JSON_OBJECTAGG(KEY {{0}} VALUE {{1}} {on_null.name} ON NULL)"
    return Expression("jsonObjectAgg", form, [key_expr, value_expr], aggregate=True)


def json_array_agg(on_null: JsonOnNull, item_expr: Any) -> Expression:
    return Expression("jsonArrayAgg", f"JSON_ARRAYAGG({{0}} {on_null.name} ON NULL)", [item_expr], aggregate=True)


def lag(expr: Any, offset: Any = 1, default: Any = None) -> Expression:
    return _function("lag", expr, offset, default)


def lead(expr: Any, offset: Any = 1, default: Any = None) -> Expression:
    return _function("lead", expr, offset, default)
