"""The entry point of a SQL program."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from weir._session import MODE, Session, quote_path
from weir._shipping import with_clause
from weir.common.configuration import Configuration
from weir.datastream import DataStream, StreamExecutionEnvironment
from weir.table import _elements
from weir.table._functions import FunctionRegistry
from weir.table._literals import string
from weir.table._streams import StreamConversions
from weir.table.catalog import CatalogDescriptor
from weir.table.descriptors import ConnectorDescriptor, ConnectTableDescriptor
from weir.table.environment_settings import EnvironmentSettings
from weir.table.explain_detail import ExplainDetail, detail_list
from weir.table.statement_set import StatementSet
from weir.table.table import Table
from weir.table.table_config import TableConfig
from weir.table.table_descriptor import TableDescriptor
from weir.table.table_pipeline import TablePipeline
from weir.table.table_result import TableResult
from weir.table.types import DataType, RowType, quote
from weir.util.exceptions import TableException

_JOB_NAME = "pipeline.name"


class TableEnvironment(FunctionRegistry):
    """Runs SQL. It has its own in-memory catalog, which ends with the program."""

    def __init__(self, settings: Configuration, inherited: Configuration) -> None:
        self._session = Session(settings, inherited)
        self._config = TableConfig(self._session.inherited_settings, self._session.own_settings)

    @staticmethod
    def create(environment_settings: EnvironmentSettings | Configuration) -> TableEnvironment:
        if isinstance(environment_settings, EnvironmentSettings):
            environment_settings = environment_settings.get_configuration()
        return TableEnvironment(environment_settings, Configuration())

    def get_config(self) -> TableConfig:
        return self._config

    def execute_sql(self, stmt: str) -> TableResult:
        """Runs one statement. A query or an INSERT is submitted, and runs on while the program continues."""
        return TableResult(self._session.execute(stmt), self._session)

    def sql_query(self, query: str) -> Table:
        """Checks a query, and returns it as a table. Nothing runs until the table is executed or inserted."""
        return Table(self._session, query)

    def from_path(self, path: str) -> Table:
        return Table(self._session, f"SELECT * FROM {quote_path(path)}")

    def from_descriptor(self, descriptor: TableDescriptor) -> Table:
        return Table(self._session, f"SELECT * FROM {descriptor._create_anonymous(self._session)}")

    def from_elements(self, elements: Iterable[Any], schema: DataType | Sequence[str] | None = None, verify_schema: bool = True) -> Table:
        """Returns a table of tuples, Rows or dicts. The schema is a ROW type or a list of names. Values are always verified."""
        return _elements.from_elements(self._session, elements, schema)

    def from_pandas(self, pdf: Any, schema: RowType | Sequence[str] | Sequence[DataType] | None = None, splits_num: int = 1) -> Table:
        """Returns a table of the rows of a DataFrame, without its index. They are read in order, whatever splits_num is."""
        return _elements.from_pandas(self._session, pdf, schema)

    def create_temporary_table(self, path: str, descriptor: TableDescriptor, ignoreIfExists: bool = False) -> None:
        self.execute_sql(f"CREATE TEMPORARY TABLE {_unless_exists(ignoreIfExists)}{quote_path(path)} {descriptor._sql(self._session)}")

    def create_table(self, path: str, descriptor: TableDescriptor, ignoreIfExists: bool = False) -> None:
        self.execute_sql(f"CREATE TABLE {_unless_exists(ignoreIfExists)}{quote_path(path)} {descriptor._sql(self._session)}")

    def create_view(self, view_path: str, table: Table, ignore_if_exists: bool = False) -> None:
        self.execute_sql(f"CREATE VIEW {_unless_exists(ignore_if_exists)}{quote_path(view_path)} AS\n{table._sql(self._session)}")

    def create_java_function(self, path: str, function_class_name: str, ignore_if_exists: bool | None = None) -> None:
        self.execute_sql(f"CREATE FUNCTION {_unless_exists(bool(ignore_if_exists))}{quote_path(path)} AS {string(function_class_name)}")

    def create_java_temporary_function(self, path: str, function_class_name: str) -> None:
        self.execute_sql(f"CREATE TEMPORARY FUNCTION {quote_path(path)} AS {string(function_class_name)}")

    def create_java_temporary_system_function(self, name: str, function_class_name: str) -> None:
        self.execute_sql(f"CREATE TEMPORARY SYSTEM FUNCTION {quote(name)} AS {string(function_class_name)}")

    def create_statement_set(self) -> StatementSet:
        return StatementSet(self._session)

    def explain_sql(self, stmt: str, *extra_details: ExplainDetail) -> str:
        return self._session.explain(stmt, detail_list(extra_details))

    def create_temporary_view(self, view_path: str, table_or_data_stream: Table) -> None:
        self.execute_sql(f"CREATE TEMPORARY VIEW {quote_path(view_path)} AS\n{table_or_data_stream._sql(self._session)}")

    def drop_table(self, table_path: str, ignore_if_not_exists: bool = True) -> bool:
        return self._drop("TABLE", table_path, ignore_if_not_exists)

    def drop_view(self, view_path: str, ignore_if_not_exists: bool = True) -> bool:
        return self._drop("VIEW", view_path, ignore_if_not_exists)

    def drop_temporary_table(self, table_path: str) -> bool:
        return self._drop("TEMPORARY TABLE", table_path)

    def drop_temporary_view(self, view_path: str) -> bool:
        return self._drop("TEMPORARY VIEW", view_path)

    def _drop(self, kind: str, path: str, may_be_missing: bool = True) -> bool:
        """Drops an object, and reports whether it existed."""
        name = quote_path(path)
        try:
            self.execute_sql(f"DROP {kind} {name}")
        except TableException:
            if not may_be_missing:
                raise
            self.execute_sql(f"DROP {kind} IF EXISTS {name}")  # raises any other cause again
            return False
        return True

    def list_catalogs(self) -> list[str]:
        return self._session.show("SHOW CATALOGS")

    def list_databases(self) -> list[str]:
        return self._session.show("SHOW DATABASES")

    def list_tables(self) -> list[str]:
        return self._session.show("SHOW TABLES")

    def list_views(self) -> list[str]:
        return self._session.show("SHOW VIEWS")

    def list_temporary_tables(self) -> list[str]:
        """Returns the temporary tables and views."""
        views = self.list_views()
        return [name for name in self.list_tables() if self._is_temporary("VIEW" if name in views else "TABLE", name)]

    def list_temporary_views(self) -> list[str]:
        return [name for name in self.list_views() if self._is_temporary("VIEW", name)]

    def _is_temporary(self, kind: str, name: str) -> bool:
        return self._session.show(f"SHOW CREATE {kind} {quote(name)}")[0].startswith("CREATE TEMPORARY")

    def list_modules(self) -> list[str]:
        return self._session.show("SHOW MODULES")

    def list_functions(self) -> list[str]:
        return self._session.show("SHOW FUNCTIONS")

    def list_user_defined_functions(self) -> list[str]:
        return self._session.show("SHOW USER FUNCTIONS")

    def get_current_catalog(self) -> str:
        return self._session.show("SHOW CURRENT CATALOG")[0]

    def get_current_database(self) -> str:
        return self._session.show("SHOW CURRENT DATABASE")[0]

    def create_catalog(self, catalog_name: str, catalog_descriptor: CatalogDescriptor) -> None:
        self.execute_sql(f"CREATE CATALOG {quote(catalog_name)} {with_clause(catalog_descriptor._options)}")

    def register_catalog(self, catalog_name: str, catalog: CatalogDescriptor) -> None:
        self.create_catalog(catalog_name, catalog)

    def use_catalog(self, catalog_name: str) -> None:
        self.execute_sql(f"USE CATALOG {quote(catalog_name)}")

    def use_database(self, database_name: str) -> None:
        self.execute_sql(f"USE {quote(database_name)}")

    # The calls of PyFlink 1 that later versions have dropped.

    register_table = create_temporary_view
    register_java_function = create_java_temporary_system_function

    def register_table_source(self, name: str, table_source: TableDescriptor) -> None:
        self.create_temporary_table(name, table_source)

    def register_table_sink(self, name: str, table_sink: TableDescriptor) -> None:
        self.create_temporary_table(name, table_sink)

    def from_table_source(self, table_source: TableDescriptor) -> Table:
        return self.from_descriptor(table_source)

    def scan(self, *table_path: str) -> Table:
        return self.from_path(".".join(map(quote, table_path)))

    def connect(self, connector_descriptor: ConnectorDescriptor) -> ConnectTableDescriptor:
        return ConnectTableDescriptor(self.create_temporary_table, connector_descriptor)

    def insert_into(self, target_path: str, table: Table) -> None:
        table.insert_into(target_path)

    def sql_update(self, stmt: str) -> None:
        """Runs a statement, or keeps an INSERT for ``execute``."""
        if self._session.describe(stmt)["kind"] == "insert":
            TablePipeline(self._session, stmt)
        else:
            self.execute_sql(stmt)

    def execute(self, job_name: str) -> Any:
        """Runs the INSERTs of ``insert_into`` and ``sql_update`` as one job, and waits for its end."""
        if not self._session.pending_inserts:
            raise TableException("there is no INSERT of insert_into or sql_update to run: execute_sql and execute_insert run by themselves")
        inserts = self.create_statement_set()
        inserts._inserts, self._session.pending_inserts = self._session.pending_inserts, []
        own = self._config.get_configuration()
        before = own.to_dict().get(_JOB_NAME)
        own.set_string(_JOB_NAME, job_name)
        try:
            result = inserts.execute()
        finally:
            _ = own.remove_config(_JOB_NAME) if before is None else own.set_string(_JOB_NAME, before)
        result.wait()
        client = result.get_job_client()
        return client and client.get_job_execution_result().result()


def _unless_exists(ignore: bool) -> str:
    return "IF NOT EXISTS " if ignore else ""


class BatchTableEnvironment(TableEnvironment):
    """PyFlink 1's table environment in batch mode."""

    @staticmethod
    def create(  # type: ignore[override]  # PyFlink's signature
        execution_environment: StreamExecutionEnvironment | None = None,
        table_config: TableConfig | None = None,
        environment_settings: EnvironmentSettings | None = None,
    ) -> BatchTableEnvironment:
        settings = Configuration(environment_settings.get_configuration() if environment_settings else None)
        settings.add_all(table_config.get_configuration() if table_config else Configuration()).set_string(MODE, "BATCH")
        return BatchTableEnvironment(settings, execution_environment._config if execution_environment else Configuration())


class StreamTableEnvironment(TableEnvironment, StreamConversions):
    """A table environment that inherits the settings of a StreamExecutionEnvironment."""

    @staticmethod
    def create(  # type: ignore[override]  # PyFlink's signature
        stream_execution_environment: StreamExecutionEnvironment | None = None,
        environment_settings: EnvironmentSettings | TableConfig | None = None,
        table_config: TableConfig | None = None,
    ) -> StreamTableEnvironment:
        """PyFlink 1 also took a TableConfig, as the second argument or by name."""
        if stream_execution_environment is None and environment_settings is None:
            raise ValueError("pass a stream_execution_environment, environment_settings, or both")
        settings = Configuration()
        for given in (environment_settings, table_config):
            settings.add_all(given.get_configuration() if given else Configuration())
        streams = stream_execution_environment or StreamExecutionEnvironment()
        created = StreamTableEnvironment(settings, streams._config)
        created._streams = streams
        return created

    def create_statement_set(self) -> StatementSet:
        return StatementSet(self._session, self._streams)

    def create_temporary_view(self, view_path: str, table_or_data_stream: Table | DataStream, *fields_or_schema: Any) -> None:
        if isinstance(table_or_data_stream, DataStream):
            table_or_data_stream = self.from_data_stream(table_or_data_stream, *fields_or_schema)
        super().create_temporary_view(view_path, table_or_data_stream)
