"""Tables and their relational operations. Each operation writes a SQL query, which the engine checks at once."""

from __future__ import annotations

import itertools
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from weir._session import Checked, Session, quote_path
from weir._unsupported import UnsupportedError
from weir.common.types import RowKind
from weir.table._scope import BOUNDS, MoreRows, Scope, Subquery, aggregates
from weir.table.explain_detail import ExplainDetail, detail_list
from weir.table.expression import Expression, function_call, name_of
from weir.table.expressions import col
from weir.table.table_descriptor import TableDescriptor
from weir.table.table_pipeline import TablePipeline
from weir.table.table_result import TableResult
from weir.table.table_schema import Column, ResolvedSchema, TableSchema
from weir.table.types import quote
from weir.table.window import GroupWindow, OverWindow
from weir.util.exceptions import TableException

_unnamed = itertools.count()

_DTYPES = {"TINYINT": "int8", "SMALLINT": "int16", "INT": "int32", "BIGINT": "int64", "FLOAT": "float32", "DOUBLE": "float64"}

# The name of a function's result in the queries that take it apart.
_RESULT = "$result"


class _Sorting(NamedTuple):
    """The order of a table. SQL ignores the ORDER BY of a subquery, so later operations are applied to rows, and sorted again."""

    rows: str  # a query with the columns of the table, followed by the keys
    keys: list[str]  # the names of these
    clause: str
    limited: bool  # an offset or a limit has chosen the rows


class Table:
    """A query that has been checked, and not run yet. Its text is the name of a view, for use in other statements."""

    def __init__(self, session: Session, query: str, rows: Sequence[MoreRows] = (), unchecked: str = "") -> None:
        """Checks query. A sort is valid in streaming mode only once it has a limit, so it is passed as unchecked."""
        self._session, self._query, self._view, self._rows = session, Checked(session, query, "query"), "", list(rows)
        self._columns = [Column(c) for c in self._query.described["columns"]]
        self._text: str = self._query.described["statement"] + unchecked
        # Filters, joins and the SELECT that follows them share one FROM clause, as they would in SQL that is written by hand.
        self._from, self._where = f"(\n{self._text}\n)", list[str]()
        self._order: list[Expression] = []
        self._sorting: _Sorting | None = None
        self._limit: tuple[str, int, int | None] | None = None  # the query before OFFSET and LIMIT, and these two

    def __str__(self) -> str:
        if not self._view:
            name = f"UnnamedTable${next(_unnamed)}"
            self._session.execute(f"CREATE TEMPORARY VIEW {quote(name)} AS\n{self._sql()}")
            self._view = name
        return self._view

    def __getattr__(self, name: str) -> Expression:
        if name.startswith("_") and "_columns" not in vars(self):
            raise AttributeError(name)
        if name in self._names():
            return col(name)
        if name in ("to_changelog", "from_changelog", "create_temporal_table_function"):
            raise UnsupportedError(f"Table.{name}")
        raise AttributeError(f"the table has no column {name}: its columns are {', '.join(self._names())}")

    def _names(self) -> list[str]:
        return [column.name for column in self._columns]

    def _sql(self, session: Session | None = None) -> str:
        """Returns the query to run."""
        self._query.sql(session or self._session)
        text = self._text
        for rows in self._rows:
            text = text.replace(rows.marker, rows.sql)
        return text

    def _source(self) -> str:
        return f"FROM {self._from}" + ("\nWHERE " + "\nAND ".join(self._where) if self._where else "")

    def _scope(self, operation: str) -> Scope:
        return Scope(self._session, self._columns, self._source(), operation)

    def _derive(self, scope: Scope, query: str, *others: Table, unchecked: str = "") -> Table:
        inputs: list[Subquery] = [self, *others, *scope.inputs]
        try:
            for table in inputs:
                table._query.sql(self._session)
            return Table(self._session, query, list({id(rows): rows for table in inputs for rows in table._rows}.values()), unchecked)
        except TableException as error:
            raise scope.error(re.sub(r"^line \d+, column \d+: ", "", str(error))) from None

    def _open(self, scope: Scope, from_: str, where: list[str], *others: Table) -> Table:
        """Returns all columns of a FROM clause that later operations can extend."""
        conditions = "\nWHERE " + "\nAND ".join(where) if where else ""
        table = self._derive(scope, f"SELECT * FROM {from_}{conditions}", *others)
        table._from, table._where = from_, where
        return table

    def _keeps_order(self) -> bool:
        return bool(self._order) and not self._session.is_streaming()

    def _sorted(self, table: Table, items: str, where: str = "") -> Table:
        """Gives the order of this table to the result of a projection or a filter."""
        if self._sorting is None:
            return table
        rows = f"SELECT\n{items},\n{', '.join(self._sorting.keys)}\nFROM (\n{self._sorting.rows}\n){where}"
        query = f"SELECT {', '.join(map(quote, table._names()))} FROM (\n{rows}\n){self._sorting.clause}"
        try:
            self._session.describe(f"{query}\nLIMIT 1")
        except TableException:
            return table  # a function turned out to be an aggregate
        table._sorting = self._sorting._replace(rows=rows)
        table._limit = (query, 0, None)
        if not self._keeps_order() and not (self._sorting.limited and self._session.is_streaming()):  # a changelog has no order
            table._text = query
        return table

    def _project(self, scope: Scope, fields: Sequence[Expression]) -> Table:
        items = scope.items(fields)
        table = self._projected(scope, items, fields)
        return table if scope.overs or any(map(aggregates, fields)) else self._sorted(table, items)

    def _projected(self, scope: Scope, items: str, fields: Sequence[Expression]) -> Table:
        query = f"SELECT\n{items}\n"
        if self._keeps_order() and not scope.overs and not any(map(aggregates, fields)):
            scope.qualifier, scope.source = "`$sorted`.", f"FROM (\n{self._text}\n) AS `$sorted`"
            try:
                return self._derive(scope, f"{query}{scope.source}\nORDER BY {', '.join(_sort_key(scope, e) for e in self._order)}")
            except TableException:
                pass  # a function turned out to be an aggregate, or the next attempt reports the mistake
        return self._derive(scope, query + self._source())

    # Columns and rows.

    def select(self, *fields: Expression | str) -> Table:
        scope = self._scope("select")
        return self._project(scope, scope.resolve(fields))

    def alias(self, field: str, *fields: str) -> Table:
        """Renames the first columns."""
        scope = self._scope("alias")
        names = [field, *fields] if fields or len(self._columns) == 1 else [name.strip() for name in name_of(field).split(",")]
        if len(names) > len(self._columns):
            raise scope.error(f"{len(names)} names for the {len(self._columns)} columns {', '.join(self._names())}")
        names = [*map(name_of, names), *self._names()[len(names) :]]
        return self._project(scope, [col(old).alias(new) for old, new in zip(self._names(), names)])

    def _added(self, scope: Scope, fields: Sequence[Any]) -> list[Expression]:
        added = scope.resolve(fields)
        for field in added:
            if aggregates(field):
                raise scope.error(f"{field} is an aggregate: use group_by and select, or over_window")
        return added

    def add_columns(self, *fields: Expression | str) -> Table:
        scope = self._scope("add_columns")
        return self._project(scope, [*map(col, self._names()), *self._added(scope, fields)])

    def add_or_replace_columns(self, *fields: Expression | str) -> Table:
        scope = self._scope("add_or_replace_columns")
        columns: dict[object, Expression] = {name: col(name) for name in self._names()}
        for position, field in enumerate(self._added(scope, fields)):
            columns[scope.names([field])[0] if field._op in ("as", "col") else position] = field
        return self._project(scope, list(columns.values()))

    def rename_columns(self, *fields: Expression | str) -> Table:
        scope = self._scope("rename_columns")
        columns = {name: col(name) for name in self._names()}
        for field in scope.resolve(fields):
            if field._op != "as" or field._args[0]._op != "col":
                raise scope.error(f"{field} is not of the form col('old').alias('new')")
            columns[scope.column(field._args[0]._data).name] = field
        return self._project(scope, list(columns.values()))

    def drop_columns(self, *fields: Expression | str) -> Table:
        scope = self._scope("drop_columns")
        dropped = [scope.column(name_of(field)).name for field in scope.resolve(fields)]
        return self._project(scope, [col(name) for name in self._names() if name not in dropped])

    def filter(self, predicate: Expression | str) -> Table:
        scope = self._scope("filter")
        condition = scope.sql(scope.resolve_one(predicate))
        table = self._open(scope, self._from, [*self._where, condition])
        if self._keeps_order():
            return table.order_by(*self._order)
        return self._sorted(table, ", ".join(map(quote, self._names())), f"\nWHERE {condition}")

    where = filter

    def distinct(self) -> Table:
        return self._derive(self._scope("distinct"), f"SELECT DISTINCT * {self._source()}")

    # Groups and windows.

    def group_by(self, *fields: Expression | str) -> GroupedTable:
        return GroupedTable(self, fields)

    def window(self, window: GroupWindow) -> GroupWindowedTable:
        if not isinstance(window, GroupWindow) or window._time is None or not window._name:
            raise TableException("window takes a complete window, such as Tumble.over(lit(5).minutes).on(col('ts')).alias('w')")
        return GroupWindowedTable(self, window)

    def over_window(self, *over_windows: OverWindow) -> OverWindowedTable:
        return OverWindowedTable(self, over_windows)

    # Joins.

    def _joinable(self) -> str:
        return f"(\n{self._text}\n)" if self._where else self._from

    def _join(self, operation: str, kind: str, right: str, columns: list[Column], predicate: Any, *others: Table) -> Table:
        if shared := [column.name for column in columns if column.name in self._names()]:
            raise TableException(f"{operation}: both sides have the columns {', '.join(shared)}: rename those of one side with alias")
        from_ = f"{self._joinable()}\n{kind} JOIN {right}"
        scope = Scope(self._session, self._columns + columns, f"FROM {from_} ON TRUE", operation)
        condition = "TRUE" if predicate is None else scope.sql(scope.resolve_one(predicate))
        return self._open(scope, f"{from_}\nON {condition}", [], *others)

    def _join_table(self, operation: str, kind: str, right: Table, predicate: Any) -> Table:
        return self._join(operation, kind, f"(\n{right._text}\n)", right._columns, predicate, right)

    def join(self, right: Table, join_predicate: Expression | str | None = None) -> Table:
        """Returns the inner join. The condition may follow in ``where``."""
        return self._join_table("join", "INNER", right, join_predicate)

    def left_outer_join(self, right: Table, join_predicate: Expression | str | None = None) -> Table:
        return self._join_table("left_outer_join", "LEFT", right, join_predicate)

    def right_outer_join(self, right: Table, join_predicate: Expression | str) -> Table:
        return self._join_table("right_outer_join", "RIGHT", right, join_predicate)

    def full_outer_join(self, right: Table, join_predicate: Expression | str) -> Table:
        return self._join_table("full_outer_join", "FULL", right, join_predicate)

    # Functions of whole rows.

    def _call(self, scope: Scope, function: Any) -> tuple[str, list[str]]:
        """Returns a call and the names of its results. A Python function without arguments gets the whole row."""
        e = scope.resolve_one(function if isinstance(function, (Expression, str)) else function_call(function))
        e, names = (e._args[0], e._data) if e._op == "as" else (e, [])
        if e._op != "call" or e._args or isinstance(e._data, str):
            return scope.sql(e), names
        fields = ", ".join(f"{quote(column.name)} {column.sql}" for column in self._columns)
        row = f"CAST(ROW({', '.join(map(quote, self._names()))}) AS ROW<{fields}>)"
        return f"{quote(self._session.inline_function(e._data, row_input=True))}({row})", names

    def _lateral(self, operation: str, function: Any) -> tuple[str, Table]:
        """Returns a table function for a FROM clause, and the table of its results alone."""
        scope = self._scope(operation)
        call, names = self._call(scope, function)
        alias = quote(f"$lateral{next(_unnamed)}")
        lateral = f"LATERAL TABLE({call}) AS {alias}" + (f" ({', '.join(map(quote, names))})" if names else "")
        return lateral, self._derive(scope, f"SELECT {alias}.* FROM {self._joinable()},\n{lateral}")

    def join_lateral(self, table_function_call: Any, join_predicate: Expression | str | None = None) -> Table:
        """Joins each row with the rows that a table function returns for it."""
        lateral, results = self._lateral("join_lateral", table_function_call)
        joined = self._join("join_lateral", "INNER", lateral, results._columns, None)
        return joined if join_predicate is None else joined.filter(join_predicate)

    def left_outer_join_lateral(self, table_function_call: Any, join_predicate: Expression | str | None = None) -> Table:
        lateral, results = self._lateral("left_outer_join_lateral", table_function_call)
        return self._join("left_outer_join_lateral", "LEFT", lateral, results._columns, join_predicate)

    def flat_map(self, func: Any) -> Table:
        """Replaces each row by the rows that a table function returns for it."""
        return self._lateral("flat_map", func)[1]

    def map(self, func: Any) -> Table:
        """Replaces each row by the result of a scalar function. The fields of a ROW become columns."""
        scope = self._scope("map")
        call, names = self._call(scope, func)
        return self._derive(scope, f"SELECT\n{call} AS {quote(_RESULT)}\n{self._source()}")._unpacked("map", names)

    def _unpacked(self, operation: str, names: list[str]) -> Table:
        """Replaces the last column, a function's result, by its fields."""
        scope, result = self._scope(operation), self._columns[-1]
        fields = [col(_RESULT).get(part.name).alias(part.name) for part in result.parts if result.root == "ROW"]
        fields = fields or [col(_RESULT).alias("f0")]
        if names and len(names) != len(fields):
            raise scope.error(f"the function returns {len(fields)} fields, and alias names {len(names)}")
        return self._project(scope, [*map(col, self._names()[:-1]), *([f.alias(name) for f, name in zip(fields, names)] or fields)])

    def aggregate(self, func: Any) -> AggregatedTable:
        return self.group_by().aggregate(func)

    def flat_aggregate(self, func: Any) -> AggregatedTable:
        return self.group_by().flat_aggregate(func)

    # Sets.

    def _set(self, operation: str, keyword: str, right: Table) -> Table:
        return self._derive(self._scope(operation), f"(\n{self._text}\n) {keyword} (\n{right._text}\n)", right)

    def union(self, right: Table) -> Table:
        return self._set("union", "UNION", right)

    def union_all(self, right: Table) -> Table:
        return self._set("union_all", "UNION ALL", right)

    def intersect(self, right: Table) -> Table:
        return self._set("intersect", "INTERSECT", right)

    def intersect_all(self, right: Table) -> Table:
        return self._set("intersect_all", "INTERSECT ALL", right)

    def minus(self, right: Table) -> Table:
        return self._set("minus", "EXCEPT", right)

    def minus_all(self, right: Table) -> Table:
        return self._set("minus_all", "EXCEPT ALL", right)

    # Order.

    def order_by(self, *fields: Expression | str) -> Table:
        scope = self._scope("order_by")
        order = scope.resolve(fields)
        query, clause = f"SELECT * {self._source()}", "\nORDER BY " + ",\n".join(_sort_key(scope, e) for e in order)
        self._derive(scope, f"{query}{clause}\nLIMIT 1")
        table = self._derive(scope, query, unchecked=clause)
        table._order, table._limit = order, (query + clause, 0, None)
        keys = [quote(f"$order{position}") for position in range(len(order))]
        items = "".join(f",\n{_key(scope, _undirected(e))} AS {key}" for e, key in zip(order, keys))
        by_keys = "\nORDER BY " + ", ".join(key + _direction(e) for e, key in zip(order, keys))
        table._sorting = _Sorting(f"SELECT *{items}\n{self._source()}", keys, by_keys, limited=False)
        return table

    def _limited(self, operation: str, offset: int, fetch: int | None) -> Table:
        scope = self._scope(operation)
        if not all(isinstance(n, int) and n >= 0 for n in (offset, fetch or 0)):
            raise scope.error("the number of rows must be an integer of at least 0")
        sorting = self._sorting
        if sorting is not None:
            bounds = f"OFFSET {offset} ROWS" if fetch is None else f"LIMIT {fetch} OFFSET {offset}"
            sorting = sorting._replace(rows=f"SELECT * FROM (\n{sorting.rows}\n){sorting.clause}\n{bounds}", limited=True)
        query, skipped, most = self._limit or (f"SELECT * {self._source()}", 0, None)
        if most is not None:
            fetch = max(0, most - offset) if fetch is None else min(fetch, max(0, most - offset))
        offset += skipped
        if fetch is None:
            table = self._derive(scope, f"SELECT * {self._source()}")
            table._text = f"{query}\nOFFSET {offset} ROWS"
            table._from = f"(\n{table._text}\n)"
        else:
            table = self._derive(scope, f"{query}\nLIMIT {fetch}" + (f" OFFSET {offset}" if offset else ""))
        table._order, table._limit, table._sorting = self._order, (query, offset, fetch), sorting
        return table

    def offset(self, offset: int) -> Table:
        return self._limited("offset", offset, None)

    def fetch(self, fetch: int) -> Table:
        return self._limited("fetch", 0, fetch)

    def limit(self, fetch: int, offset: int = 0) -> Table:
        return self._limited("limit", offset, fetch)

    # Results.

    def _insert(self, session: Session, target: str | TableDescriptor, overwrite: bool) -> str:
        query = self._sql(session)
        path = target._create_anonymous(session, self._columns) if isinstance(target, TableDescriptor) else quote_path(target)
        return f"INSERT {'OVERWRITE' if overwrite else 'INTO'} {path}\n{query}"

    def execute(self) -> TableResult:
        return TableResult(self._session.execute(self._sql()), self._session)

    def execute_insert(self, table_path_or_descriptor: str | TableDescriptor, overwrite: bool = False) -> TableResult:
        return TableResult(self._session.execute(self._insert(self._session, table_path_or_descriptor, overwrite)), self._session)

    def insert_into(self, table_path_or_descriptor: str | TableDescriptor, overwrite: bool = False) -> TablePipeline:
        """Returns an INSERT that runs when it is executed."""
        return TablePipeline(self._session, self._insert(self._session, table_path_or_descriptor, overwrite))

    def explain(self, *extra_details: ExplainDetail) -> str:
        return self._session.explain(self._sql(), detail_list(extra_details))

    def print_explain(self, *extra_details: ExplainDetail) -> None:
        print(self.explain(*extra_details))

    def get_schema(self) -> TableSchema:
        return TableSchema.of(self._columns)

    def get_resolved_schema(self) -> ResolvedSchema:
        return ResolvedSchema(self._columns)

    def print_schema(self) -> None:
        print(self.get_resolved_schema())

    def to_pandas(self) -> Any:
        """Runs the query to its end, and returns a DataFrame of the rows that are not retracted."""
        import pandas

        rows: dict[int, list[Any]] = {}
        positions: dict[str, list[int]] = {}  # by text, since values can be unhashable or NaN
        with self.execute().collect() as changes:
            for position, row in enumerate(changes):
                equal = positions.setdefault(repr(row), [])
                if row.get_row_kind() in (RowKind.INSERT, RowKind.UPDATE_AFTER):
                    equal.append(position)
                    rows[position] = list(row)
                elif equal:
                    del rows[equal.pop()]
        frame = pandas.DataFrame(list(rows.values()), columns=[c.name for c in self._columns])
        for c in self._columns:
            if c.root == "TIMESTAMP_LTZ":  # as in PyFlink: the time in the session's zone, without the zone
                instants = pandas.to_datetime(frame[c.name], utc=True)
                frame[c.name] = instants.dt.tz_convert(self._session.time_zone()).dt.tz_localize(None)
        return frame.astype({c.name: _DTYPES[c.root] for c in self._columns if c.root in _DTYPES and not frame[c.name].hasnans})


def _key(scope: Scope, e: Expression) -> str:
    """Writes a key of GROUP BY or ORDER BY, where a bare integer would be the position of a column."""
    sql = scope.sql(e)
    return f"CAST({sql} AS BIGINT)" if sql.isdecimal() else sql


def _undirected(e: Expression) -> Expression:
    return e._args[0] if e._op in ("asc", "desc") else e


def _direction(e: Expression) -> str:
    """In Flink's Table API, unlike in its SQL, NULL is the largest value."""
    return " DESC NULLS FIRST" if e._op == "desc" else " NULLS LAST"


def _sort_key(scope: Scope, e: Expression) -> str:
    return _key(scope, _undirected(e)) + _direction(e)


class GroupedTable:
    """The result of ``group_by``, which ``select`` or ``aggregate`` turns into a table."""

    def __init__(self, table: Table, keys: Sequence[Any], window: GroupWindow | None = None) -> None:
        self._table, self._window = table, window
        scope = table._scope("group_by")
        self._keys = scope.resolve(keys)
        if window is not None:
            if window._name not in map(str, self._keys):
                raise scope.error(f"the keys must include the window {window._name}")
            self._keys = [key for key in self._keys if str(key) != window._name]
        for key in self._keys:
            scope.sql(key)  # reports unknown columns here

    def _scope(self, operation: str) -> tuple[Scope, list[str], str]:
        """Returns the scope of the groups, the items of GROUP BY, and for a window that counts rows the condition that it is full."""
        scope, window = self._table._scope(operation), self._window
        keys = [_key(scope, key) for key in self._keys]
        named = {str(key._data[0] if key._op == "as" else key): sql for key, sql in zip(self._keys, keys)}
        if window is None:
            scope.keys = named
            return scope, keys, ""
        if window._function == "HOP" and window._slide is None:
            raise scope.error(f"the Slide window {window._name} needs every")
        time = scope.sql(scope.resolve_one(window._time))
        sizes = [scope.resolve_one(size) for size in (window._slide, window._size) if size is not None]
        if window._function != "SESSION" and all(size._op == "rowInterval" for size in sizes):
            slide, size = sizes[0]._data, sizes[-1]._data
            if not all(isinstance(n, int) and n > 0 for n in (slide, size)):
                raise scope.error("a window needs a number of rows above 0")
            over = f" OVER ({'PARTITION BY ' if keys else ''}{', '.join(keys)} ORDER BY {time} ROWS BETWEEN "
            scope.keys, scope.window, scope.frame = named, window, f"{over}{size - 1} PRECEDING AND CURRENT ROW)"
            return scope, [f"COUNT(*){over}UNBOUNDED PRECEDING AND CURRENT ROW)"], f"`$n` >= {size} AND MOD(`$n` - {size}, {slide}) = 0"
        arguments = ", ".join([time, *map(scope.sql, sizes)])
        scope.bounds = {part: f"{window._function}_{part.upper()}({arguments})" for part in BOUNDS}
        scope.keys, scope.window = named, window
        return scope, [*keys, f"{window._function}({arguments})"], ""

    def select(self, *fields: Expression | str) -> Table:
        scope, keys, full = self._scope("select")
        resolved = scope.resolve(fields)
        query = f"SELECT\n{scope.items(resolved)}"
        if full:
            names = ", ".join(map(quote, scope.names(resolved)))
            return self._table._derive(scope, f"SELECT {names} FROM ({query},\n{keys[0]} AS `$n`\n{scope.source}) WHERE {full}")
        return self._table._derive(scope, f"{query}\n{scope.source}\nGROUP BY\n" + (",\n".join(keys) or "()"))

    def aggregate(self, func: Any) -> AggregatedTable:
        """Applies an aggregate function. The fields of a ROW that it returns become columns."""
        return AggregatedTable(self, func, flat=False)

    def flat_aggregate(self, func: Any) -> AggregatedTable:
        """Applies a table aggregate function, which returns any number of rows for a group."""
        return AggregatedTable(self, func, flat=True)


WindowGroupedTable = GroupedTable


class AggregatedTable:
    """The result of ``aggregate``. Its ``select`` can refer to the keys, the window and the function's results."""

    def __init__(self, groups: GroupedTable, function: Any, flat: bool) -> None:
        self._groups, self._function, self._flat = groups, function, flat

    def select(self, *fields: Expression | str) -> Table:
        groups, operation = self._groups, "flat_aggregate" if self._flat else "aggregate"
        call, names = groups._table._call(groups._table._scope(operation), self._function)
        window = groups._window
        used = "" if window is None else " ".join(str(field) for field in fields)
        bounds = [part for part in BOUNDS if window and (f"{part}({window._name})" in used or f"{window._name}.{part}" in used)]
        columns = [col(key._data[0]) if key._op == "as" else key for key in groups._keys]
        columns += [getattr(col(window._name), part).alias(f"${part}") for part in bounds if window]
        call += groups._scope(operation)[0].frame
        result = Expression("function", lambda *_: call, aggregate=True)
        table = groups.select(*columns, result.alias("$rows" if self._flat else _RESULT))
        table = _unnested(table, names) if self._flat else table._unpacked(operation, names)
        scope = table._scope("select")
        scope.window, scope.bounds = window, {part: quote(f"${part}") for part in bounds}
        scope.columns = {name: column for name, column in scope.columns.items() if quote(name) not in scope.bounds.values()}
        return table._project(scope, scope.resolve(fields))


FlatAggregateTable = AggregatedTable


def _unnested(table: Table, names: list[str]) -> Table:
    """Replaces the last column, the array of what a table aggregate function has emitted, by a row for each element."""
    scope, rows = table._scope("flat_aggregate"), table._columns[-1]
    if rows.root != "ARRAY":
        raise scope.error("the function is not a table aggregate function: use aggregate")
    element = rows.parts[0]
    names = names or ([part.name for part in element.parts] if element.root == "ROW" else ["f0"])
    items = ", ".join([*(f"`$groups`.{quote(name)}" for name in table._names()[:-1]), "`$emitted`.*"])
    unnest = f"UNNEST(`$groups`.`$rows`) AS `$emitted` ({', '.join(map(quote, names))})"
    return table._derive(scope, f"SELECT {items} FROM (\n{table._text}\n) AS `$groups` CROSS JOIN {unnest}")


class GroupWindowedTable:
    """The result of ``window``. Its ``group_by`` names the window among the keys."""

    def __init__(self, table: Table, window: GroupWindow) -> None:
        self._table, self._window = table, window

    def group_by(self, *fields: Expression | str) -> GroupedTable:
        return GroupedTable(self._table, fields, self._window)


class OverWindowedTable:
    """The result of ``over_window``. The aggregates of its ``select`` name a window with ``over``."""

    def __init__(self, table: Table, windows: Sequence[OverWindow]) -> None:
        self._table, self._windows = table, {window._name: window for window in windows}

    def select(self, *fields: Expression | str) -> Table:
        scope = self._table._scope("select")
        scope.overs = self._windows
        return self._table._project(scope, scope.resolve(fields))
