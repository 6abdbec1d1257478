"""The result of a statement."""

from __future__ import annotations

from weir._engine import engine
from weir._results import Result, Rows
from weir._session import COLUMN_WIDTH, Session
from weir._unsupported import Partial
from weir.common.job_client import JobClient
from weir.common.types import Row, RowKind
from weir.table import _tableau
from weir.table._values import converter
from weir.table.result_kind import ResultKind
from weir.table.table_schema import Column, ResolvedSchema, TableSchema
from weir.util.exceptions import TableException

_KINDS = list(RowKind)

_Rows = Rows  # its path in the pickles of released jobs


class CloseableIterator:
    """Yields the rows of a result. Closing it cancels a query that still runs."""

    def __init__(self, rows: Rows, columns: list[Column]) -> None:
        self._rows, self._converters = rows, [converter(c) for c in columns]

    def __iter__(self) -> CloseableIterator:
        return self

    def __next__(self) -> Row:
        kind, *values = next(self._rows)
        return Row.of_kind(_KINDS[kind], *(convert(value) for convert, value in zip(self._converters, values)))

    next = __next__

    def close(self) -> None:
        self._rows.close()

    def __enter__(self) -> CloseableIterator:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class TableResult(Partial):
    """The result of ``execute_sql``. A query or INSERT has been submitted, and may still run."""

    def __init__(self, result: Result, session: Session) -> None:
        self._kind, self._rows, self._client = result.kind, result.rows, result.client
        self._streaming, self._max_width = session.is_streaming(), int(session.setting(COLUMN_WIDTH, "30"))
        self._columns = [Column(c) for c in result.columns]
        self._read = False

    def get_job_client(self) -> JobClient | None:
        return self._client

    def get_result_kind(self) -> int:
        return ResultKind.SUCCESS if self._kind == "ok" else ResultKind.SUCCESS_WITH_CONTENT

    def get_table_schema(self) -> TableSchema:
        return TableSchema.of(self._columns)

    def get_resolved_schema(self) -> ResolvedSchema:
        return ResolvedSchema(self._columns)

    def wait(self, timeout_ms: int | None = None) -> None:
        """Waits for the end of an INSERT, or for the first row of a query. Raises the job's failure, or TimeoutError."""
        if self._kind == "insert" or (self._rows.open and not self._read):
            engine().poll(
                "wait" if self._kind == "insert" else "ready", timeout_ms / 1000 if timeout_ms else None, result=self._rows.handle
            )

    def _take_rows(self) -> Rows:
        if self._kind != "query":
            self.wait()
            return Rows({"kind": self._kind, "rows": self._rows.buffered})
        if self._read:
            raise TableException("the rows of a query can be read once: keep the rows, or execute it again")
        self._read = True
        return self._rows

    def collect(self) -> CloseableIterator:
        """Returns the rows. In streaming mode they are changes: see ``Row.get_row_kind``."""
        return CloseableIterator(self._take_rows(), self._columns)

    def print(self) -> None:
        """Prints the rows as they arrive, until the result ends."""
        rows, names = self._take_rows(), [c.name for c in self._columns]
        if self._kind in ("ok", "text", "insert"):
            print(*next(rows)[1:], sep=", ")
        elif self._kind != "query":
            cells = [["" if v is None else str(v).upper() if isinstance(v, bool) else str(v) for v in row[1:]] for row in rows]
            _tableau.print_table(names, [max(map(_tableau.width, column)) for column in zip(names, *cells)], cells)
        else:
            rows.text, widths = True, [_tableau.width_of_type(c, self._max_width) for c in self._columns]
            try:
                if self._streaming:
                    _tableau.print_table(["op", *names], [2, *widths], ([str(_KINDS[row[0]]), *row[1:]] for row in rows))
                else:
                    _tableau.print_table(names, widths, (row[1:] for row in rows))
            finally:
                rows.close()
