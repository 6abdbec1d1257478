"""Expressions as values. ``_scope.py`` writes them as SQL."""

from __future__ import annotations

import copy
from collections.abc import Callable, Sequence
from enum import Enum
from typing import Any, NoReturn, Protocol, Union

from weir._unsupported import UnsupportedError
from weir.table import _literals
from weir.table.table_schema import Column
from weir.table.types import DataType, DataTypes, parse_type, quote
from weir.util.exceptions import TableException


class SqlWriter(Protocol):
    """What an expression needs in order to write itself as SQL. ``Scope`` in ``_scope.py`` implements it."""

    def sql(self, e: Expression) -> str:
        """Writes an operand."""

    def reference(self, name: str) -> str:
        """Writes a reference to a column or a grouping key."""

    def subquery(self, table: Any) -> str:
        """Writes the query of a Table."""

    def bound(self, e: Expression) -> str:
        """Writes the start, the end or the time attribute of a group window."""

    def over(self, e: Expression) -> str:
        """Writes an aggregate with its OVER clause."""

    def field_name(self, e: Expression) -> str:
        """Returns the name of the field that a ``get`` reads."""

    def is_string(self, e: Expression) -> bool:
        """Reports whether an expression has a string type."""

    def describe(self, sql: str) -> Column | None:
        """Returns the type of a SQL expression, or None if it is invalid."""

    def error(self, message: str) -> TableException:
        """Returns an error that names the current operation."""


# How an expression is written in SQL: the name of a function, a template with {0}, {1} and so on, or a function that writes it.
Form = Union[str, Callable[[SqlWriter, "Expression"], str]]


class TimeIntervalUnit(Enum):
    YEAR, YEAR_TO_MONTH, QUARTER, MONTH, WEEK, DAY, DAY_TO_HOUR, DAY_TO_MINUTE, DAY_TO_SECOND = range(9)
    HOUR, SECOND, HOUR_TO_MINUTE, HOUR_TO_SECOND, MINUTE, MINUTE_TO_SECOND = range(9, 15)


class TimePointUnit(Enum):
    YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, QUARTER, WEEK, MILLISECOND, MICROSECOND = range(10)


class JsonType(Enum):
    VALUE, SCALAR, ARRAY, OBJECT = range(4)


class JsonExistsOnError(Enum):
    TRUE, FALSE, UNKNOWN, ERROR = range(4)


class JsonValueOnEmptyOrError(Enum):
    NULL, ERROR, DEFAULT = range(3)


class JsonQueryWrapper(Enum):
    WITHOUT_ARRAY, CONDITIONAL_ARRAY, UNCONDITIONAL_ARRAY = range(3)


class JsonQueryOnEmptyOrError(Enum):
    NULL, EMPTY_ARRAY, EMPTY_OBJECT, ERROR = range(4)


class JsonOnNull(Enum):
    NULL, ABSENT = range(2)


def as_expression(value: Any) -> Expression:
    """Returns an expression as it is, and any other value as a literal."""
    if isinstance(value, Expression):
        return value
    sql = _literals.literal(value)
    return Expression("lit", lambda *_: f"({sql})" if sql.startswith("-") else sql, data=value)


def given(*args: Any) -> list[Any]:
    """Drops the optional arguments at the end that are None."""
    rest = list(args)
    while rest and rest[-1] is None:
        rest.pop()
    return rest


def _property(op: str, form: Form = "", aggregate: bool = False) -> Any:
    return property(lambda self: Expression(op, form or op.upper(), [self], aggregate=aggregate))


def _operator(op: str, form: Form, reverse: bool = False) -> Callable[[Expression, Any], Expression]:
    return lambda self, other: Expression(op, form, [other, self] if reverse else [self, other])


def _unit(unit: str, milliseconds: int = 0, months: int = 0) -> Any:
    def interval(self: Expression) -> Expression:
        count = self._data if self._op == "lit" and isinstance(self._data, int) else None
        n = 1 if count is None else count
        sql = f"INTERVAL '{n * months}' MONTH" if months else _literals.interval(n * milliseconds)
        return Expression(unit, f"({{0}} * {sql})" if count is None else lambda *_: sql, [self])

    return property(interval)


def _plus(scope: SqlWriter, e: Expression) -> str:
    if not scope.is_string(e):
        return "({} + {})".format(*map(scope.sql, e._args))
    return "({} || {})".format(*(scope.sql(a) if scope.is_string(a) else f"CAST({scope.sql(a)} AS STRING)" for a in e._args))


def _in(scope: SqlWriter, e: Expression) -> str:
    first, *others = map(scope.sql, e._args)
    return f"({first} IN ({', '.join(others) if others else scope.subquery(e._data)}))"


class Expression:
    """A column, a literal or a call. Operators build new expressions: write ``&``, ``|`` and ``~`` for AND, OR and NOT."""

    def __init__(self, op: str, form: Form, args: Sequence[Any] = (), data: Any = None, aggregate: bool = False) -> None:
        self._op, self._form, self._data, self._aggregate = op, form, data, aggregate
        self._args = [as_expression(arg) for arg in args]
        self._distinct = False

    def _with(self, **changes: Any) -> Expression:
        changed = copy.copy(self)
        vars(changed).update(changes)
        return changed

    def _call(self, op: str, *args: Any, form: Form = "") -> Expression:
        return Expression(op, form or op.upper(), [self, *given(*args)])

    def __class_getitem__(cls, item: object) -> type[Expression]:
        return cls

    def __str__(self) -> str:
        if self._op == "col":
            return str(self._data)
        if self._op == "lit":
            return _literals.string(self._data) if isinstance(self._data, str) else str(self._data)
        details = {"as": self._data, "get": [self._data], "cast": [self._data], "sql": [self._data]}.get(self._op) or ()
        name = getattr(self._data, "_name", self._data) if self._op == "call" else self._op
        return f"{name}({', '.join([*map(str, self._args), *map(repr, details)])})"

    __repr__ = __str__

    def __getattr__(self, name: str) -> Expression:
        if name.startswith("_"):
            raise AttributeError(name)
        return self.get(name)

    def __call__(self, *args: object, **kwargs: object) -> NoReturn:
        if self._op == "get":  # __getattr__ took an unknown method for a field
            raise UnsupportedError(f"Expression.{self._data}", "write it in SQL with call_sql")
        raise TypeError(f"{self} is an expression and cannot be called: drop the parentheses")

    def __iter__(self) -> NoReturn:
        raise TypeError(f"cannot iterate over the expression {self}")

    # Operators.

    __eq__ = _operator("equals", "({0} = {1})")  # type: ignore[assignment]
    __ne__ = _operator("notEquals", "({0} <> {1})")  # type: ignore[assignment]
    __lt__, __le__ = _operator("lessThan", "({0} < {1})"), _operator("lessThanOrEqual", "({0} <= {1})")
    __gt__, __ge__ = _operator("greaterThan", "({0} > {1})"), _operator("greaterThanOrEqual", "({0} >= {1})")
    __and__, __rand__ = _operator("and", "({0} AND {1})"), _operator("and", "({0} AND {1})", True)
    __or__, __ror__ = _operator("or", "({0} OR {1})"), _operator("or", "({0} OR {1})", True)
    __add__, __radd__ = _operator("plus", _plus), _operator("plus", _plus, True)
    __sub__, __rsub__ = _operator("minus", "({0} - {1})"), _operator("minus", "({0} - {1})", True)
    __mul__, __rmul__ = _operator("times", "({0} * {1})"), _operator("times", "({0} * {1})", True)
    __truediv__, __rtruediv__ = _operator("divide", "({0} / {1})"), _operator("divide", "({0} / {1})", True)
    __mod__, __rmod__ = _operator("mod", "MOD"), _operator("mod", "MOD", True)
    __pow__, __rpow__ = _operator("power", "POWER"), _operator("power", "POWER", True)

    def __invert__(self) -> Expression:
        return self._call("not", form="(NOT {0})")

    def __neg__(self) -> Expression:
        return self._call("minusPrefix", form="(-{0})")

    def __abs__(self) -> Expression:
        return self._call("abs")

    def __getitem__(self, index: Any) -> Expression:
        return self.at(index)

    # Names, types and order.

    def alias(self, name: str, *extra_names: str) -> Expression:
        """Names a column, or the several columns of a table function or of a ROW."""
        return Expression("as", "{0}", self._args if self._op == "as" else [self], [name, *extra_names])

    def as_argument(self, name: str) -> Expression:
        return Expression("argument", lambda scope, e: f"{quote(name)} => {scope.sql(e._args[0])}", [self])

    def cast(self, data_type: DataType) -> Expression:
        return self._cast("CAST", data_type)

    def try_cast(self, data_type: DataType) -> Expression:
        return self._cast("TRY_CAST", data_type)

    def _cast(self, function: str, data_type: DataType) -> Expression:
        target = parse_type(data_type)._sql()
        return Expression(function.lower(), lambda scope, e: f"{function}({scope.sql(e._args[0])} AS {target})", [self], target)

    asc, desc = _property("asc", "{0} ASC"), _property("desc", "{0} DESC")

    # Conditions.

    is_null, is_not_null = _property("isNull", "({0} IS NULL)"), _property("isNotNull", "({0} IS NOT NULL)")
    is_true, is_not_true = _property("isTrue", "({0} IS TRUE)"), _property("isNotTrue", "({0} IS NOT TRUE)")
    is_false, is_not_false = _property("isFalse", "({0} IS FALSE)"), _property("isNotFalse", "({0} IS NOT FALSE)")

    def between(self, lower_bound: Any, upper_bound: Any) -> Expression:
        return Expression("between", "({0} BETWEEN {1} AND {2})", [self, lower_bound, upper_bound])

    def not_between(self, lower_bound: Any, upper_bound: Any) -> Expression:
        return Expression("notBetween", "({0} NOT BETWEEN {1} AND {2})", [self, lower_bound, upper_bound])

    def then(self, if_true: Any, if_false: Any) -> Expression:
        return Expression("ifThenElse", "CASE WHEN {0} THEN {1} ELSE {2} END", [self, if_true, if_false])

    def if_null(self, null_replacement: Any) -> Expression:
        return Expression("ifNull", "IFNULL", [self, null_replacement])

    def in_(self, first_element_or_table: Any, *remaining_elements: Any) -> Expression:
        """Tests for one of the values, or for a row of a table with one column."""
        if hasattr(type(first_element_or_table), "execute_insert"):
            return Expression("in", _in, [self], first_element_or_table)
        return Expression("in", _in, [self, first_element_or_table, *remaining_elements])

    # Aggregates and windows.

    sum, sum0 = _property("sum", aggregate=True), _property("sum0", "COALESCE(SUM({0}), 0)", aggregate=True)
    min, max = _property("min", aggregate=True), _property("max", aggregate=True)
    count, avg = _property("count", aggregate=True), _property("avg", aggregate=True)
    first_value, last_value = _property("first_value", aggregate=True), _property("last_value", aggregate=True)
    stddev_pop, stddev_samp = _property("stddev_pop", aggregate=True), _property("stddev_samp", aggregate=True)
    var_pop, var_samp = _property("var_pop", aggregate=True), _property("var_samp", aggregate=True)
    collect, array_agg = _property("collect", aggregate=True), _property("array_agg", aggregate=True)

    def list_agg(self, separator: Any = None) -> Expression:
        return Expression("listAgg", "LISTAGG", given(self, separator), aggregate=True)

    def percentile(self, percentage: Any, frequency: Any = None) -> Expression:
        return Expression("percentile", "PERCENTILE", given(self, percentage, frequency), aggregate=True)

    @property
    def distinct(self) -> Expression:
        """Makes an aggregate take each value once, as in ``col("a").count.distinct``."""
        if not self._aggregate and self._op != "call":
            raise TypeError(f"distinct follows an aggregate, as in col('a').count.distinct, and {self} is none")
        if "{" in str(self._form):
            raise UnsupportedError(f"distinct of {self._op}", "aggregate the result of Table.distinct")
        return self._with(_distinct=True, _aggregate=True)

    def over(self, alias: Expression | str) -> Expression:
        """Computes an aggregate over a window that ``Table.over_window`` has declared."""
        return Expression("over", lambda scope, e: scope.over(e), [self], name_of(alias))

    start, end = _property("start", lambda scope, e: scope.bound(e)), _property("end", lambda scope, e: scope.bound(e))
    rowtime, proctime = _property("rowtime", lambda scope, e: scope.bound(e)), _property("proctime", lambda scope, e: scope.bound(e))

    # Numbers.

    abs, sign, sqrt, exp, ln, log2, log10 = map(_property, ["abs", "sign", "sqrt", "exp", "ln", "log2", "log10"])
    sin, cos, tan, cot, asin, acos, atan = map(_property, ["sin", "cos", "tan", "cot", "asin", "acos", "atan"])
    sinh, cosh, tanh, degrees, radians, bin, hex, unhex = map(
        _property, ["sinh", "cosh", "tanh", "degrees", "radians", "bin", "hex", "unhex"]
    )

    def log(self, base: Any = None) -> Expression:
        return Expression("log", "LOG", [self] if base is None else [base, self])

    def round(self, places: Any) -> Expression:
        return self._call("round", places)

    def truncate(self, n: Any = 0) -> Expression:
        return self._call("truncate", n)

    def floor(self, time_interval_unit: TimeIntervalUnit | None = None) -> Expression:
        return self._call("floor", form=f"FLOOR({{0}} TO {time_interval_unit.name})" if time_interval_unit else "")

    def ceil(self, time_interval_unit: TimeIntervalUnit | None = None) -> Expression:
        return self._call("ceil", form=f"CEIL({{0}} TO {time_interval_unit.name})" if time_interval_unit else "")

    # Strings.

    upper_case, lower_case, init_cap = _property("upper"), _property("lower"), _property("initcap")
    char_length, reverse, ascii, chr = map(_property, ["char_length", "reverse", "ascii", "chr"])
    from_base64, to_base64 = _property("from_base64"), _property("to_base64")
    md5, sha1, sha224, sha256, sha384, sha512 = map(_property, ["md5", "sha1", "sha224", "sha256", "sha384", "sha512"])

    def sha2(self, hash_length: Any) -> Expression:
        return self._call("sha2", hash_length)

    def concat(self, other: Any) -> Expression:
        return self._call("concat", other)

    def starts_with(self, start_expr: Any) -> Expression:
        return self._call("startsWith", start_expr)

    def ends_with(self, end_expr: Any) -> Expression:
        return self._call("endsWith", end_expr)

    def substring(self, begin_index: Any, length: Any = None) -> Expression:
        return self._call("substring", begin_index, length)

    def substr(self, begin_index: Any, length: Any = None) -> Expression:
        return self._call("substr", begin_index, length)

    def _trim(self, side: str, character: Any) -> Expression:
        return self._call("trim", " " if character is None else character, form=f"TRIM({side} {{1}} FROM {{0}})")

    def trim(self, character: Any = None) -> Expression:
        return self._trim("BOTH", character)

    def trim_leading(self, character: Any = None) -> Expression:
        return self._trim("LEADING", character)

    def trim_trailing(self, character: Any = None) -> Expression:
        return self._trim("TRAILING", character)

    def ltrim(self, trim_str: Any = None) -> Expression:
        return self._call("ltrim", trim_str)

    def rtrim(self, trim_str: Any = None) -> Expression:
        return self._call("rtrim", trim_str)

    def btrim(self, trim_str: Any = None) -> Expression:
        return self._call("btrim", trim_str)

    def replace(self, search: Any, replacement: Any) -> Expression:
        return self._call("replace", search, replacement)

    def translate(self, from_str: Any, to_str: Any) -> Expression:
        return self._call("translate", from_str, to_str)

    def like(self, pattern: Any, escape: Any = None) -> Expression:
        return self._call("like", pattern, escape, form="({0} LIKE {1})" if escape is None else "({0} LIKE {1} ESCAPE {2})")

    def similar(self, pattern: Any) -> Expression:
        return self._call("similar", pattern, form="({0} SIMILAR TO {1})")

    def position(self, haystack: Any) -> Expression:
        return self._call("position", haystack, form="POSITION({0} IN {1})")

    def lpad(self, length: Any, pad: Any) -> Expression:
        return self._call("lpad", length, pad)

    def rpad(self, length: Any, pad: Any) -> Expression:
        return self._call("rpad", length, pad)

    def overlay(self, new_string: Any, starting: Any, length: Any = None) -> Expression:
        form = "OVERLAY({0} PLACING {1} FROM {2}" + (")" if length is None else " FOR {3})")
        return self._call("overlay", new_string, starting, length, form=form)

    def regexp(self, regex: Any) -> Expression:
        return self._call("regexp", regex)

    def regexp_count(self, regex: Any) -> Expression:
        return self._call("regexp_count", regex)

    def regexp_replace(self, regex: Any, replacement: Any) -> Expression:
        return self._call("regexp_replace", regex, replacement)

    def regexp_extract(self, regex: Any, extract_index: Any = None) -> Expression:
        return self._call("regexp_extract", regex, extract_index)

    def regexp_extract_all(self, regex: Any, extract_index: Any = None) -> Expression:
        return self._call("regexp_extract_all", regex, extract_index)

    def regexp_instr(self, regex: Any) -> Expression:
        return self._call("regexp_instr", regex)

    def regexp_substr(self, regex: Any) -> Expression:
        return self._call("regexp_substr", regex)

    def decode(self, charset: Any) -> Expression:
        return self._call("decode", charset)

    def encode(self, charset: Any) -> Expression:
        return self._call("encode", charset)

    def left(self, length: Any) -> Expression:
        return self._call("left", length)

    def right(self, length: Any) -> Expression:
        return self._call("right", length)

    def instr(self, s: Any) -> Expression:
        return self._call("instr", s)

    def locate(self, s: Any, pos: Any = None) -> Expression:
        return self._call("locate", s, pos)

    def url_decode(self) -> Expression:
        return self._call("url_decode")

    def url_encode(self) -> Expression:
        return self._call("url_encode")

    def inet_aton(self) -> Expression:
        return self._call("inet_aton")

    def inet_ntoa(self) -> Expression:
        return self._call("inet_ntoa")

    def parse_url(self, part_to_extract: Any, key: Any = None) -> Expression:
        return self._call("parse_url", part_to_extract, key)

    def printf(self, *obj: Any) -> Expression:
        return self._call("printf", *obj)

    def repeat(self, n: Any) -> Expression:
        return self._call("repeat", n)

    def split(self, delimiter: Any) -> Expression:
        return self._call("split", delimiter)

    def split_index(self, separator: Any, index: Any) -> Expression:
        return self._call("split_index", separator, index)

    def str_to_map(self, list_delimiter: Any = None, key_value_delimiter: Any = None) -> Expression:
        if list_delimiter is None or key_value_delimiter is None:
            return self._call("str_to_map")
        return self._call("str_to_map", list_delimiter, key_value_delimiter)

    def elt(self, expr: Any, *exprs: Any) -> Expression:
        return self._call("elt", expr, *exprs)

    # Times.

    to_date = property(lambda self: self.cast(DataTypes.DATE()))
    to_time = property(lambda self: self.cast(DataTypes.TIME()))
    to_timestamp = property(lambda self: self.cast(DataTypes.TIMESTAMP(3)))
    year = years = _unit("years", months=12)
    quarter = quarters = _unit("quarters", months=3)
    month = months = _unit("months", months=1)
    week = weeks = _unit("weeks", 7 * 86_400_000)
    day = days = _unit("days", 86_400_000)
    hour = hours = _unit("hours", 3_600_000)
    minute = minutes = _unit("minutes", 60_000)
    second = seconds = _unit("seconds", 1000)
    milli = millis = _unit("millis", 1)

    def extract(self, time_interval_unit: TimeIntervalUnit) -> Expression:
        return self._call("extract", form=f"EXTRACT({time_interval_unit.name} FROM {{0}})")

    # Rows, arrays and maps.

    flatten = _property("flatten")
    cardinality, element = _property("cardinality"), _property("element")
    map_keys, map_values, map_entries = map(_property, ["map_keys", "map_values", "map_entries"])

    def get(self, name_or_index: str | int) -> Expression:
        """Returns a field of a ROW. Positions count from 0."""
        return Expression("get", lambda scope, e: f"({scope.sql(e._args[0])}).{quote(scope.field_name(e))}", [self], name_or_index)

    def at(self, index: Any) -> Expression:
        """Returns an element of an array, counted from 1, or the value of a map's key."""
        return self._call("at", index, form="({0})[{1}]")

    def array_append(self, addition: Any) -> Expression:
        return Expression("array_append", "ARRAY_APPEND", [self, addition])

    def array_prepend(self, addition: Any) -> Expression:
        return Expression("array_prepend", "ARRAY_PREPEND", [self, addition])

    def array_contains(self, needle: Any) -> Expression:
        return Expression("array_contains", "ARRAY_CONTAINS", [self, needle])

    def array_position(self, needle: Any) -> Expression:
        return Expression("array_position", "ARRAY_POSITION", [self, needle])

    def array_remove(self, needle: Any) -> Expression:
        return Expression("array_remove", "ARRAY_REMOVE", [self, needle])

    def array_distinct(self) -> Expression:
        return self._call("array_distinct")

    def array_reverse(self) -> Expression:
        return self._call("array_reverse")

    def array_slice(self, start_offset: Any, end_offset: Any = None) -> Expression:
        return self._call("array_slice", start_offset, end_offset)

    def array_sort(self, ascending_order: Any = None, null_first: Any = None) -> Expression:
        return self._call("array_sort", True if ascending_order is None else ascending_order, null_first)

    def array_union(self, array: Any) -> Expression:
        return self._call("array_union", array)

    def array_except(self, array: Any) -> Expression:
        return self._call("array_except", array)

    def array_intersect(self, array: Any) -> Expression:
        return self._call("array_intersect", array)

    def array_concat(self, *arrays: Any) -> Expression:
        return self._call("array_concat", *arrays)

    def array_max(self) -> Expression:
        return self._call("array_max")

    def array_min(self) -> Expression:
        return self._call("array_min")

    def array_join(self, delimiter: Any, null_replacement: Any = None) -> Expression:
        return self._call("array_join", delimiter, null_replacement)

    def map_union(self, *maps: Any) -> Expression:
        return self._call("map_union", *maps)

    # JSON.

    def is_json(self, json_type: JsonType | None = None) -> Expression:
        return self._call("isJson", form=f"({{0}} IS JSON {(json_type or JsonType.VALUE).name})")

    def json_exists(self, path: str, on_error: JsonExistsOnError | None = None) -> Expression:
        return self._call("jsonExists", path, form=f"JSON_EXISTS({{0}}, {{1}} {(on_error or JsonExistsOnError.FALSE).name} ON ERROR)")

    def json_value(
        self,
        path: str,
        returning_type: DataType | None = None,
        on_empty: JsonValueOnEmptyOrError = JsonValueOnEmptyOrError.NULL,
        default_on_empty: Any = None,
        on_error: JsonValueOnEmptyOrError = JsonValueOnEmptyOrError.NULL,
        default_on_error: Any = None,
    ) -> Expression:
        # NULL is the default, and after a type it would be read as a part of that.
        empty = {"NULL": "", "ERROR": "ERROR ON EMPTY", "DEFAULT": "DEFAULT {2} ON EMPTY"}[on_empty.name]
        error = {"NULL": "", "ERROR": "ERROR ON ERROR", "DEFAULT": "DEFAULT {3} ON ERROR"}[on_error.name]
        returning = "STRING" if returning_type is None else returning_type._sql()
        form = f"JSON_VALUE({{0}}, {{1}} RETURNING {returning} {empty} {error})"
        return Expression("jsonValue", form, [self, path, default_on_empty, default_on_error])

    def json_query(
        self,
        path: str,
        wrapping_behavior: JsonQueryWrapper = JsonQueryWrapper.WITHOUT_ARRAY,
        on_empty: JsonQueryOnEmptyOrError = JsonQueryOnEmptyOrError.NULL,
        on_error: JsonQueryOnEmptyOrError = JsonQueryOnEmptyOrError.NULL,
    ) -> Expression:
        wrapper = ("" if wrapping_behavior == JsonQueryWrapper.WITHOUT_ARRAY else "WITH ") + wrapping_behavior.name
        clauses = f"{wrapper} WRAPPER {on_empty.name} ON EMPTY {on_error.name} ON ERROR".replace("_", " ")
        return self._call("jsonQuery", path, form=f"JSON_QUERY({{0}}, {{1}} {clauses})")

    def json_quote(self) -> Expression:
        return self._call("json_quote")

    def json_unquote(self) -> Expression:
        return self._call("json_unquote")


def name_of(alias: Expression | str) -> str:
    """Returns the name in ``"w"`` or ``col("w")``."""
    if isinstance(alias, Expression) and alias._op not in ("col", "lit"):
        raise TypeError(f"expected a name, not {alias}")
    return str(alias._data if isinstance(alias, Expression) else alias)


def function_call(function: Any, *args: Any) -> Expression:
    """Returns a call of a function by its name, or of what ``udf`` and the like return, which is registered when a table uses it."""
    return Expression("call", "", args, function, aggregate=getattr(function, "_kind", "") in ("aggregate", "table_aggregate"))
