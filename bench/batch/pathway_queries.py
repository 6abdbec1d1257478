"""pathway_queries.py QUERY LOGS OUTPUT: maintains a query of TPC-H on Pathway, until it is killed. It prints a line when it starts.

Pathway has no decimals, so amounts are integer cents. It reads no change logs from files, so a table is its inserts without its deletes.
"""

import sys
from typing import Any

import pathway as pw

COMMIT_MILLISECONDS, BACKLOG_ROWS = 100, 50_000
number, logs, output = sys.argv[1:]
this = pw.this


def table(name: str, key: list[str], **columns: type) -> Any:
    columns |= dict.fromkeys(key, int)
    paths = {c: "/after/" + c for c in columns} | {"old_" + c: "/before/" + c for c in key}
    types = {c: columns.get(c, int) for c in paths} | {"op": str}
    schema = pw.schema_builder({c: pw.column_definition(dtype=t, default_value=t()) for c, t in types.items()})
    log = pw.io.jsonlines.read(
        f"{logs}/{name}", schema=schema, json_field_paths=paths, autocommit_duration_ms=COMMIT_MILLISECONDS, max_backlog_size=BACKLOG_ROWS
    )
    inserts = log.filter(this.op == "c").select(*(this[c] for c in columns))
    if name not in ("orders", "lineitem"):
        return inserts
    deletes = log.filter(this.op == "d").with_id_from(*(this["old_" + c] for c in key))
    return inserts.with_id_from(*(this[c] for c in key)).difference(deletes)


def lineitem(**columns: type) -> Any:
    return table("lineitem", ["l_orderkey", "l_linenumber"], **columns)


def cents(amount: Any) -> Any:
    return pw.cast(int, amount * 100 + 0.5)


def in_1994(date: Any) -> Any:
    return (date >= "1994-01-01") & (date < "1995-01-01")


def join(left: Any, right: Any, kept: str, **keys: str) -> Any:
    return left.join(right, *(left[a] == right[b] for a, b in keys.items())).select(*(this[c] for c in kept.split()))


def volumes(**columns: type) -> Any:
    lines = lineitem(l_extendedprice=float, l_discount=float, **columns)
    return lines.with_columns(volume=cents(this.l_extendedprice) * (100 - cents(this.l_discount)))


def q5() -> Any:
    rows = table("region", ["r_regionkey"], r_name=str).filter(this.r_name == "ASIA")
    rows = join(rows, table("nation", ["n_nationkey"], n_regionkey=int, n_name=str), "n_name n_nationkey", r_regionkey="n_regionkey")
    rows = join(rows, table("customer", ["c_custkey"], c_nationkey=int), "n_name n_nationkey c_custkey", n_nationkey="c_nationkey")
    orders = table("orders", ["o_orderkey"], o_custkey=int, o_orderdate=str).filter(in_1994(this.o_orderdate))
    rows = join(rows, orders, "n_name n_nationkey o_orderkey", c_custkey="o_custkey")
    rows = join(rows, volumes(l_suppkey=int), "n_name n_nationkey l_suppkey volume", o_orderkey="l_orderkey")
    rows = join(rows, table("supplier", ["s_suppkey"], s_nationkey=int), "n_name volume", l_suppkey="s_suppkey", n_nationkey="s_nationkey")
    return rows.groupby(this.n_name).reduce(this.n_name, revenue=pw.reducers.sum(this.volume) / 10_000)


def q6() -> Any:
    rows = lineitem(l_extendedprice=float, l_discount=float, l_quantity=float, l_shipdate=str)
    rows = rows.filter(in_1994(this.l_shipdate) & (this.l_discount >= 0.05) & (this.l_discount <= 0.07) & (this.l_quantity < 24))
    return rows.reduce(revenue=pw.reducers.sum(cents(this.l_extendedprice) * cents(this.l_discount)) / 10_000)


def q12() -> Any:
    rows = lineitem(l_shipmode=str, l_shipdate=str, l_commitdate=str, l_receiptdate=str)
    is_late = (this.l_shipdate < this.l_commitdate) & (this.l_commitdate < this.l_receiptdate)
    rows = rows.filter(((this.l_shipmode == "MAIL") | (this.l_shipmode == "SHIP")) & is_late & in_1994(this.l_receiptdate))
    rows = join(rows, table("orders", ["o_orderkey"], o_orderpriority=str), "l_shipmode o_orderpriority", l_orderkey="o_orderkey")
    high = pw.if_else((this.o_orderpriority == "1-URGENT") | (this.o_orderpriority == "2-HIGH"), 1, 0)
    return rows.groupby(this.l_shipmode).reduce(this.l_shipmode, high=pw.reducers.sum(high), low=pw.reducers.sum(1 - high))


def q14() -> Any:
    rows = volumes(l_partkey=int, l_shipdate=str).filter((this.l_shipdate >= "1995-09-01") & (this.l_shipdate < "1995-10-01"))
    rows = join(rows, table("part", ["p_partkey"], p_type=str), "p_type volume", l_partkey="p_partkey")
    promoted = pw.if_else((this.p_type >= "PROMO") & (this.p_type < "PROMP"), this.volume, 0)  # startswith would call Python
    return rows.reduce(share=100 * pw.reducers.sum(promoted) / pw.reducers.sum(this.volume))


pw.io.jsonlines.write({"5": q5, "6": q6, "12": q12, "14": q14}[number](), output)
print("started", flush=True)
pw.run(monitoring_level=pw.MonitoringLevel.NONE, default_logging=False)
