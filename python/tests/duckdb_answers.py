"""Like flink_answers.py, for the files of sql/suite whose answers are DuckDB's. A changelog is loaded as the table that it leaves."""

import csv
import datetime
import functools
import json
import pathlib
import re
import sys

import duckdb
import suite_files

TABLE = re.compile(r"CREATE TABLE (\w+) \((.*?)(?:, (?:WATERMARK|PRIMARY) .*)?\)\s+WITH \(.*'path' = '(.*?)'.*", re.DOTALL)


def rows_of(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    if path.suffix == ".csv":
        return [[value or None for value in row] for row in csv.reader(lines)]
    rows = []
    for change in map(json.loads, lines):
        if change["before"]:
            rows.remove(list(change["before"].values()))
        if change["after"]:
            rows.append(list(change["after"].values()))
    return rows


@functools.cache
def database(setup):
    db = duckdb.connect(config={"threads": 1})
    db.execute("SET integer_division = true")  # as in Flink
    for statement in setup:
        if table := TABLE.fullmatch(statement):
            rows = rows_of(pathlib.Path(table[3]))
            db.execute(f"CREATE TABLE {table[1]} ({table[2]})")
            db.executemany(f"INSERT INTO {table[1]} VALUES ({', '.join('?' * len(rows[0]))})", rows)
        else:
            db.execute(statement)
    return db


def text(value):
    if isinstance(value, bool):
        return str(value).upper()
    if isinstance(value, datetime.datetime):
        return value.isoformat(" ", "milliseconds")
    if isinstance(value, list):
        return "[" + ", ".join("NULL" if element is None else text(element) for element in value) + "]"
    return None if value is None else str(value)


def answers(case):
    query = case.query.removeprefix("POSTGRES")
    nulls = "nulls_first_on_asc_last_on_desc" if query == case.query else "nulls_last_on_asc_first_on_desc"
    try:
        database(case.setup).execute(f"SET default_null_order = '{nulls}'")
        yield [[text(value) for value in row] for row in database(case.setup).execute(query).fetchall()]
    except duckdb.Error as error:
        print(error)


if __name__ == "__main__":
    sys.exit(suite_files.main("DuckDB", answers))
