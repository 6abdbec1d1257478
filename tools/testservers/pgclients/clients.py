"""Python's PostgreSQL clients read the tables of tables.sql. The arguments are a client, the port and the database."""

import asyncio
import datetime as dt
import sys
from decimal import Decimal

import asyncpg
import psycopg
import psycopg2
import sqlalchemy as sa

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
}
VALUES = tuple(ROW.values())


def same(got: object, want: object) -> None:
    assert got == want, f"got {got!r}, want {want!r}"


def by_all_columns(placeholder: str) -> str:
    conditions = (f"{name} = {placeholder.format(i + 1)}" for i, name in enumerate(ROW))
    return 'SELECT * FROM "Kinds" WHERE ' + " AND ".join(conditions)


def check_psycopg() -> None:
    with psycopg.connect(URL) as c:
        c.execute("SET TIME ZONE 'Asia/Kolkata'")
        for placeholder, binary in ("%t", False), ("%b", True):
            same(c.execute(by_all_columns(placeholder), VALUES, binary=binary).fetchall(), [(*VALUES, [1, 2], None)])
            if sys.argv[3] == "postgres":
                same(c.execute(f"SELECT k FROM totals WHERE k = ANY({placeholder})", [[2, 7]]).fetchall(), [(2,)])
        for _ in range(8):  # it prepares after five
            same(c.execute("SELECT value FROM totals WHERE k = %s", [0]).fetchall(), [(1501500,)])
        try:
            with c.transaction():
                c.execute("SELECT * FROM nothing")
            raise AssertionError("no error")
        except psycopg.errors.UndefinedTable:
            pass
        with c.pipeline():
            cursors = [c.execute("SELECT k FROM totals WHERE k = %s", [k]) for k in range(4)]
        same([x.fetchall() for x in cursors], [[(0,)], [(1,)], [(2,)], []])
        same(sum(n for (n,) in c.cursor().stream("SELECT n FROM numbers")), 4501500)
    with psycopg.connect(URL + "?max_protocol_version=latest") as c:
        same(c.execute("SELECT 1").fetchall(), [(1,)])


def check_psycopg2() -> None:
    with psycopg2.connect(URL) as c, c.cursor() as cursor:
        cursor.execute(by_all_columns("%s"), VALUES)
        same([bytes(v) if isinstance(v, memoryview) else v for v in cursor.fetchone()], [*VALUES, [1, 2], None])
        if sys.argv[3] == "postgres":
            cursor.execute("SELECT k FROM totals WHERE k = ANY(%s)", [[2, 7]])
            same(cursor.fetchall(), [(2,)])


def check_asyncpg() -> None:
    async def run() -> None:
        async with asyncpg.create_pool(URL, min_size=1, max_size=1) as pool:
            array = [1, 2] if sys.argv[3] == "postgres" else "[1,2]"  # asyncpg does not decode JSON
            same(tuple(await pool.fetchrow(by_all_columns("${}"), *VALUES)), (*VALUES, array, None))
            if sys.argv[3] == "postgres":
                same(await pool.fetchval("SELECT count(*) FROM numbers WHERE n = ANY($1)", [1, 2, -3]), 2)
            async with pool.acquire() as c, c.transaction():
                same(sum([r["n"] async for r in c.cursor("SELECT n FROM numbers", prefetch=700)]), 4501500)

    asyncio.run(run())


def check_sqlalchemy() -> None:
    for driver in "psycopg", "psycopg2":
        engine = sa.create_engine(URL.replace("postgresql", "postgresql+" + driver), pool_pre_ping=True)
        inspector = sa.inspect(engine)
        same(inspector.get_schema_names(), ["default_database"])
        same(sorted(inspector.get_table_names()), ["Kinds", "numbers", "totals"])
        same(inspector.get_view_names(), ["large_totals"])
        same((inspector.has_table("totals"), inspector.has_table("nothing")), (True, False))
        tables = sa.MetaData()
        tables.reflect(engine, views=True)
        totals, kinds = tables.tables["totals"], tables.tables["Kinds"]
        same(([c.name for c in totals.primary_key], totals.comment), (["k"], "by remainder"))
        same((str(kinds.c.name.type), str(kinds.c.price.type)), ("VARCHAR(10)", "NUMERIC(20, 2)"))
        with engine.connect() as c:
            same(c.execute(sa.select(kinds).filter_by(**ROW)).all(), [(*VALUES, [1, 2], None)])
            query = sa.select(totals).where(totals.c.k.in_([0, 2])).order_by(totals.c.value.desc()).limit(1).offset(1)
            same(c.execute(query).all(), [(2, 1500500)])
            same(c.scalar(sa.select(sa.func.count()).where(kinds.c.name.ilike("IT%"))), 1)


globals()["check_" + sys.argv[1]]()
