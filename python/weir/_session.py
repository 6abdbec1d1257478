"""A SQL session in the engine. Both APIs are translated to SQL, so ``weir.table`` and ``weir.datastream`` are built on this module.

The engine is the weir process that runs this program's SQL. ``engine().call(op, ...)`` sends it a request, and returns its reply as a dict.
"""

from __future__ import annotations

import re
from typing import Any

from weir._engine import PROTOCOL, Reply, engine
from weir._results import Result
from weir._shipping import quote
from weir._unsupported import UnsupportedError
from weir.common.configuration import Configuration
from weir.util.exceptions import TableException

MODE = "execution.runtime-mode"
CATALOG = "table.builtin-catalog-name"
DATABASE = "table.builtin-database-name"
COLUMN_WIDTH = "table.display.max-column-width"
_DML_SYNC = "table.dml-sync"

# The settings that this package applies itself, and does not send to the engine.
_CLIENT_KEYS = (_DML_SYNC, COLUMN_WIDTH, CATALOG, DATABASE)

# The prefix of generated names, for tables and functions that the program has not named. Session.show hides them.
_ANONYMOUS = "anonymous$"

# One part of a qualified name: either in backticks, where a backtick is doubled, or without backticks, dots and whitespace.
_NAME = r"`(?:[^`]|``)+`|[^`.\s]+"


def quote_path(path: str) -> str:
    """Quotes each part of ``catalog.database.table``, so that a name cannot be read as SQL."""
    if not isinstance(path, str):
        raise UnsupportedError(f"a {type(path).__name__} in place of a table's name", "create the table with execute_sql")
    if not re.fullmatch(rf"(?:{_NAME})(?:\.(?:{_NAME})){{0,2}}", path):
        raise TableException(f"invalid SQL identifier {path!r}: put backticks around a name with blanks")
    return ".".join(part if part.startswith("`") else quote(part) for part in re.findall(_NAME, path))


class Session:
    """Runs statements. It has settings and an in-memory catalog of its own, and ends with the program.

    Settings have three layers, each of which overrides the previous one: the command line, the settings inherited from a
    StreamExecutionEnvironment, and own_settings, which SET and RESET change. They are kept here, and sent with each statement.
    """

    def __init__(self, settings: Configuration, inherited: Configuration) -> None:
        """settings is copied into own_settings. inherited is not copied, so later changes to it take effect."""
        opened = engine().call("open", protocol=PROTOCOL)
        self._id: int = opened["session"]
        self._command_line: dict[str, str] = opened["settings"]
        self._inherited = inherited
        self.own_settings = Configuration().add_all(settings)
        self.pending_inserts: list[Checked] = []  # the INSERTs that PyFlink 1's TableEnvironment.execute would run
        self.stream_names: set[str] = set()  # the generated tables, views and functions that implement DataStreams; show hides them
        self._anonymous_tables = 0
        # Maps (id(function), row_input) to (SQL name, function). Holding the function keeps Python from reusing its id.
        self._inline_functions: dict[tuple[int, bool], tuple[str, Any]] = {}
        catalog, database = self.setting(CATALOG, "default_catalog"), self.setting(DATABASE, "default_database")
        if catalog != "default_catalog":
            self.execute(f"CREATE CATALOG {quote(catalog)} WITH ('type' = 'generic_in_memory')")
        if (catalog, database) != ("default_catalog", "default_database"):
            self.execute(f"CREATE DATABASE IF NOT EXISTS {quote(catalog)}.{quote(database)}")
            self.execute(f"USE {quote(catalog)}.{quote(database)}")

    # Settings.

    def inherited_settings(self) -> dict[str, str]:
        return self._command_line | self._inherited.to_dict()

    def _settings(self) -> dict[str, str]:
        return self.inherited_settings() | self.own_settings.to_dict()

    def setting(self, key: str, default: str) -> str:
        return self._settings().get(key, default)

    def is_streaming(self) -> bool:
        return self.setting(MODE, "streaming").lower() != "batch"

    def time_zone(self) -> str:
        return self.setting("table.local-time-zone", "UTC")

    # Statements.

    def _request(self, op: str, statement: str) -> Reply:
        """Sends a statement with the current settings. op is "describe" or "execute"."""
        settings = {key: value for key, value in self._settings().items() if key not in _CLIENT_KEYS}
        reply = engine().call(op, session=self._id, statement=statement, settings=settings)
        if "settings" in reply:  # after SET or RESET the engine returns all settings: copy what it has removed or changed
            for key in settings.keys() - reply["settings"].keys():
                self.own_settings.remove_config(key)
            for key, value in reply["settings"].items() - settings.items():
                self.own_settings.set_string(key, value)
        return reply

    def describe(self, statement: str) -> Reply:
        """Validates a statement without running it. The reply has its kind, its columns, and the definitions that it depends on."""
        return self._request("describe", statement)

    def execute(self, statement: str) -> Result:
        """Runs a statement. A query or an INSERT is only submitted, unless table.dml-sync asks to wait for the INSERT."""
        result = Result(self._request("execute", statement))
        if result.kind == "insert" and self.setting(_DML_SYNC, "false").lower() == "true":
            engine().poll("wait", result=result.rows.handle)
        return result

    def show(self, statement: str) -> list[str]:
        """Returns the first column of a SHOW or an EXPLAIN, without the names that this package has generated."""
        names = [row[1] for row in self._request("execute", statement).get("rows", ())]  # row[0] is the row's RowKind
        return [name for name in names if not name.startswith(_ANONYMOUS) and name not in self.stream_names]

    def explain(self, statement: str, details: str = "") -> str:
        return self.show(f"EXPLAIN {details} {statement}")[0]

    # Objects that the program has not named.

    def inline_function(self, function: Any, row_input: bool) -> str:
        """Returns the name of a Python function that an expression calls, and registers it on first use.

        row_input says that the function takes its arguments as one Row. Each of the two forms is registered separately.
        """
        key = (id(function), row_input)
        if key not in self._inline_functions:
            name = f"{_ANONYMOUS}{re.sub('[^a-z0-9_]', '', function._name.lower())}${len(self._inline_functions)}"
            self.execute(f"CREATE TEMPORARY SYSTEM FUNCTION {quote(name)} {function._definition(row_input)}")
            self._inline_functions[key] = name, function
        return self._inline_functions[key][0]

    def anonymous_table_path(self, connector: str | None) -> str:
        """Returns an unused full name for a table in the current database."""
        self._anonymous_tables += 1
        name = f"{_ANONYMOUS}{connector}${self._anonymous_tables}"
        return ".".join(map(quote, (self.show("SHOW CURRENT CATALOG")[0], self.show("SHOW CURRENT DATABASE")[0], name)))


class Checked:
    """A statement that has been validated, and is run later: the query of a Table, or an INSERT of a statement set.

    Flink resolves a statement's tables when it is defined, while the engine resolves them when it runs. So this class remembers the
    definitions that the statement depends on, and refuses to run it if they have changed since.
    """

    def __init__(self, session: Session, statement: str, kind: str) -> None:
        """kind is what the statement must be: "query" or "insert"."""
        self.session, self.described = session, session.describe(statement)
        if self.described["kind"] != kind:
            raise TableException(f"expected {'a query' if kind == 'query' else 'an INSERT'}: run other statements with execute_sql")

    def sql(self, session: Session) -> str:
        """Returns the statement, if it still means the same in session."""
        statement: str = self.described["statement"]
        if session is not self.session:
            raise TableException("the Table belongs to another TableEnvironment")
        if session.describe(statement)["definitions"] != self.described["definitions"]:
            raise TableException(f"a table, view or the current database has changed since this was defined; define it again: {statement}")
        return statement
