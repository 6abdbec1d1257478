"""Compares the tables of a PostgreSQL schema with their copies in an Iceberg REST catalog: compare.py DATABASE_URL CATALOG_URL.

PyIceberg and DuckDB each read every copy. Their rows are loaded into PostgreSQL, which compares them with the source as multisets.
compare.py --query SQL only prints the first row of a query in DuckDB.
"""

import glob
import importlib.util
import subprocess
import sys

import duckdb
from pyiceberg.catalog import load_catalog


def psql(script: str) -> list[str]:
    command = ["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", sys.argv[1]]
    return subprocess.run(command, input=script, text=True, stdout=subprocess.PIPE, check=True).stdout.splitlines()


def literal(value: object) -> str:
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    if isinstance(value, bool):
        return str(int(value))
    if isinstance(value, list):
        quoted = ["NULL" if v is None else '"' + literal(v).replace("\\", "\\\\").replace('"', '\\"') + '"' for v in value]
        return "{" + ",".join(quoted) + "}"
    return str(value)


def differences(name: str, rows: list[dict[str, object]]) -> list[str]:
    lines = (",".join("" if v is None else '"' + literal(v).replace('"', '""') + '"' for v in row.values()) + "\n" for row in rows)
    return psql(f"""CREATE TEMP TABLE got (LIKE public."{name}"); COPY got FROM STDIN (FORMAT csv);\n{"".join(lines)}\\.
        SELECT 'extra ' || left(r, 300) FROM (SELECT g::text r FROM got g EXCEPT ALL SELECT s::text FROM public."{name}" s) d LIMIT 3;
        SELECT 'missing ' || left(r, 300) FROM (SELECT s::text r FROM public."{name}" s EXCEPT ALL SELECT g::text FROM got g) d LIMIT 3;""")


def main() -> None:
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    db.execute("SET enable_progress_bar = false")
    for extension in ("avro", "iceberg"):
        spec = importlib.util.find_spec("duckdb_extension_" + extension)
        assert spec and spec.submodule_search_locations
        db.load_extension(glob.glob(spec.submodule_search_locations[0] + "/**/*.duckdb_extension", recursive=True)[0])
    if sys.argv[1] == "--query":
        print(*db.execute(sys.argv[2]).fetchall()[0])
        return
    catalog = load_catalog("lake", type="rest", uri=sys.argv[2])
    failed = False
    for name in psql("SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1"):
        table = catalog.load_table(("lake", name))
        columns = psql(f"""SELECT attname FROM pg_attribute WHERE attrelid = 'public."{name}"'::regclass AND attnum > 0
            AND NOT attisdropped ORDER BY attnum""")
        readers = {
            "PyIceberg": table.scan().to_arrow(),
            "DuckDB": db.execute("SELECT * FROM iceberg_scan(?)", [table.metadata_location]).to_arrow_table(),
        }
        for reader, read in readers.items():
            found = differences(name, read.to_pylist()) if read.column_names == columns else [f"columns {read.column_names}"]
            print(f"{name}: {reader} reads {read.num_rows} rows from {len(table.snapshots())} snapshots:", found or "equal")
            failed = failed or bool(found)
    sys.exit(failed)


main()
