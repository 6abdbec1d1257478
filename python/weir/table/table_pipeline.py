"""An INSERT that has not run yet."""

from __future__ import annotations

from weir._session import Checked, Session
from weir._unsupported import Partial
from weir.table.explain_detail import ExplainDetail, detail_list
from weir.table.table_result import TableResult


class TablePipeline(Partial):
    """The result of ``Table.insert_into``. Until it is executed, PyFlink 1's ``TableEnvironment.execute`` would run it."""

    def __init__(self, session: Session, insert: str) -> None:
        self._session, self._insert = session, Checked(session, insert, "insert")
        self.explain()  # reports a mistake here, as Flink does
        session.pending_inserts.append(self._insert)

    def execute(self) -> TableResult:
        self._session.pending_inserts = [insert for insert in self._session.pending_inserts if insert is not self._insert]
        return TableResult(self._session.execute(self._insert.sql(self._session)), self._session)

    def explain(self, *extra_details: ExplainDetail) -> str:
        return self._session.explain(self._insert.sql(self._session), detail_list(extra_details))

    def print_explain(self, *extra_details: ExplainDetail) -> None:
        print(self.explain(*extra_details))
