"""The methods of TableEnvironment that register Python functions and ship their files."""

from __future__ import annotations

from typing import Any

from weir._session import Session, quote_path
from weir._shipping import add_file
from weir._unsupported import Partial
from weir.table import udf


class FunctionRegistry(Partial):
    _session: Session

    def _create_python_function(self, kind: str, name: str, function: Any) -> None:
        if isinstance(function, udf.ImperativeAggregateFunction):
            function = (udf.udaf if isinstance(function, udf.AggregateFunction) else udf.udtaf)(function)
        if not isinstance(function, udf.UserDefinedFunctionWrapper):
            raise TypeError(f"expected a function that was made with udf, udtf or udaf, not {function!r}")
        self._session.execute(f"CREATE {kind} FUNCTION {quote_path(name)} {function._definition()}")

    def create_temporary_system_function(self, name: str, function: Any) -> None:
        """Registers a function that takes precedence over a built-in one of its name."""
        self._create_python_function("TEMPORARY SYSTEM", name, function)

    register_function = create_temporary_system_function  # its name in PyFlink 1

    def create_temporary_function(self, path: str, function: Any) -> None:
        self._create_python_function("TEMPORARY", path, function)

    def drop_function(self, path: str) -> bool:
        """Drops a function, and reports whether it existed."""
        before = self._session.show("SHOW USER FUNCTIONS")
        self._session.execute(f"DROP FUNCTION IF EXISTS {quote_path(path)}")
        return before != self._session.show("SHOW USER FUNCTIONS")

    drop_temporary_function = drop_function

    def drop_temporary_system_function(self, name: str) -> bool:
        return self.drop_function(name)

    def _add_file(self, key: str, path: str, suffix: str | None = None, replace: bool = False) -> None:
        add_file(self._session.own_settings, "" if replace else self._session.setting(key, ""), key, path, suffix)

    def add_python_file(self, file_path: str) -> None:
        """Ships a module, a directory or a zip file, from which functions can import."""
        self._add_file("python.files", file_path)

    def add_python_archive(self, archive_path: str, target_dir: str | None = None) -> None:
        """Ships an archive, which is extracted in the working directory of the workers."""
        self._add_file("python.archives", archive_path, target_dir)

    def set_python_requirements(self, requirements_file_path: str, requirements_cache_dir: str | None = None) -> None:
        """Makes pip install packages for the workers; with a cache directory, only from there."""
        self._add_file("python.requirements", requirements_file_path, requirements_cache_dir, replace=True)
