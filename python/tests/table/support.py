"""What the programs in this folder share. They run unchanged on Weir and on PyFlink."""

import collections
import datetime
import pathlib
import tempfile

from pyflink.table import DataTypes, EnvironmentSettings, TableEnvironment

DIRECTORY = tempfile.TemporaryDirectory()


def environment(settings):
    env = TableEnvironment.create(settings)
    env.get_config().set("parallelism.default", "1").set("table.local-time-zone", "UTC")
    return env


def batch():
    return environment(EnvironmentSettings.in_batch_mode())


def streaming():
    return environment(EnvironmentSettings.in_streaming_mode())


def row_type(**fields):
    return DataTypes.ROW([DataTypes.FIELD(name, data_type) for name, data_type in fields.items()])


def folder(**files):
    path = pathlib.Path(tempfile.mkdtemp(dir=DIRECTORY.name))
    for name, text in files.items():
        (path / name).write_text(text)
    return str(path)


def lines(path):
    return sorted(line for file in pathlib.Path(path).rglob("[!._]*") if file.is_file() for line in file.read_text().splitlines())


def orders(env):
    rows = [
        (1, "ann", "tea", 3, 2.5),
        (2, "bob", "jam", 1, 4.0),
        (3, "ann", "jam", 2, 4.0),
        (4, "cy", "tea", 7, 2.25),
        (5, None, "oat", 2, 1.0),
    ]
    return env.from_elements(rows, ["id", "customer", "product", "amount", "price"])


def customers(env):
    return env.from_elements([("ann", "Oslo"), ("bob", "Rome"), ("dee", "Oslo")], ["name", "city"])


def clicks(env, name="clicks"):
    """A table with event time and processing time."""
    start, rows = datetime.datetime(2024, 5, 1, 10), [("a", 1, 1), ("b", 2, 2), ("a", 3, 4), ("a", 4, 11), ("b", 5, 12), ("a", 6, 26)]
    path = folder(data="".join(f"{user},{n},{start + datetime.timedelta(seconds=at)}\n" for user, n, at in rows))
    env.execute_sql(f"""CREATE TABLE {name} (`user` STRING, n INT, ts TIMESTAMP(3), pt AS PROCTIME(),
        WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
        WITH ('connector' = 'filesystem', 'path' = '{path}', 'format' = 'csv')""")
    return env.from_path(name)


def names(table):
    print(table.get_resolved_schema().get_column_names())


def show(table, ordered=False):
    """Prints the names of the columns and the final rows."""
    names(table)
    with table.execute().collect() as changes:
        if ordered:
            print(*changes, sep="\n")
            return
        rows = collections.Counter()
        for row in changes:
            rows[repr(row)] += -1 if row.get_row_kind().name in ("UPDATE_BEFORE", "DELETE") else 1
    print(*sorted(rows.elements()), sep="\n")


def values(table, **expressions):
    """Prints the values of each expression in a line."""
    with table.select(*(e.alias(name) for name, e in expressions.items())).execute().collect() as rows:
        for name, *column in zip(expressions, *rows, strict=True):
            print(name, column)


def refused(build):
    try:
        build()
    except Exception:
        print("refused")
    else:
        print("accepted")
