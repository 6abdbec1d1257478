"""Runs the queries of sql/suite whose answers are Flink's on the real PyFlink, and compares its answers with the files.

With --write, it fills in the answers that are "?".
"""

import functools
import re
import sys

import suite_files
from pyflink.table import DataTypes, EnvironmentSettings, TableEnvironment
from pyflink.table.expressions import col


@functools.lru_cache(maxsize=2)
def environment(mode, setup):
    env = TableEnvironment.create(EnvironmentSettings.in_batch_mode() if mode == "batch" else EnvironmentSettings.in_streaming_mode())
    env.get_config().set("parallelism.default", "1").set("table.local-time-zone", "UTC")
    for statement in setup:
        if setting := re.fullmatch(r"SET '(.*)' = '(.*)'", statement):
            env.get_config().set(*setting.groups())
        else:
            env.execute_sql(statement)
    return env


def final_rows(env, query):
    table = env.sql_query(query)
    names = table.get_resolved_schema().get_column_names()
    texts = table.select(*(col(name).cast(DataTypes.STRING()).alias(f"c{i}") for i, name in enumerate(names)))
    rows = []
    with texts.execute().collect() as changes:
        for row in changes:
            if row.get_row_kind().name in ("UPDATE_BEFORE", "DELETE"):
                rows.remove(tuple(row))
            else:
                rows.append(tuple(row))
    return rows


def answers(case):
    """Streaming mode comes first. Flink refuses some queries there, and leaves outdated rows in the results of a few."""
    for mode in ("streaming", "batch"):
        if not any(re.match(rf"(skip|refused) (\S+, )*{mode}[,:]", line) for line in case.directives):
            try:
                yield final_rows(environment(mode, case.setup), case.query)
            except Exception as error:
                print(f"in {mode} mode:", " ".join(str(error).split())[:300], flush=True)


if __name__ == "__main__":
    sys.exit(suite_files.main("Flink", answers))
