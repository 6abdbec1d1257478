"""Prints the rows of a folder of Parquet or Avro files as pyarrow and fastavro read them: read.py FORMAT FOLDER."""
import json
import pathlib
import sys

import fastavro
import pyarrow.parquet

kind, folder = sys.argv[1:]
if kind == "parquet":
    rows = pyarrow.parquet.read_table(folder).to_pylist(maps_as_pydicts="strict")
else:
    rows = [row | dict([f.parent.name.split("=")]) for f in pathlib.Path(folder).rglob("*.avro") for row in fastavro.reader(f.open("rb"))]
for row in sorted(rows, key=lambda r: r["id"]):
    row["tags"] = row["tags"] and dict(sorted(row["tags"].items()))  # the entries of an Avro map have no order
    print(json.dumps(row, default=lambda v: str(v).replace("+00:00", ""), separators=(",", ":"), ensure_ascii=False))
