"""TPC-H as change logs: the initial load, followed by the inserts and deletes of the benchmark's refresh functions."""

from dataclasses import dataclass
from pathlib import Path

import duckdb
import tpc

KEYS = {
    "region": "r_regionkey",
    "nation": "n_nationkey",
    "supplier": "s_suppkey",
    "customer": "c_custkey",
    "part": "p_partkey",
    "partsupp": "ps_partkey, ps_suppkey",
    "orders": "o_orderkey",
    "lineitem": "l_orderkey, l_linenumber",
}
ORDER_KEYS = {"orders": "o_orderkey", "lineitem": "l_orderkey"}
# As in TPC-H, a refresh inserts one in 1,000 orders with their lines, and then deletes as many old ones.
SLICES = 1000
REFRESHES = 200


def slice_of(table: str) -> str:
    """Returns an expression for the slice of a row. Refresh n inserts slice 2n, and deletes slice 2n + 1."""
    return f"hash({ORDER_KEYS[table]}) % {SLICES}" if table in ORDER_KEYS else str(SLICES)


@dataclass
class ChangeLogs:
    """A file in Debezium's JSON for each table of a data set."""

    data: tpc.Dataset

    def folder(self, table: str) -> Path:
        return self.data.folder / "changes" / table

    def generate(self) -> None:
        self.data.generate()
        db = self.data.views("parquet")
        for table, key in KEYS.items():
            folder, part = self.folder(table), slice_of(table)
            if (folder / "log.json").exists():
                continue
            folder.mkdir(parents=True, exist_ok=True)
            db.execute(f"""COPY (SELECT before, after, op FROM (
                SELECT NULL AS before, t AS after, 'c' AS op, {key}, if({part} < {2 * REFRESHES} AND {part} % 2 = 0, {part}, -1) AS step
                FROM {table} t
                UNION ALL SELECT t, NULL, 'd', {key}, {part} FROM {table} t WHERE {part} < {2 * REFRESHES} AND {part} % 2 = 1
              ) ORDER BY step, {key}) TO '{folder}/.log.json' (FORMAT json)""")
            (folder / ".log.json").rename(folder / "log.json")

    def tables(self, endless: bool = False) -> list[str]:
        """Returns the CREATE TABLE statements of Weir and Flink. Endless tables wait for more files."""
        more = ", 'source.monitor-interval' = '1 h'" if endless else ""
        return [
            f"CREATE TEMPORARY TABLE {table} ({tpc.flink_columns(columns)}, PRIMARY KEY ({KEYS[table]}) NOT ENFORCED) "
            f"WITH ('connector' = 'filesystem', 'path' = '{self.folder(table)}', 'format' = 'debezium-json'{more})"
            for table, columns in self.data.schema().items()
        ]

    def final_views(self) -> duckdb.DuckDBPyConnection:
        """Returns a connection with the tables as the last refresh leaves them. They come from the Parquet files, not from the logs."""
        db = tpc.connect("tpch")
        for table in KEYS:
            part = slice_of(table)
            db.execute(
                f"CREATE VIEW {table} AS FROM '{self.data.folder}/{table}.parquet' WHERE {part} >= {2 * REFRESHES} OR {part} % 2 = 0"
            )
        return db
