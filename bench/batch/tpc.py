"""The data and queries of TPC-H and TPC-DS, from DuckDB's extensions, and DuckDB's answers."""

import importlib
import json
import re
import time
from dataclasses import dataclass
from pathlib import Path

import duckdb
from answers import Result, text_of

GENERATORS = {"tpch": "dbgen", "tpcds": "dsdgen"}
FLINK_TYPES = {"VARCHAR": "STRING", "INTEGER": "INT"}


def connect(suite: str) -> duckdb.DuckDBPyConnection:
    """Returns a connection with the suite's extension, which divides integers and orders NULLs as Flink does."""
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    package = Path(importlib.import_module(f"duckdb_extension_{suite}").__path__[0])
    db.load_extension(str(next(package.glob(f"**/{suite}.duckdb_extension"))))
    db.execute("SET enable_progress_bar = false; SET integer_division = true; SET default_null_order = 'nulls_first_on_asc_last_on_desc'")
    return db


def portable(query: str, integers: list[str]) -> str:
    """Returns a query that means the same to DuckDB and Flink, whose average of integers is an integer."""
    query = re.sub(rf"\bavg\((agg1|{'|'.join(integers)})\)", r"avg(CAST(\1 AS DOUBLE))", query, flags=re.I)
    query = query.replace("stddev_samp(inv_quantity_on_hand)", "stddev_samp(CAST(inv_quantity_on_hand AS DOUBLE))")
    query = query.replace("in_cat) CATALOG", "in_cat) catalog")  # names are case-sensitive
    query = query.replace("d1.d_date + 5", "d1.d_date + INTERVAL '5' DAY")
    return query.strip().rstrip(";")


def flink_dialect(query: str) -> str:
    """Quotes names as Flink does."""
    query = re.sub(r"(?<=AS )value\b|\bvalue(?= DESC)", '"value"', query)  # a reserved word
    query = re.sub(r"GROUP BY\s+supplier_no", "GROUP BY l_suppkey", query)  # GROUP BY cannot name an alias
    return re.sub(r'"([^"]+)"', r"`\1`", query)


def flink_columns(columns: list[list[str]]) -> str:
    return ", ".join(f"{name} {FLINK_TYPES.get(kind, kind)}" for name, kind in columns)


@dataclass
class Dataset:
    """The tables of a suite at one scale, as Parquet and CSV files in a directory."""

    suite: str
    scale: str
    root: Path

    @property
    def folder(self) -> Path:
        return self.root / f"{self.suite}-{self.scale}"

    def generate(self) -> None:
        """Writes the files, unless they exist. schema.json is written last, and marks them as complete."""
        if (self.folder / "schema.json").exists():
            return
        print(f"generating {self.folder}", flush=True)
        self.folder.mkdir(parents=True, exist_ok=True)
        db, schema = connect(self.suite), {}
        db.execute(f"CALL {GENERATORS[self.suite]}(sf = {float(self.scale)})")
        for (table,) in db.execute("SHOW TABLES").fetchall():
            schema[table] = [row[:2] for row in db.execute(f"DESCRIBE {table}").fetchall()]
            db.execute(f"COPY {table} TO '{self.folder}/{table}.parquet'")
            db.execute(f"COPY {table} TO '{self.folder}/{table}.csv' (DELIMITER '|', HEADER false)")
        (self.folder / "schema.json").write_text(json.dumps(schema))

    def schema(self) -> dict[str, list[list[str]]]:
        schema: dict[str, list[list[str]]] = json.loads((self.folder / "schema.json").read_text())
        return schema

    def queries(self) -> dict[int, str]:
        integers = [name for columns in self.schema().values() for name, kind in columns if kind in ("INTEGER", "BIGINT")]
        rows = connect(self.suite).execute(f"SELECT query_nr, query FROM {self.suite}_queries()").fetchall()
        return {number: portable(query, integers) for number, query in rows}

    def tables(self, form: str) -> list[str]:
        """Returns the CREATE TABLE statements of Weir and Flink."""
        more = ", 'csv.field-delimiter' = '|', 'csv.null-literal' = ''" if form == "csv" else ""
        return [
            f"CREATE TEMPORARY TABLE {table} ({flink_columns(columns)}) "
            f"WITH ('connector' = 'filesystem', 'path' = '{self.folder}/{table}.{form}', 'format' = '{form}'{more})"
            for table, columns in self.schema().items()
        ]

    def views(self, form: str) -> duckdb.DuckDBPyConnection:
        """Returns a connection in which each table is a view of its file."""
        db = connect(self.suite)
        for table, columns in self.schema().items():
            source = f"'{self.folder}/{table}.{form}'"
            if form == "csv":
                types = {name: kind for name, kind in columns}
                source = f"read_csv({source}, delim = '|', header = false, auto_detect = false, columns = {types})"
            db.execute(f"CREATE VIEW {table} AS FROM {source}")
        return db

    def answer(self, db: duckdb.DuckDBPyConnection, form: str, number: int, query: str, cached: bool) -> Result:
        """Runs a query on DuckDB and stores the result. With cached, a stored result of the same query is used."""
        file = self.folder / "answers" / f"{form}-{number}.json"
        if cached and file.exists() and (stored := json.loads(file.read_text()))["query"] == query:
            return Result(stored["cpu"], stored["rows"])
        result = run_duckdb(db, query)
        file.parent.mkdir(exist_ok=True)
        file.write_text(json.dumps({"query": query, "cpu": result.cpu, "rows": result.rows}))
        return result


def run_duckdb(db: duckdb.DuckDBPyConnection, query: str) -> Result:
    before = time.process_time()
    rows = db.execute(query).fetchall()
    return Result(time.process_time() - before, [[text_of(value) for value in row] for row in rows])
