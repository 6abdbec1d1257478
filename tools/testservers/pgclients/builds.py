"""dbt builds the project of the folder dbt in Weir, and in its source, which has shop.sql. The arguments are the URLs of both."""

import os
import shutil
import sys
import tempfile
from collections import Counter
from pathlib import Path

import psycopg
from dbt.cli.main import dbtRunner

PROJECT = Path(__file__).resolve().parent / "dbt"


def dbt(server: psycopg.Connection, project: str, edition: int, *command: str) -> bool:
    os.environ |= {"PGPORT": str(server.info.port), "DO_NOT_TRACK": "1"}
    options = "--project-dir", project, "--profiles-dir", project, "--vars", f"edition: {edition}", "--no-version-check"
    return bool(dbtRunner().invoke([*command, *options]).success)


def check(weir: psycopg.Connection, postgres: psycopg.Connection, scratch: str) -> None:
    ours = shutil.copytree(PROJECT, f"{scratch}/weir")
    theirs = shutil.copytree(PROJECT, f"{scratch}/postgres", ignore=shutil.ignore_patterns("macros"))

    def compare(edition: int) -> None:
        postgres.execute(f"UPDATE shop.orders SET cents = cents + 1; DELETE FROM shop.orders WHERE id = {edition}")
        weir.execute("WAIT FOR LSN %s ON analytics.spending", postgres.execute("SELECT pg_current_wal_lsn()::text").fetchone())
        assert dbt(postgres, theirs, edition, "build", "--full-refresh", "--quiet")
        for model in PROJECT.glob("models/*.sql"):
            got, want = (Counter(c.execute(f"SELECT * FROM analytics.{model.stem}")) for c in (weir, postgres))
            assert got == want, f"{model.stem} of edition {edition}: got {got}, want {want}"

    def jobs() -> set[str]:
        return {job[0] for job in weir.execute("SHOW JOBS")}

    assert dbt(weir, ours, 1, "build")
    before = jobs()
    assert dbt(weir, ours, 1, "build")
    assert jobs() <= before, "a run without changes has started a job"
    assert dbt(weir, ours, 1, "source", "freshness")
    assert dbt(weir, ours, 1, "docs", "generate")
    assert not dbt(weir, ours, 2, "run", "--select", "tiers"), "a reader that is not selected has lost its column"
    compare(1)
    for edition in 2, 3:  # a view becomes a table and then a view again, a type changes, and a column is renamed
        assert dbt(weir, ours, edition, "build")
        compare(edition)


with tempfile.TemporaryDirectory() as folder:
    check(psycopg.connect(sys.argv[1], autocommit=True), psycopg.connect(sys.argv[2], autocommit=True), folder)
