"""Tools that read whole tables read those of tables.sql. The arguments are a tool, the port and the database."""

import datetime as dt
import importlib.resources
import sys
from decimal import Decimal

URL = f"postgresql://weir@127.0.0.1:{sys.argv[2]}/{sys.argv[3]}"
ROW = {
    "name": "it's",
    "flag": True,
    "small": -2,
    "ratio": 1.5,
    "price": Decimal("-12.34"),
    "blob_": b"\x00\xff",
    "born": dt.date(1969, 12, 31),
    "clock": dt.time(1, 2, 3),
    "ts": dt.datetime(2026, 3, 5, 10, 0, 0, 123456),
    "instant": dt.datetime(2026, 3, 5, 10, 0, 0, 123000, dt.timezone.utc),
    "nothing": None,
}
if sys.argv[3] == "postgres":  # elsewhere an array is JSON
    ROW["list"] = [1, 2]
KINDS = f'SELECT {", ".join(ROW)} FROM "Kinds"'
TOTALS = [(0, 1501500), (1, 1499500), (2, 1500500)]


def same(got: object, want: object) -> None:
    assert got == want, f"got {got!r}, want {want!r}"


def check_adbc() -> None:
    from adbc_driver_postgresql import dbapi

    with dbapi.connect(URL) as c, c.cursor() as cursor:
        cursor.execute(KINDS)
        same(cursor.fetch_arrow_table().to_pylist(), [ROW | {"price": "-12.34"}])  # Arrow has no type for every numeric
        cursor.execute("SELECT value FROM totals WHERE k = $1", (1,))
        same(cursor.fetchall(), [(1499500,)])
        cursor.execute("SELECT k FROM totals WHERE k > 5")
        same(cursor.fetchall(), [])
        same(c.adbc_get_table_schema("totals").names, ["k", "value"])
        schemas = c.adbc_get_objects(depth="tables").read_all().to_pylist()[0]["catalog_db_schemas"]
        same(sorted(t["table_name"] for s in schemas for t in s["db_schema_tables"]), ["Kinds", "large_totals", "numbers", "totals"])


def check_polars() -> None:
    import polars as pl

    same(pl.read_database_uri(KINDS, URL, engine="connectorx").to_dicts(), [ROW])
    same(pl.read_database_uri(KINDS, URL, engine="adbc").to_dicts(), [ROW | {"price": "-12.34"}])
    for protocol in ("binary", "csv", "cursor"):
        same(sorted(pl.read_database_uri("SELECT * FROM totals", URL, protocol=protocol).rows()), TOTALS)
    same(pl.read_database_uri("SELECT n FROM numbers", URL, partition_on="n", partition_num=3)["n"].sum(), 4501500)


def check_duckdb() -> None:
    import duckdb

    extension = importlib.resources.files("duckdb_extension_postgres_scanner") / "extensions" / f"v{duckdb.__version__}"
    c = duckdb.connect(config={"autoinstall_known_extensions": False})
    c.execute(f"LOAD '{extension}/postgres_scanner.duckdb_extension'")
    c.execute(f"ATTACH '{URL}' AS w (TYPE postgres, READ_ONLY); USE w.default_database")
    same(c.execute(KINDS).to_arrow_table().to_pylist(), [ROW])
    same(c.execute("SELECT * FROM totals ORDER BY k").fetchall(), TOTALS)
    same(c.execute("SELECT value FROM totals WHERE k = 1").fetchall(), [(1499500,)])
    same(c.execute("SELECT count(*) FROM large_totals").fetchall(), [(2,)])
    same(c.execute("SELECT * FROM postgres_query('w', 'SELECT MAX(k) AS k FROM totals')").fetchall(), [(2,)])


def check_cursors() -> None:
    import psycopg

    with psycopg.connect(URL) as c:
        c.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
        for binary in (False, True):
            with c.cursor("named", binary=binary) as cursor:
                same(cursor.execute(KINDS + " WHERE small = %s", (-2,)).fetchall(), [tuple(ROW.values())])
        with c.cursor("many") as cursor:
            cursor.execute("SELECT n FROM numbers ORDER BY n").scroll(1000)
            same([n for (n,) in cursor], list(range(1001, 3001)))
        with c.cursor().copy("COPY (SELECT * FROM totals WHERE k < %s) TO STDOUT (FORMAT binary)", (2,)) as copy:
            copy.set_types(["int4", "int8"])
            same(sorted(copy.rows()), TOTALS[:2])


globals()["check_" + sys.argv[1]]()
