"""Reads and alters the tables of a Hadoop catalog with Spark: lake_spark.py WAREHOUSE.

It answers the same lines as lake_pyiceberg.py. The folder WEIR_TEST_SPARK has Iceberg's runtime.
"""

import json
import os
import sys
import tempfile
from typing import Any

from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
os.environ["JAVA_HOME"] = os.environ["WEIR_TEST_JAVA17"]  # Spark 4.1 does not run on Java 25
scratch = tempfile.TemporaryDirectory()
settings: dict[str, Any] = {
    "spark.driver.extraClassPath": os.environ["WEIR_TEST_SPARK"] + "/*",
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
    "spark.driver.host": "127.0.0.1",
    "spark.log.level": "ERROR",
    "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
    "spark.sql.catalog.lake.cache-enabled": "false",
    "spark.sql.catalog.lake.type": "hadoop",
    "spark.sql.catalog.lake.warehouse": sys.argv[1],
    "spark.sql.warehouse.dir": scratch.name,
    "spark.ui.enabled": "false",
    "spark.ui.showConsoleProgress": "false",
}
spark = SparkSession.builder.master("local[1]").config(map=settings).getOrCreate()


def answer(database: str, name: str, column: str = "") -> dict[str, Any]:
    table = f"lake.{database}.{name}"
    if not spark.catalog.tableExists(table):
        return {}
    if column:
        spark.sql(f"ALTER TABLE {table} ADD COLUMN {column} INT")
        return {}
    rows = spark.table(table)
    return {"columns": rows.columns, "rows": [row.asDict() for row in rows.collect()]}


for line in sys.stdin:
    try:
        print(json.dumps(answer(*line.split()), default=str), flush=True)
    except PySparkException as error:
        print(json.dumps({"error": repr(error)}), flush=True)
spark.stop()
