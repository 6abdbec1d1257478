"""The settings of a table environment."""

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta
from enum import IntEnum

from weir._unsupported import Partial, UnsupportedError
from weir.common.configuration import Configuration
from weir.common.time import parse_milliseconds


class SqlDialect(IntEnum):
    DEFAULT = 0
    HIVE = 1


class TableConfig(Partial):
    """Overrides the settings that the environment inherits from the command line and its StreamExecutionEnvironment."""

    def __init__(self, inherited: Callable[[], dict[str, str]] = dict, own: Configuration | None = None) -> None:
        self._inherited, self._own = inherited, Configuration() if own is None else own

    @staticmethod
    def get_default() -> TableConfig:
        return TableConfig()

    def to_map(self) -> dict[str, str]:
        return self._inherited() | self._own.to_dict()

    def get(self, key: str, default_value: str) -> str:
        return self.to_map().get(key, default_value)

    def set(self, key: str, value: str) -> TableConfig:
        self._own.set_string(key, value)
        return self

    def get_configuration(self) -> Configuration:
        """Returns the overriding settings. Changes to them take effect."""
        return self._own

    def add_configuration(self, configuration: Configuration) -> None:
        self._own.add_all(configuration)

    def get_local_timezone(self) -> str:
        return self.get("table.local-time-zone", "UTC")

    def set_local_timezone(self, timezone_id: str) -> None:
        self.set("table.local-time-zone", timezone_id)

    def get_idle_state_retention(self) -> timedelta:
        return timedelta(milliseconds=parse_milliseconds(self.get("table.exec.state.ttl", "0")))

    def set_idle_state_retention(self, duration: timedelta) -> None:
        self.set("table.exec.state.ttl", f"{duration // timedelta(milliseconds=1)} ms")

    def set_idle_state_retention_time(self, min_time: timedelta, max_time: timedelta) -> None:
        """From PyFlink 1. As there, max_time is not used."""
        self.set_idle_state_retention(min_time)

    def set_max_generated_code_length(self, max_generated_code_length: int) -> None:
        self.set("table.generated-code.max-length", str(max_generated_code_length))

    def get_python_executable(self) -> str | None:
        return self.to_map().get("python.executable")

    def get_sql_dialect(self) -> SqlDialect:
        return SqlDialect.DEFAULT

    def set_sql_dialect(self, sql_dialect: SqlDialect) -> None:
        if sql_dialect != SqlDialect.DEFAULT:
            raise UnsupportedError("the Hive dialect", "write the statements in Flink's default dialect")

    def set_python_executable(self, python_exec: str) -> None:
        self.set("python.executable", python_exec)
