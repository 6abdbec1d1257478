"""Writes to PostgreSQL, MySQL and MariaDB."""

from __future__ import annotations

import re
from typing import Any

from weir._shipping import quote
from weir._unsupported import UnsupportedError
from weir.common.typeinfo import RowTypeInfo, TypeInformation
from weir.datastream.connectors.base import Options, Sink, Target, tail_for

__all__ = ["JdbcConnectionOptions", "JdbcExecutionOptions", "JdbcSink"]

_INSERT = re.compile(
    r"\s*INSERT\s+INTO\s+(?P<table>[^\s(]+)\s*\((?P<columns>[^)]*)\)\s*VALUES\s*\((?P<values>[\s?,]*)\)"
    r"(?:\s*ON\s+CONFLICT\s*\((?P<key>[^)]*)\)\s*DO\s+UPDATE\s+SET\s+(?P<updates>.*?))?[\s;]*",
    re.I | re.S,
)


class JdbcConnectionOptions(Options):
    class JdbcConnectionOptionsBuilder(Options):
        def __init__(self) -> None:
            super().__init__({})

        def with_url(self, url: str) -> Any:
            return self._set({"url": url})

        def with_driver_name(self, driver_name: str) -> Any:
            return self._set({"driver": driver_name})

        def with_user_name(self, user_name: str) -> Any:
            return self._set({"username": user_name})

        def with_password(self, password: str) -> Any:
            return self._set({"password": password})


class JdbcExecutionOptions(Options):
    @staticmethod
    def builder() -> JdbcExecutionOptions:
        return JdbcExecutionOptions({})

    defaults = Builder = builder

    def with_batch_size(self, size: int) -> JdbcExecutionOptions:
        return self._set({"sink.buffer-flush.max-rows": size})

    def with_batch_interval_ms(self, interval_ms: int) -> JdbcExecutionOptions:
        return self._set({"sink.buffer-flush.interval": f"{interval_ms} ms"})

    def with_max_retries(self, max_retries: int) -> JdbcExecutionOptions:
        return self._set({"sink.max-retries": max_retries})


def _identifier(text: str, folds: bool) -> str:
    """Returns the name that the database would take. PostgreSQL folds names without quotes to lower case."""
    text = text.strip()
    return text[1:-1] if text[:1] in ('"', "`") else text.lower() if folds else text


class JdbcSink(Sink):
    """Weir's connector writes its own statements, so it takes only those that it can match: a plain INSERT, and PostgreSQL's upsert."""

    def __init__(self, sql: str, type_info: RowTypeInfo, options: dict[str, Any]) -> None:
        found, folds = _INSERT.fullmatch(sql), "postgres" in str(options.get("url"))
        unsupported = UnsupportedError(
            f"the statement {' '.join(sql.split())!r} of JdbcSink",
            "write INSERT INTO t (a, b) VALUES (?, ?), optionally with ON CONFLICT (a) DO UPDATE SET b = EXCLUDED.b for all other columns",
        )
        if not found:
            raise unsupported
        self._type, self._names = type_info, [_identifier(name, folds) for name in found["columns"].split(",")]
        self._key = [_identifier(name, folds) for name in found["key"].split(",")] if found["key"] else []
        if not len(self._names) == found["values"].count("?") == len(type_info.get_field_types()):
            raise ValueError(
                f"the statement's columns and parameters do not match the {len(type_info.get_field_types())} fields of its type"
            )
        updates = {re.sub(r"[\s\"]", "", update).lower() for update in (found["updates"] or "").split(",")}
        wanted = {f"{name}=excluded.{name}".lower(): name in self._key for name in self._names}
        if self._key and (updates - wanted.keys() or any(not in_key and update not in updates for update, in_key in wanted.items())):
            raise unsupported
        table = ".".join(_identifier(part, folds) for part in found["table"].split("."))
        super().__init__({"connector": "jdbc", "table-name": table} | options)

    @staticmethod
    def sink(sql: str, type_info: RowTypeInfo, jdbc_connection_options: Options, jdbc_execution_options: Options | None = None) -> JdbcSink:
        return JdbcSink(
            sql, type_info, jdbc_connection_options._options | (jdbc_execution_options._options if jdbc_execution_options else {})
        )

    def _target(self, records: TypeInformation) -> Target:
        key = (f"PRIMARY KEY ({', '.join(map(quote, self._key))}) NOT ENFORCED",) if self._key else ()
        return Target(tail_for(self._type, self._names), self._options, key)
