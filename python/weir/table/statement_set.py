"""Several INSERTs that run as one job."""

from __future__ import annotations

from weir._session import Checked, Session
from weir._unsupported import Partial
from weir.datastream import StreamExecutionEnvironment
from weir.table.explain_detail import ExplainDetail, detail_list
from weir.table.table import Table
from weir.table.table_descriptor import TableDescriptor
from weir.table.table_pipeline import TablePipeline
from weir.table.table_result import TableResult
from weir.util.exceptions import TableException


class StatementSet(Partial):
    """Collects INSERTs. The job reads a source that they share once."""

    def __init__(self, session: Session, streams: StreamExecutionEnvironment | None = None) -> None:
        self._session, self._streams = session, streams
        self._inserts: list[Checked] = []

    def add_insert_sql(self, stmt: str) -> StatementSet:
        insert = Checked(self._session, stmt, "insert")
        self._session.explain(insert.described["statement"])  # reports a mistake here, as Flink does
        self._inserts.append(insert)
        return self

    def add_insert(self, target_path_or_descriptor: str | TableDescriptor, table: Table, overwrite: bool = False) -> StatementSet:
        return self.add_insert_sql(table._insert(self._session, target_path_or_descriptor, overwrite))

    def add(self, table_pipeline: TablePipeline) -> StatementSet:
        self._session.pending_inserts = [insert for insert in self._session.pending_inserts if insert is not table_pipeline._insert]
        self._inserts.append(table_pipeline._insert)
        return self

    def attach_as_datastream(self) -> None:
        """Makes the INSERTs part of the next job of the StreamExecutionEnvironment, and empties the set."""
        if self._streams is None:
            raise TableException("attach_as_datastream needs a StreamTableEnvironment")
        self._streams._inserts += [(self._session, insert.sql(self._session)) for insert in self._inserts]
        self._inserts = []

    def _sql(self) -> str:
        if not self._inserts:
            raise TableException("the statement set is empty: add INSERTs with add_insert_sql or add_insert")
        return "STATEMENT SET BEGIN\n" + "".join(insert.sql(self._session) + ";\n" for insert in self._inserts) + "END"

    def explain(self, *extra_details: ExplainDetail) -> str:
        return self._session.explain(self._sql(), detail_list(extra_details))

    def print_explain(self, *extra_details: ExplainDetail) -> None:
        print(self.explain(*extra_details))

    def execute(self) -> TableResult:
        """Submits the job, and empties the set."""
        statement, self._inserts = "EXECUTE " + self._sql(), []
        return TableResult(self._session.execute(statement), self._session)
