"""The settings that a table environment is created with."""

from __future__ import annotations

from weir._session import CATALOG, DATABASE, MODE
from weir._unsupported import Partial
from weir.common.configuration import Configuration


class EnvironmentSettings(Partial):
    """Made by ``in_streaming_mode()``, ``in_batch_mode()`` or ``new_instance()…build()``."""

    class Builder(Partial):
        def __init__(self) -> None:
            self._config = Configuration()

        def _set(self, key: str, value: str) -> EnvironmentSettings.Builder:
            self._config.set_string(key, value)
            return self

        def in_streaming_mode(self) -> EnvironmentSettings.Builder:
            return self._set(MODE, "STREAMING")

        def in_batch_mode(self) -> EnvironmentSettings.Builder:
            return self._set(MODE, "BATCH")

        def with_built_in_catalog_name(self, built_in_catalog_name: str) -> EnvironmentSettings.Builder:
            return self._set(CATALOG, built_in_catalog_name)

        def with_built_in_database_name(self, built_in_database_name: str) -> EnvironmentSettings.Builder:
            return self._set(DATABASE, built_in_database_name)

        def with_configuration(self, config: Configuration) -> EnvironmentSettings.Builder:
            self._config.add_all(config)
            return self

        def use_blink_planner(self) -> EnvironmentSettings.Builder:
            """From PyFlink 1, which had two planners. Weir has the semantics of this one."""
            return self

        def build(self) -> EnvironmentSettings:
            return EnvironmentSettings(Configuration(self._config))

    def __init__(self, config: Configuration) -> None:
        self._config = config

    @staticmethod
    def new_instance() -> EnvironmentSettings.Builder:
        return EnvironmentSettings.Builder()

    @staticmethod
    def in_streaming_mode() -> EnvironmentSettings:
        return EnvironmentSettings.Builder().in_streaming_mode().build()

    @staticmethod
    def in_batch_mode() -> EnvironmentSettings:
        return EnvironmentSettings.Builder().in_batch_mode().build()

    def is_streaming_mode(self) -> bool:
        return self._config.get_string(MODE, "STREAMING").upper() == "STREAMING"

    def get_built_in_catalog_name(self) -> str:
        return self._config.get_string(CATALOG, "default_catalog")

    def get_built_in_database_name(self) -> str:
        return self._config.get_string(DATABASE, "default_database")

    def get_configuration(self) -> Configuration:
        return self._config
