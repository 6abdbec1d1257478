"""Writes the habits-* fixtures: pip install fastavro polars pyarrow, then python3 habits.py."""
import datetime
from decimal import Decimal

import fastavro
import polars
import pyarrow as pa
import pyarrow.parquet

# The second row does not fit narrow types.
columns = {
    "n": [1, 300, 2],
    "list": [[1], [2, 300, 3], [4]],
    "far": [datetime.datetime(y, 1, 1) for y in (2024, 9999, 2025)],
    "text": ["1.5", "abc", "2"],
    "price": pa.array([Decimal("1"), Decimal("1234.5"), Decimal("2")], pa.decimal128(9, 1)),
}
more = {"half": pa.array([1.5, -0.25, 0], pa.float16()), "huge": pa.array([1, 2**64 - 1, 2], pa.uint64()), "none": pa.nulls(3)}
pyarrow.parquet.write_table(pa.table(columns | more), "habits-pyarrow.parquet", compression="lz4", store_schema=False)
polars.from_arrow(pa.table(columns)).write_avro("habits-polars.avro")  # its record has no name
for codec in ["bzip2", "xz"]:
    with open(f"habits-{codec}.avro", "wb") as f:
        schema = {"type": "record", "name": "a-b", "fields": [{"name": "unit price", "type": "int"}]}
        fastavro.writer(f, schema, [{"unit price": n} for n in (1, 2)], codec=codec, sync_interval=1)
