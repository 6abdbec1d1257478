"""Changes to the source database, and PostgreSQL's answers."""

from contextlib import suppress
from random import Random

import psycopg

from compare import Result, read
from generate import Generator
from schema import Object, Schema

FILLS = 6  # attempts to generate rows for which each view has several
UNCOMPUTABLE = (
    psycopg.DataError,
    psycopg.errors.CardinalityViolation,
    psycopg.errors.FunctionExecutedNoReturnStatement,
    psycopg.errors.RaiseException,
)
PLAN_CHOICES = ("hashagg", "hashjoin", "mergejoin", "nestloop", "incremental_sort")

# Skips the statements that violate a unique index, or whose values do not fit.
TRY_EACH = """
CREATE OR REPLACE FUNCTION pg_temp.try_each(statements text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE statement text;
BEGIN
    FOREACH statement IN ARRAY statements LOOP
        BEGIN EXECUTE statement; EXCEPTION WHEN data_exception OR integrity_constraint_violation OR generated_always THEN END;
    END LOOP;
END $$
"""


class SourceError(Exception):
    """PostgreSQL cannot store the rows or compute the views, and other rows would not help."""


class Source:
    def __init__(self, schema: Schema, views: list[Object]) -> None:
        self.schema, self.db = schema, schema.db
        self.current: dict[Object, Result] = {}  # the answers after the last commit
        self.db.execute("SET session_replication_role = replica")  # disables triggers and foreign keys
        self.db.execute("SET enable_nestloop = off")  # the tables have no statistics
        self.db.execute("SET statement_timeout = '20s'")  # a recursive view may never end on generated rows
        self.db.execute(TRY_EACH)
        for o in schema.closure(views):
            if o.is_table:
                schema.relax(o)
            elif o.kind == "m":
                for (index,) in self.db.execute("SELECT indexrelid::regclass::text FROM pg_index WHERE indrelid = %s", [o.oid]):
                    self.db.execute(f"DROP INDEX {index}")

    def answers(self, views: list[Object]) -> dict[Object, Result]:
        for o in self.schema.closure(views):
            if o.kind == "m":
                self.db.execute(f"REFRESH MATERIALIZED VIEW {o.name}")
        return {view: read(self.db, view.name) for view in views}

    def clear(self, views: list[Object]) -> None:
        for o in self.schema.closure(views):
            if o.is_table:
                self.db.execute(f"DELETE FROM {o.name}")
        self.current |= self.answers(views)

    def fill(self, generator: Generator, views: list[Object]) -> None:
        for _ in range(FILLS):
            self.clear(views)
            self.apply(generator.fill(), views)
            if all(len(answer.rows) > 1 for answer in self.current.values()):
                break

    def apply(self, statements: list[str], views: list[Object]) -> None:
        """Commits the statements, except those after which PostgreSQL cannot compute one of the views."""
        try:
            with suppress(*UNCOMPUTABLE), self.db.transaction():
                self.db.execute("SELECT pg_temp.try_each(%s)", [statements])
                self.current = self.answers(views)
                return
        except psycopg.Error as error:
            raise SourceError(error.diag.message_primary) from error
        if half := len(statements) // 2:
            self.apply(statements[:half], views)
            self.apply(statements[half:], views)

    def other_answers(self, view: Object, seeds: range) -> list[Result]:
        """Returns the answers for other orders of the same rows, and for other plans. They differ if the view has ties."""
        answers = []
        tables = {o.name: ", ".join(c.name for c in self.schema.columns(o.oid)) for o in self.schema.closure([view]) if o.is_table}
        for i in seeds:
            with self.db.transaction(force_rollback=True):
                self.db.execute("SET LOCAL enable_indexscan = off")
                for choice in PLAN_CHOICES:
                    self.db.execute(f"SET LOCAL enable_{choice} = {Random(f'{choice}{i}').random() < 0.6}")
                order = f"md5(moved::text || {i // 2}) {'DESC' if i % 2 else 'ASC'}"
                for table, columns in tables.items():
                    self.db.execute(f"""WITH moved AS (DELETE FROM {table} RETURNING {columns})
                        INSERT INTO {table} ({columns}) OVERRIDING SYSTEM VALUE SELECT * FROM moved ORDER BY {order}""")
                answers.append(self.answers([view])[view])
        return answers

    def position(self) -> str:
        return str(self.db.execute("SELECT pg_current_wal_lsn()").fetchall()[0][0])
