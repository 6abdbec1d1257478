"""The engine's reply to a statement, before its values are converted to Python's.

The engine is the weir process that runs this program's SQL. A reply is a dict, decoded from its JSON. The reply's "kind" is "query" for a
SELECT, "insert" for an INSERT, and "ok" for a statement without a result. Other replies, such as that to SHOW, already have all their rows.
"""

from __future__ import annotations

import weakref
from collections import deque
from collections.abc import Iterator
from typing import Any

from weir._engine import Reply, engine
from weir.common.job_client import JobClient


class Rows:
    """Iterates over the rows of a result, and fetches those of a running query as they are needed.

    Each row is a list: the value of its RowKind (0 for an insert), and then the columns. A query is canceled when its Rows is
    garbage-collected.
    """

    def __init__(self, reply: Reply) -> None:
        self.handle: int = reply.get("result", 0)  # identifies the result in later calls to the engine
        self.buffered: deque[list[Any]] = deque(reply.get("rows", ()))
        self.open = reply["kind"] == "query"  # the engine may have more rows
        self.text = False  # set by a caller that prints the rows: the engine then sends the values as text
        if self.open:
            # A finalizer must not call the engine. It only lists the handle, which the next call to the engine closes.
            weakref.finalize(self, engine().abandoned.append, self.handle)

    def __iter__(self) -> Iterator[list[Any]]:
        return self

    def __next__(self) -> list[Any]:
        while self.open and not self.buffered:
            reply = engine().call("fetch", result=self.handle, text=self.text)
            self.buffered.extend(reply.get("rows", ()))
            self.open = not reply["done"]
        if not self.buffered:
            raise StopIteration
        return self.buffered.popleft()

    def close(self) -> None:
        self.buffered.clear()
        if self.open:
            self.open = False
            engine().call("cancel", result=self.handle)


class Result:
    """The columns and rows of a statement, and the client of its job if it has started one."""

    def __init__(self, reply: Reply) -> None:
        self.kind: str = reply["kind"]
        # Two kinds of replies have no rows. They get the single row that Flink returns for them; its leading 0 is the RowKind.
        if self.kind == "ok":
            reply |= {"columns": [{"name": "result", "type": "STRING"}], "rows": [[0, "OK"]]}
        elif self.kind == "insert":  # as in Flink, -1 stands for an unknown number of rows
            sinks = reply["sinks"]
            reply |= {"columns": [{"name": sink, "type": "BIGINT"} for sink in sinks], "rows": [[0] + [-1] * len(sinks)]}
        self.columns: list[dict[str, Any]] = reply["columns"]
        self.rows = Rows(reply)
        # The client holds on to the rows, so that the query is not canceled while the program has only the client.
        self.client = JobClient(reply["job"], self.rows.handle, self.rows) if "job" in reply else None
