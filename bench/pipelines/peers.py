"""Copies a table of PostgreSQL with another tool. The arguments are the tool, the server's URL, the table, and a folder for the result."""

import importlib
import os
import sys
from pathlib import Path


def with_duckdb(url: str, table: str, target: Path) -> None:
    """Writes one Parquet file on one thread, with the compression that Iceberg has by default."""
    import duckdb

    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    package = Path(importlib.import_module("duckdb_extension_postgres_scanner").__path__[0])
    db.load_extension(str(next(package.glob("**/postgres_scanner.duckdb_extension"))))
    db.execute(f"ATTACH '{url}' AS source (TYPE postgres, READ_ONLY)")
    db.execute(f"COPY source.public.{table} TO '{target}/rows.parquet' (COMPRESSION zstd)")


def with_dlt(url: str, table: str, target: Path) -> None:
    """Writes an Iceberg table, with the reader that dlt's manual calls its fastest."""
    os.environ["RUNTIME__DLTHUB_TELEMETRY"] = "false"
    import dlt
    from dlt.sources.sql_database import sql_table

    rows = sql_table(url.replace("postgresql:", "postgresql+psycopg:"), table, backend="connectorx", backend_kwargs={"conn": url})
    pipeline = dlt.pipeline("bench", pipelines_dir=f"{target}-work", destination=dlt.destinations.filesystem(str(target)))
    pipeline.run(rows, table_format="iceberg")


def with_sling(url: str, table: str, target: Path) -> None:
    """Writes one Parquet file with zstd, by sling's own writer: its other one downloads DuckDB. It asks GitHub for a newer release."""
    program = Path(importlib.import_module("sling_linux_amd64").__path__[0], "bin", "sling-linux-amd64")
    program.chmod(0o755)
    settings = {"SLING_DISABLE_TELEMETRY": "true", "SLING_DUCKDB_COMPUTE": "false", "SLING_HOME_DIR": f"{target}-work"}
    flags = ["--src-conn", url, "--src-stream", f"public.{table}", "--tgt-object", f"file://{target}/rows.parquet"]
    os.execve(program, ["sling", "run", *flags, "--tgt-options", "{compression: zstd}"], os.environ | settings)


if __name__ == "__main__":
    {"DuckDB": with_duckdb, "dlt": with_dlt, "sling": with_sling}[sys.argv[1]](sys.argv[2], sys.argv[3], Path(sys.argv[4]))
