"""For each line of its input, prints the tables of a Hadoop catalog that the line names, as PyIceberg reads them: dump.py DIRECTORY.

The output is a line of JSON. It has the rows of each table, or an error's text.
"""

import json
import pathlib
import sys

from pyiceberg.table import StaticTable


def rows(name: str) -> list[str]:
    folder = pathlib.Path(sys.argv[1], name, "metadata")
    newest = max(folder.glob("v*.metadata.json"), key=lambda path: int(path.name[1:].split(".")[0]))
    table = StaticTable.from_metadata(str(newest)).scan().to_arrow()
    lines = [" ".join(f"{column}={value}" for column, value in sorted(row.items())) for row in table.to_pylist()]
    return [*lines, "columns " + " ".join(sorted(table.column_names))]


for line in sys.stdin:
    try:
        print(json.dumps({"rows": [f"{name}: {row}" for name in line.split() for row in rows(name)]}), flush=True)
    except (OSError, ValueError) as error:  # the table does not exist yet
        print(json.dumps({"error": repr(error)}), flush=True)
