"""The engine's reply to a statement, before its values are converted to Python's."""

from __future__ import annotations

import weakref
from collections import deque
from collections.abc import Iterator
from typing import Any

from weir._engine import Reply, engine
from weir.common.job_client import JobClient


class Rows:
    """The rows of a result as the engine sends them: the change kind, and then the values. A query that is dropped is canceled."""

    def __init__(self, reply: Reply) -> None:
        self.handle: int = reply.get("result", 0)
        self.buffered: deque[list[Any]] = deque(reply.get("rows", ()))
        self.open = reply["kind"] == "query"
        self.text = False
        if self.open:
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
        if self.kind == "ok":
            reply |= {"columns": [{"name": "result", "type": "STRING"}], "rows": [[0, "OK"]]}
        elif self.kind == "insert":  # as in Flink, -1 stands for an unknown number of rows
            sinks = reply["sinks"]
            reply |= {"columns": [{"name": sink, "type": "BIGINT"} for sink in sinks], "rows": [[0] + [-1] * len(sinks)]}
        self.columns: list[dict[str, Any]] = reply["columns"]
        self.rows = Rows(reply)
        self.client = JobClient(reply["job"], self.rows.handle, self.rows) if "job" in reply else None
