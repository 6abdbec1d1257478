"""Translates a graph of streams into SQL: connectors become tables, and each chain of operators becomes a process function."""

from __future__ import annotations

import itertools
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any, Protocol

from weir._session import Session
from weir._shipping import definition, literal, quote, with_clause
from weir.common.typeinfo import PICKLED, TypeInformation
from weir.datastream._operators import AssignTimestamps, Map, Operator
from weir.datastream._stage import KeyedTail, Stage, TaggedTail, Tail


class TableQuery(Protocol):
    """What a stream needs of the Table that it reads."""

    _session: Session

    def _sql(self, session: Session) -> str: ...


@dataclass
class Source:
    """Rows that become records: of a connector, of a Table, or of a query."""

    reads: str
    timed: bool = False
    columns: list[tuple[str, str]] = field(default_factory=list)
    clauses: list[str] = field(default_factory=list)
    options: dict[str, Any] = field(default_factory=dict)
    query: str = ""
    table: TableQuery | None = None
    changes: bool = False

    def bounded(self) -> bool:
        if self.options.get("connector") == "kafka":
            return bool(self.options.get("scan.bounded.mode"))
        return not self.options.get("source.monitor-interval")


@dataclass(eq=False)
class Node:
    """An operator, a source, a side output (tag), or else a union of its inputs."""

    inputs: list[Node]
    type: TypeInformation = PICKLED
    operator: Operator | None = None
    key: KeyedTail | None = None  # by which the input of the operator is partitioned
    source: Source | None = None
    tag: str = ""
    name: str = ""
    uid: str = ""
    parallelism: int = 0
    side_outputs: dict[str, TypeInformation] = field(default_factory=dict)


def upstream(nodes: Iterable[Node]) -> list[Node]:
    """Returns some nodes and all that they read, each once."""
    found, waiting = dict[Node, None](), list(nodes)
    while waiting:
        if (node := waiting.pop()) not in found:
            found[node] = None
            waiting += node.inputs
    return list(found)


def _names(columns: Iterable[tuple[str, str]]) -> str:
    return ", ".join(quote(name) for name, _ in columns)


@dataclass
class _Chain:
    """A stage that more operators may join."""

    query: str
    stage: Stage
    nodes: list[Node] = field(default_factory=list)
    changes: bool = False


class Planner:
    """Creates temporary tables, functions and views in a session. Their names depend only on the graph, as savepoints need."""

    def __init__(self, session: Session, ends: list[Node]) -> None:
        self._session, nodes = session, upstream(ends)
        self._readers = Counter([*ends, *(source for node in nodes for source in node.inputs)])
        self._tagged = {node.inputs[0] for node in nodes if node.tag}
        self._views: dict[Node, str] = {}
        self._taken = session.stream_names
        self._batch_mode = not session.is_streaming()

    def _name(self, label: str, unique: bool = False) -> str:
        label = re.sub(r"\W+", "_", label.lower())[:60]
        candidates: Iterator[str] = (f"{label}${n or ''}" for n in itertools.count(0 if unique else 1))
        name = next(name for name in candidates if name not in self._taken)
        self._taken.add(name)
        return quote(name)

    def table(self, uid: str, columns: list[tuple[str, str]], options: dict[str, Any], role: str, clauses: Iterable[str] = ()) -> str:
        name = self._name(uid or f"{options['connector']}_{role}", bool(uid))
        lines = ", ".join([*(f"{quote(column)} {sql}" for column, sql in columns), *clauses])
        self._session.execute(f"CREATE TEMPORARY TABLE {name} ({lines}) {with_clause(options)}")
        return name

    def query(self, node: Node, tail: Tail, rowtime: str = "") -> str:
        """Returns a query with the records of a node, as the columns of tail."""
        if node.operator is None and node.source is None and not node.tag:
            return " UNION ALL ".join(self.query(source, tail, rowtime) for source in node.inputs)
        return self._close(self._chain(node), tail, rowtime)

    def _chain(self, node: Node) -> _Chain:
        if node.tag:
            chain = _Chain(f"SELECT v, ts FROM {self._view(node.inputs[0])} WHERE tag = {literal(node.tag)}", Stage("pickled"))
            chain.stage.operators.append((Map(lambda value: value), node.type))
            return chain
        if node.source is None and (self._readers[node] > 1 or node in self._tagged):
            return self._reading(node)
        return self._own_chain(node)

    def _reading(self, node: Node) -> _Chain:
        main = " WHERE tag = ''" if node in self._tagged else ""
        return _Chain(f"SELECT v, ts FROM {self._view(node)}{main}", Stage("pickled"))

    def _view(self, node: Node) -> str:
        """Computes a node once for all of its readers."""
        if node not in self._views:
            query = self._close(self._own_chain(node), TaggedTail() if node in self._tagged else Tail())
            self._views[node] = self._name("stream")
            self._session.execute(f"CREATE TEMPORARY VIEW {self._views[node]} AS {query}")
        return self._views[node]

    def _own_chain(self, node: Node) -> _Chain:
        if source := node.source:
            if node not in self._views:
                if source.options:
                    table = self.table(node.uid, source.columns, source.options, "source", source.clauses)
                    self._views[node] = f"SELECT {_names(source.columns)} FROM {table}"
                elif source.table is not None:
                    self._views[node] = f"SELECT {_names(source.columns)} FROM (\n{source.table._sql(self._session)}\n)"
            return _Chain(self._views.get(node, source.query), Stage(source.reads, source.timed), changes=source.changes)
        if node.operator is None:
            return _Chain(self.query(node, Tail()), Stage("pickled"))
        if node.key:
            chain = _Chain(self.query(node.inputs[0], node.key), Stage("pickled", keyed=True, selector=node.key))
        elif not self._joins(chain := self._chain(node.inputs[0]), node):
            chain = _Chain(self._close(chain, Tail()), Stage("pickled"))
        chain.nodes.append(node)
        chain.stage.operators.append((node.operator, node.type))
        return chain

    @staticmethod
    def _joins(chain: _Chain, node: Node) -> bool:
        """A stage has one parallelism and one input watermark, which its timers and contexts go by."""
        assigned = any(isinstance(n.operator, AssignTimestamps) for n in chain.nodes)
        if isinstance(node.operator, AssignTimestamps) and (assigned or chain.stage.keyed):
            return False
        if assigned and node.operator is not None and node.operator.label == "process":
            return False
        return not chain.nodes or chain.nodes[-1].parallelism == node.parallelism

    def _close(self, chain: _Chain, tail: Tail, rowtime: str = "") -> str:
        stage, nodes = chain.stage, chain.nodes
        stage.tail, stage.batch_mode = tail, self._batch_mode
        description: dict[str, Any] = {"kind": "process", "changes": chain.changes, "rowtime": rowtime}
        for node in nodes:
            description["parallelism"] = node.parallelism
            if isinstance(node.operator, AssignTimestamps) and not self._batch_mode:
                description |= {"ownWatermarks": True, "idlenessMillis": node.operator.idleness}
        labels = [node.name or node.operator.label for node in nodes if node.operator]
        if stage.keyed:  # its state is found by this name, which must not depend on the operators that follow
            name = self._name(nodes[0].uid or f"keyed_{stage.operators[0][0].label}", bool(nodes[0].uid))
        else:
            name = self._name("_".join(labels) or "convert")
        result = "ROW<" + ", ".join(f"{quote(column)} {sql}" for column, sql in tail.columns) + ">"
        code = definition(" -> ".join(labels) or "convert", stage, description, {"result": result})
        self._session.execute(f"CREATE TEMPORARY SYSTEM FUNCTION {name} {code}")
        return f"SELECT {_names(tail.columns)} FROM TABLE({name}(TABLE ({chain.query}){' PARTITION BY k' if stage.keyed else ''}))"
