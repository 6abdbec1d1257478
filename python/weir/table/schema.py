"""The declared columns, watermark and primary key of a table."""

from __future__ import annotations

import copy
from collections.abc import Sequence
from typing import NamedTuple

from weir._session import Session
from weir._unsupported import Partial
from weir.table._literals import string
from weir.table._scope import Scope
from weir.table.expression import Expression
from weir.table.table_schema import Column, ResolvedSchema
from weir.table.types import DataType, RowType, quote, sql_of

__all__ = ["Schema"]


class Declared(NamedTuple):
    """A column of kind physical, metadata or computed. Its definition is a type, or the expression of a computed column."""

    name: str
    kind: str
    definition: str | Expression
    clause: str = ""


class Schema(Partial):
    """Made by ``Schema.new_builder().column("id", DataTypes.BIGINT())…build()``. Types and expressions may be SQL strings."""

    class Builder(Partial):
        def __init__(self) -> None:
            self._schema = Schema()

        def _add(self, column: Declared) -> Schema.Builder:
            self._schema._columns += (column,)
            return self

        def column(self, column_name: str, data_type: str | DataType) -> Schema.Builder:
            return self._add(Declared(column_name, "physical", sql_of(data_type)))

        def column_by_expression(self, column_name: str, expr: str | Expression) -> Schema.Builder:
            return self._add(Declared(column_name, "computed", expr))

        def column_by_metadata(
            self, column_name: str, data_type: str | DataType, metadata_key: str | None = None, is_virtual: bool = False
        ) -> Schema.Builder:
            clause = " METADATA" + (f" FROM {string(metadata_key)}" if metadata_key else "") + (" VIRTUAL" if is_virtual else "")
            return self._add(Declared(column_name, "metadata", sql_of(data_type), clause))

        def from_fields(self, field_names: Sequence[str], field_data_types: Sequence[DataType]) -> Schema.Builder:
            if len(field_names) != len(field_data_types):
                raise ValueError(f"{len(field_names)} names for {len(field_data_types)} types")
            for name, data_type in zip(field_names, field_data_types):
                self.column(name, data_type)
            return self

        def from_row_data_type(self, data_type: RowType) -> Schema.Builder:
            return self.from_fields(data_type.field_names(), data_type.field_types())

        def from_resolved_schema(self, resolved_schema: ResolvedSchema) -> Schema.Builder:
            return self.from_row_data_type(resolved_schema.to_physical_row_data_type())

        def from_schema(self, unresolved_schema: Schema) -> Schema.Builder:
            self._schema._columns += unresolved_schema._columns
            self._schema._watermark = unresolved_schema._watermark or self._schema._watermark
            self._schema._primary_key = unresolved_schema._primary_key or self._schema._primary_key
            return self

        def watermark(self, column_name: str, watermark_expr: str | Expression) -> Schema.Builder:
            if self._schema._watermark:
                raise ValueError("a table has only one watermark")
            self._schema._watermark = column_name, watermark_expr
            return self

        def primary_key(self, *column_names: str) -> Schema.Builder:
            if self._schema._primary_key:
                raise ValueError("a table has only one primary key")
            self._schema._primary_key = column_names
            return self

        def primary_key_named(self, constraint_name: str, *column_names: str) -> Schema.Builder:
            self._schema._constraint = constraint_name
            return self.primary_key(*column_names)

        def build(self) -> Schema:
            return copy.copy(self._schema)

    def __init__(self) -> None:
        self._columns: tuple[Declared, ...] = ()
        self._watermark: tuple[str, str | Expression] | None = None
        self._primary_key: tuple[str, ...] = ()
        self._constraint = ""

    @staticmethod
    def new_builder() -> Schema.Builder:
        return Schema.Builder()

    def _definitions(self, session: Session | None) -> list[str]:
        """Returns the lines between the parentheses of CREATE TABLE. Without a session, expressions are only described."""
        types = {c.name: "NULL" if c.kind == "computed" else str(c.definition).upper() for c in self._columns}
        scope = None
        if session is not None:
            scope = Scope(session, [Column({"name": name, "type": sql}) for name, sql in types.items()], operation="Schema")
            nulls = [f"CAST(NULL AS {c.definition}) AS {quote(c.name)}" for c in self._columns if c.kind != "computed"]
            scope.source = f"FROM (SELECT {', '.join(nulls)})"

        def sql(e: str | Expression) -> str:
            return str(e) if isinstance(e, str) or scope is None else scope.sql(scope.resolve_one(e))

        lines = [f"{quote(c.name)} {'AS ' if c.kind == 'computed' else ''}{sql(c.definition)}{c.clause}" for c in self._columns]
        if self._watermark:
            lines.append(f"WATERMARK FOR {quote(self._watermark[0])} AS {sql(self._watermark[1])}")
        if self._primary_key:
            constraint = f"CONSTRAINT {quote(self._constraint)} " if self._constraint else ""
            lines.append(f"{constraint}PRIMARY KEY ({', '.join(map(quote, self._primary_key))}) NOT ENFORCED")
        return lines

    def __str__(self) -> str:
        return "(\n" + ",\n".join(f"  {line}" for line in self._definitions(None)) + "\n)"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Schema) and str(self) == str(other)

    def __hash__(self) -> int:
        return hash(str(self))
