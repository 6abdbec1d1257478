"""The descriptors of PyFlink 1's ``TableEnvironment.connect``. They set today's options of the same connectors and formats."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from typing import TypeVar

from weir._unsupported import Partial
from weir.table import schema as declared
from weir.table._literals import interval
from weir.table.table_descriptor import TableDescriptor, option_text
from weir.table.types import DataType, quote, sql_of

_D = TypeVar("_D", bound="Descriptor")


class Descriptor(Partial):
    def __init__(self, **options: str) -> None:
        self._options = options

    def _set(self: _D, key: str, value: object) -> _D:
        self._options[key] = option_text(value)
        return self


class ConnectorDescriptor(Descriptor):
    """The connector of a table."""


class FileSystem(ConnectorDescriptor):
    def __init__(self) -> None:
        super().__init__(connector="filesystem")

    def path(self, path_str: str) -> FileSystem:
        return self._set("path", path_str)


class Kafka(ConnectorDescriptor):
    def __init__(self) -> None:
        super().__init__(connector="kafka")

    def version(self, version: str) -> Kafka:
        """Chose a client library in Flink. Weir has one client for all versions."""
        return self

    def topic(self, topic: str) -> Kafka:
        return self._set("topic", topic)

    def properties(self, property_dict: Mapping[str, str]) -> Kafka:
        for key, value in property_dict.items():
            if key == "zookeeper.connect":
                print("note: ignored option (only the brokers are contacted): zookeeper.connect", file=sys.stderr)
            else:
                self._set(f"properties.{key}", value)
        return self

    def property(self, key: str, value: str) -> Kafka:
        return self.properties({key: value})

    def start_from_earliest(self) -> Kafka:
        return self._set("scan.startup.mode", "earliest-offset")

    def start_from_latest(self) -> Kafka:
        return self._set("scan.startup.mode", "latest-offset")

    def start_from_group_offsets(self) -> Kafka:
        return self._set("scan.startup.mode", "group-offsets")

    def sink_partitioner_fixed(self) -> Kafka:
        return self._set("sink.partitioner", "fixed")

    def sink_partitioner_round_robin(self) -> Kafka:
        return self._set("sink.partitioner", "round-robin")


class FormatDescriptor(Descriptor):
    """The format of a table. Its fields are always those of the table's schema."""

    def derive_schema(self: _D) -> _D:
        return self

    def schema(self: _D, schema_data_type: DataType) -> _D:
        return self

    def ignore_parse_errors(self: _D, ignore_parse_errors: bool = True) -> _D:
        return self._set(f"{self._options['format']}.ignore-parse-errors", ignore_parse_errors)


class Csv(FormatDescriptor):
    def __init__(self) -> None:
        super().__init__(format="csv")

    def field_delimiter(self, delimiter: str) -> Csv:
        return self._set("csv.field-delimiter", delimiter)

    def quote_character(self, quote_character: str) -> Csv:
        self._options.pop("csv.disable-quote-character", None)
        return self._set("csv.quote-character", quote_character)

    def null_literal(self, null_literal: str) -> Csv:
        return self._set("csv.null-literal", null_literal)

    def line_delimiter(self, delimiter: str) -> Csv:
        if delimiter not in ("\n", "\r\n", ""):
            raise ValueError(f"the line delimiter {delimiter!r} is not supported: rows end with a line break")
        return self


class OldCsv(Csv):
    """CSV that has no quotes, unless ``quote_character`` is set."""

    def __init__(self) -> None:
        super().__init__()
        self._set("csv.disable-quote-character", True)

    def field(self, field_name: str, field_type: DataType | str) -> OldCsv:
        return self


class Json(FormatDescriptor):
    def __init__(self) -> None:
        super().__init__(format="json")
        self._set("json.timestamp-format.standard", "RFC-3339")

    def json_schema(self, json_schema: str) -> Json:
        return self

    def fail_on_missing_field(self, fail_on_missing_field: bool) -> Json:
        return self._set("json.fail-on-missing-field", fail_on_missing_field)


class Rowtime(Partial):
    """Makes the last field of a Schema the event time."""

    def __init__(self) -> None:
        self._field, self._delay = "", 0

    def timestamps_from_field(self, field_name: str) -> Rowtime:
        self._field = field_name
        return self

    def watermarks_periodic_ascending(self) -> Rowtime:
        return self.watermarks_periodic_bounded(1)

    def watermarks_periodic_bounded(self, delay: int) -> Rowtime:
        self._delay = delay
        return self


class Schema(Partial):
    def __init__(self) -> None:
        self._fields: list[declared.Declared] = []
        self._rowtime: tuple[str, Rowtime] | None = None

    def field(self, field_name: str, field_type: DataType | str) -> Schema:
        self._fields.append(declared.Declared(field_name, "physical", sql_of(field_type)))
        return self

    def proctime(self) -> Schema:
        self._fields[-1] = declared.Declared(self._fields[-1].name, "computed", "PROCTIME()")
        return self

    def rowtime(self, rowtime: Rowtime) -> Schema:
        self._fields[-1] = self._fields[-1]._replace(definition="TIMESTAMP(3)")
        self._rowtime = self._fields[-1].name, rowtime
        return self

    def _declared(self) -> declared.Schema:
        schema, fields = declared.Schema(), list(self._fields)
        if self._rowtime:
            name, rowtime = self._rowtime
            schema._watermark = name, f"{quote(name)} - {interval(rowtime._delay)}"
            if rowtime._field not in ("", name):
                at = [field.name for field in fields].index(name)
                if all(field.name != rowtime._field for field in fields):
                    fields.append(declared.Declared(rowtime._field, "physical", "TIMESTAMP(3)"))
                fields[at] = declared.Declared(name, "computed", f"CAST({quote(rowtime._field)} AS TIMESTAMP(3))")
        schema._columns = tuple(fields)
        return schema


class ConnectTableDescriptor(Partial):
    """The result of ``TableEnvironment.connect``."""

    def __init__(self, create_table: Callable[[str, TableDescriptor], None], connector: ConnectorDescriptor) -> None:
        self._create_table, self._options, self._schema = create_table, dict(connector._options), Schema()

    def with_format(self, format_descriptor: FormatDescriptor) -> ConnectTableDescriptor:
        self._options |= format_descriptor._options
        return self

    def with_schema(self, schema: Schema) -> ConnectTableDescriptor:
        self._schema = schema
        return self

    def in_append_mode(self) -> ConnectTableDescriptor:
        return self

    def create_temporary_table(self, path: str) -> ConnectTableDescriptor:
        self._create_table(path, TableDescriptor(self._options, self._schema._declared()))
        return self

    register_table_source = register_table_sink = register_table_source_and_sink = create_temporary_table
