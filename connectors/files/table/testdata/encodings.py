"""Writes the files encodings-*.parquet with pyarrow 16: the same rows in each encoding, with small pages and two row groups."""

import json
import random
from decimal import Decimal, getcontext

import pyarrow as pa
import pyarrow.parquet as pq

getcontext().prec = 50
ROWS = 150
random.seed(1)


def column(kind, draw):
    """Has random nulls, then only nulls, then none."""
    return pa.array([None if i < 50 and random.random() < 0.3 or 50 <= i < 85 else draw() for i in range(ROWS)], kind)


def integers(kind, low, high):
    """Has small values in the first row group, and the extremes in the second."""
    values = column(kind, lambda: random.randint(max(low, -100), 100)).to_pylist() if pa.types.is_integer(kind) else []
    values = values or column(pa.int64(), lambda: random.randint(max(low, -(10**7)), min(high, 10**7))).to_pylist()
    values[120:122] = [low, high]
    return pa.array(values, kind)


def decimals(precision, scale):
    def draw():
        return Decimal(random.randint(-9, 9) * random.randrange(10 ** random.randint(0, min(precision - 1, 5)))).scaleb(-scale)

    values, most = column(pa.decimal128(precision, scale), draw).to_pylist(), Decimal(10**precision - 1).scaleb(-scale)
    values[120:122] = [-most, most]
    return pa.array(values, pa.decimal128(precision, scale))


columns = {f"i{bits}": integers(pa.type_for_alias(f"int{bits}"), -(2 ** (bits - 1)), 2 ** (bits - 1) - 1) for bits in (8, 32, 64)}
columns |= {f"u{bits}": integers(pa.type_for_alias(f"uint{bits}"), 0, 2**bits - 1) for bits in (32, 64)}
columns |= {f"ts_{unit}": integers(pa.timestamp(unit), -(2**62), 2**63 - 1) for unit in ("ms", "us", "ns")}
columns |= {f"d{p}_{s}": decimals(p, s) for p, s in ((2, 1), (9, 2), (15, 2), (18, 0), (20, 4), (38, 10))}
columns |= {
    "date": integers(pa.date32(), -700000, 2900000),
    "time_ms": integers(pa.time32("ms"), 0, 86399999),
    "time_us": integers(pa.time64("us"), 0, 86400000000),
    "f32": column(pa.float32(), lambda: random.choice([0.1, -0.0, float("nan"), 3e38])),
    "f64": column(pa.float64(), lambda: random.choice([0.1, -2.5, float("-inf"), 1e300])),
    "bool": column(pa.bool_(), lambda: random.random() < 0.5),
    "text": column(pa.string(), lambda: random.choice(["", "a", "größe", "12.5", "x" * 700, "y" * 1500, str(random.random())])),
    "fixed": column(pa.binary(3), lambda: random.choice([b"abc", b"\0\0\0"])),
    "list": column(pa.list_(pa.int64()), lambda: [1, None, 300][: random.randint(0, 3)]),
    "nulls": pa.array([None] * ROWS, pa.int32()),
    "required": pa.array(range(ROWS), pa.int64()),
}
table = pa.table(columns, pa.schema([pa.field(name, c.type, name != "required") for name, c in columns.items()]))
delta = {name: "DELTA_BINARY_PACKED" for name in columns if name[0] in "iu" or name.startswith(("t", "date", "req"))}
delta |= {"text": "DELTA_BYTE_ARRAY", "f32": "BYTE_STREAM_SPLIT", "f64": "BYTE_STREAM_SPLIT", "bool": "RLE", "d15_2": "DELTA_BYTE_ARRAY"}
for name, options in {
    "dictionary": {},
    "fallback": {"dictionary_pagesize_limit": 64, "use_deprecated_int96_timestamps": True},  # starts with a dictionary, ends plain
    "plain": {"use_dictionary": False},
    "delta": {"use_dictionary": False, "column_encoding": delta, "data_page_version": "2.0"},
}.items():
    common = {"row_group_size": 100, "data_page_size": 1, "write_batch_size": 27, "store_schema": False, "compression": "snappy"}
    pq.write_table(table, f"encodings-{name}.parquet", **common, **options)

with open("encodings.json", "w") as out:
    rows = table.select(["i64", "d15_2", "text"]).to_pylist()
    rows = [[row["i64"], row["d15_2"] and row["d15_2"].scaleb(2), row["text"] and len(row["text"].encode())] for row in rows]
    json.dump([[v if v is None else int(v or 0) for v in row] for row in rows], out, separators=(",", ":"))

# DuckDB stores decimals as INT32 and INT64, which this version of pyarrow cannot:
#   COPY (SELECT d2_1, d9_2, d15_2, d18_0, d38_10 FROM 'encodings-plain.parquet') TO 'encodings-duckdb.parquet'
