"""Descriptions of tables, which stand for CREATE TABLE statements."""

from __future__ import annotations

import copy
from collections.abc import Sequence

from weir._session import Session
from weir._unsupported import Partial
from weir.table._literals import string
from weir.table.schema import Schema
from weir.table.table_schema import Column
from weir.table.types import quote
from weir.util.exceptions import TableException

__all__ = ["FormatDescriptor", "TableDescriptor"]


def option_text(value: object) -> str:
    if value is None:
        raise ValueError("the value of an option cannot be None")
    return str(value).lower() if isinstance(value, bool) else str(value)


class FormatDescriptor(Partial):
    """A format and its options, which are named without the format's prefix."""

    class Builder(Partial):
        def __init__(self, format: str) -> None:
            self._format, self._options = format, dict[str, str]()

        def option(self, key: str, value: object) -> FormatDescriptor.Builder:
            self._options[key] = option_text(value)
            return self

        def build(self) -> FormatDescriptor:
            return FormatDescriptor(self._format, dict(self._options))

    def __init__(self, format: str, options: dict[str, str]) -> None:
        self._format, self._options = format, options

    @staticmethod
    def for_format(format: str) -> FormatDescriptor.Builder:
        return FormatDescriptor.Builder(format)

    def get_format(self) -> str:
        return self._format

    def get_options(self) -> dict[str, str]:
        return dict(self._options)


class TableDescriptor(Partial):
    """Made by ``TableDescriptor.for_connector("kafka").schema(…).option(…).format("json").build()``."""

    class Builder(Partial):
        def __init__(self, connector: str) -> None:
            self._table = TableDescriptor({"connector": connector})

        def schema(self, schema: Schema) -> TableDescriptor.Builder:
            self._table._schema = schema
            return self

        def option(self, key: str, value: object) -> TableDescriptor.Builder:
            self._table._options = self._table._options | {key: option_text(value)}
            return self

        def format(self, format: str | FormatDescriptor, format_option: str | None = None) -> TableDescriptor.Builder:
            """Sets the option ``format``, or another such as ``value.format``, and the options of the format."""
            described, key = FormatDescriptor(format, {}) if isinstance(format, str) else format, format_option or "format"
            for name, value in described.get_options().items():
                self.option(f"{key.removesuffix('format')}{described.get_format()}.{name}", value)
            return self.option(key, described.get_format())

        def partitioned_by(self, *partition_keys: str) -> TableDescriptor.Builder:
            self._table._partition_keys += partition_keys
            return self

        def comment(self, comment: str) -> TableDescriptor.Builder:
            self._table._comment = comment
            return self

        def build(self) -> TableDescriptor:
            return copy.copy(self._table)

    def __init__(self, options: dict[str, str], schema: Schema | None = None) -> None:
        self._options, self._schema = options, schema
        self._partition_keys: tuple[str, ...] = ()
        self._comment: str | None = None

    @staticmethod
    def for_connector(connector: str) -> TableDescriptor.Builder:
        return TableDescriptor.Builder(connector)

    def get_schema(self) -> Schema | None:
        return self._schema

    def get_options(self) -> dict[str, str]:
        return dict(self._options)

    def get_partition_keys(self) -> list[str]:
        return list(self._partition_keys)

    def get_comment(self) -> str | None:
        return self._comment

    def _create_anonymous(self, session: Session, columns: Sequence[Column] = ()) -> str:
        """Creates a temporary table with a generated name, and returns its full name."""
        path = session.anonymous_table_path(self.get_options().get("connector"))
        session.execute(f"CREATE TEMPORARY TABLE {path} {self._sql(session, columns)}")
        return path

    def _sql(self, session: Session, columns: Sequence[Column] = ()) -> str:
        """Returns what follows the name in CREATE TABLE. A sink without physical columns gets those of its query."""
        schema = self._schema or Schema()
        if all(column.kind != "physical" for column in schema._columns) and columns:
            builder = Schema.new_builder()
            for column in columns:
                builder.column(column.name, column.sql)
            schema = builder.from_schema(schema).build()
        if not schema._columns:
            raise TableException("the TableDescriptor has no columns: give it a schema")
        sql = "(\n" + ",\n".join(schema._definitions(session)) + "\n)"
        if self._comment is not None:
            sql += f"\nCOMMENT {string(self._comment)}"
        if self._partition_keys:
            sql += f"\nPARTITIONED BY ({', '.join(map(quote, self._partition_keys))})"
        return sql + "\nWITH (\n" + ",\n".join(f"{string(key)} = {string(value)}" for key, value in self._options.items()) + "\n)"
