"""Reads and alters the tables of a Hadoop catalog with PyIceberg: lake_pyiceberg.py WAREHOUSE.

A line "DATABASE TABLE" of its input reads a table, and "DATABASE TABLE COLUMN" adds a column. Each is answered by a line of JSON.
"""

import json
import os
import pathlib
import sys
from typing import Any

from pyiceberg.schema import Schema
from pyiceberg.table import StaticTable
from pyiceberg.table.update import AddSchemaUpdate, SetCurrentSchemaUpdate, update_table_metadata
from pyiceberg.types import IntegerType, NestedField


def answer(database: str, name: str, column: str = "") -> dict[str, Any]:
    folder = pathlib.Path(sys.argv[1], database, name, "metadata")
    version = max((int(path.name[1:].split(".")[0]) for path in folder.glob("v*.metadata.json")), default=0)
    if version == 0:
        return {}
    table = StaticTable.from_metadata(str(folder / f"v{version}.metadata.json"))
    if not column:
        rows = table.scan().to_arrow()
        return {"columns": rows.column_names, "rows": rows.to_pylist()}
    # PyIceberg has no Hadoop catalog, so this commits as that does: it creates the next version, unless another writer has.
    old = table.schema()
    field = NestedField(table.metadata.last_column_id + 1, column, IntegerType(), required=False)
    schema = Schema(*old.fields, field, schema_id=max(table.schemas()) + 1, identifier_field_ids=old.identifier_field_ids)
    metadata = update_table_metadata(table.metadata, (AddSchemaUpdate(schema=schema), SetCurrentSchemaUpdate(schema_id=-1)))
    draft = folder / "draft"
    draft.write_text(metadata.model_dump_json())
    try:
        os.link(draft, folder / f"v{version + 1}.metadata.json")
    except FileExistsError:
        return answer(database, name, column)
    draft.unlink()
    return {}


for line in sys.stdin:
    try:
        print(json.dumps(answer(*line.split()), default=str), flush=True)
    except (OSError, ValueError) as error:
        print(json.dumps({"error": repr(error)}), flush=True)
