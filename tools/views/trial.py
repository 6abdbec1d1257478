"""Some of a schema's views as materialized views in Weir, and their verdicts."""

import re
from dataclasses import dataclass

import psycopg

from compare import Result, determined, difference, read
from generate import Generator
from schema import Connection, Object, Schema
from source import Source, SourceError

MAX_SHUFFLES = 40  # a tie that none of them shows is reported as wrong


@dataclass
class Verdict:
    state: str = "equal"  # or refused, failed, wrong, untested
    detail: str = ""
    comparisons: int = 0
    empty: int = 0  # comparisons without rows
    partial: int = 0  # comparisons that were limited to the part of the result that the query determines


def message(error: psycopg.Error) -> str:
    return " ".join((error.diag.message_primary or str(error)).rstrip("^").split())


class Trial:
    def __init__(self, schema: Schema, weir: Connection, views: list[Object]) -> None:
        self.schema, self.weir, self.source = schema, weir, Source(schema, views)
        self.verdicts = {view: Verdict() for view in views}
        self.warnings: list[str] = []
        self.created: list[str] = []  # the kind and the name of each object
        weir.add_notice_handler(self.note)

    def note(self, notice: psycopg.errors.Diagnostic) -> None:
        self.warnings.append(notice.message_primary or "")

    def drop(self) -> None:
        self.weir.remove_notice_handler(self.note)
        for what in reversed(self.created):
            self.weir.execute(f"DROP {what}")

    def remaining(self) -> list[Object]:
        return [view for view, verdict in self.verdicts.items() if verdict.state == "equal"]

    def run(self, rows: int, rounds: int, seed: int) -> None:
        try:
            self.run_rounds(rows, rounds, seed)
        except SourceError as error:
            self.verdicts |= {view: Verdict("untested", f"PostgreSQL: {error}") for view in self.remaining()}

    def run_rounds(self, rows: int, rounds: int, seed: int) -> None:
        for view in self.remaining():
            try:
                self.source.clear([view])
            except psycopg.Error as error:
                self.verdicts[view] = Verdict("untested", f"PostgreSQL: {message(error)}")
        generator = Generator(self.schema, self.remaining(), rows, seed)
        self.source.fill(generator, self.remaining())
        self.create()
        self.compare_all()
        for _ in range(rounds if self.remaining() else 0):
            self.source.apply(generator.changes(), self.remaining())
            self.compare_all()

    def refusal(self, kind: str, o: Object) -> str:
        """Creates an object, and returns Weir's error or ""."""
        try:
            self.weir.execute(f"CREATE {kind} {o.name} AS {o.text}" if o.is_view else o.text)
        except psycopg.Error as error:
            if self.weir.broken:
                raise
            return message(error)
        self.created.append(f"{kind} {o.name}")
        return ""

    def create(self) -> None:
        """A view that is not selected, or is refused as a materialized view, becomes a plain view for those that read it."""
        missing: dict[Object, str] = {}
        for o in self.schema.closure(self.remaining()):
            if o.is_table:
                continue
            self.weir.execute(f"CREATE SCHEMA IF NOT EXISTS {o.schema}")
            if o in self.remaining():
                refusal = self.refusal("MATERIALIZED VIEW", o)
                if not refusal:
                    continue
                self.verdicts[o] = Verdict("refused", self.cause(o, refusal, missing))
            if refusal := self.refusal("VIEW" if o.is_view else "FUNCTION", o):
                missing[o] = self.cause(o, refusal, missing)

    def cause(self, user: Object, refusal: str, missing: dict[Object, str]) -> str:
        named = (o for o in self.schema.uses(user) if o in missing and o.short_name in re.findall(r"\w+", refusal))
        return next((f"{o.name}: {missing[o]}" for o in named), refusal)

    def compare_all(self) -> None:
        position = self.source.position()
        for view in self.remaining():
            try:
                if any(o.is_table for o in self.schema.closure([view])):
                    self.weir.execute(f"WAIT FOR LSN '{position}' ON {view.name} WITH (TIMEOUT '2 min')")
                self.warnings.clear()
                got = read(self.weir, view.name)
            except psycopg.Error as error:
                self.verdicts[view].state, self.verdicts[view].detail = "failed", message(error)
            else:
                self.compare(view, self.source.current[view], got)

    def compare(self, view: Object, want: Result, got: Result) -> None:
        verdict = self.verdicts[view]
        verdict.comparisons += 1
        verdict.empty += not want.rows
        if not difference(want, got, want.forms()):
            return
        answers = [want]
        for seed in range(0, MAX_SHUFFLES, 2):
            answers += self.source.other_answers(view, range(seed, seed + 2))
            forms = determined(answers)
            if not difference(want, got, forms):
                break
        verdict.partial += 1
        varies = any(len(answer.rows) != len(want.rows) for answer in answers)
        if varies and self.warnings:  # nothing is compared, so nothing shows that the warning is harmless
            verdict.state, verdict.detail = "failed", self.warnings[0]
        elif varies:
            verdict.detail = "PostgreSQL's number of rows varies"
        elif found := difference(want, got, forms):
            verdict.state, verdict.detail = ("failed", self.warnings[0]) if self.warnings else ("wrong", found)
        elif skipped := [name for i, name in enumerate(want.names) if i not in forms]:
            verdict.detail = f"PostgreSQL's answer varies in {', '.join(skipped)}"
