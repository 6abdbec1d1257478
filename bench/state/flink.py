"""Runs one GROUP BY whose state is many times its memory on Weir's disk backends and on Flink with RocksDB, one after the other.

It prints the rows per CPU-second of each engine's process, and the full size of its last checkpoint. It needs Linux, and a Python
that has PyFlink. Starting the processes is not counted, nor is a small first job that loads Flink's classes.
"""

import argparse
import contextlib
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.append(str(pathlib.Path(__file__).parents[1] / "internal" / "harness"))
import harness

JOB_SETTINGS = {"parallelism.default": "1", "execution.checkpointing.interval": "10 s", "execution.checkpointing.incremental": "true"}


def statements(rows: int, keys: int) -> list[str]:
    return [
        f"""CREATE TEMPORARY TABLE events (k BIGINT, v BIGINT) WITH (
              'connector' = 'datagen', 'rows-per-second' = '1000000000', 'number-of-rows' = '{rows}',
              'fields.k.min' = '1', 'fields.k.max' = '{keys}', 'fields.v.min' = '1', 'fields.v.max' = '1000000')""",
        "CREATE TEMPORARY TABLE totals (k BIGINT, n BIGINT, total BIGINT, largest BIGINT) WITH ('connector' = 'blackhole')",
        "INSERT INTO totals SELECT k, COUNT(*), SUM(v), MAX(v) FROM events GROUP BY k",
    ]


def measure(pid: int, port: int, run: Callable[[], object]) -> tuple[float, int]:
    """Calls run, and returns the CPU seconds of a process meanwhile and the bytes of the last checkpoint that was seen."""
    before, size = harness.cpu_seconds(pid), 0
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(run)
        while not job.done():
            time.sleep(1)
            with contextlib.suppress(OSError, LookupError, TypeError):  # there is no job or no checkpoint now
                job_id = harness.rest(port, "/jobs")["jobs"][0]["id"]
                size = harness.rest(port, f"/jobs/{job_id}/checkpoints")["latest"]["completed"]["state_size"]
        job.result()
    return harness.cpu_seconds(pid) - before, size


def weir(args: argparse.Namespace, backend: str, folder: str) -> tuple[float, int]:
    script = [f"SET '{k}' = '{v}'" for k, v in {**JOB_SETTINGS, "state.backend.type": backend, "table.dml-sync": "true"}.items()]
    with harness.node(args.weir, folder, {"taskmanager.memory.managed.size": args.memory}) as (pid, port):
        submit = [args.weir, "sql", "--node", f"127.0.0.1:{port}", "-e", ";\n".join(script + statements(args.rows, args.keys))]
        return measure(pid, port, lambda: subprocess.run(submit, check=True, stdout=subprocess.DEVNULL))


def flink(args: argparse.Namespace, folder: str) -> tuple[float, int]:
    from pyflink.common import Configuration
    from pyflink.java_gateway import get_gateway
    from pyflink.table import EnvironmentSettings, TableEnvironment

    def job(rows: int, port: int) -> Any:
        config = Configuration()
        for key, value in {
            **JOB_SETTINGS,
            "state.backend.type": "rocksdb",
            "taskmanager.memory.managed.size": args.memory,
            "state.backend.rocksdb.use-bloom-filter": "true",
            "state.backend.rocksdb.memory.partitioned-index-filters": "true",
            "execution.checkpointing.dir": "file://" + folder,
            "io.tmp.dirs": folder,
            "rest.port": str(port),
            "rest.bind-address": "127.0.0.1",
            "jobmanager.bind-host": "127.0.0.1",
            "taskmanager.bind-host": "127.0.0.1",
        }.items():
            config.set_string(key, value)
        env = TableEnvironment.create(EnvironmentSettings.new_instance().in_streaming_mode().with_configuration(config).build())
        return [env.execute_sql(s) for s in statements(rows, args.keys)][-1]

    job(1000, harness.free_port()).wait()
    pid, port = get_gateway().jvm.java.io.File("/proc/self").getCanonicalFile().getName(), harness.free_port()
    return measure(pid, port, job(args.rows, port).wait)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--weir", default="bin/node", help="the binary")
    parser.add_argument("--rows", type=int, default=20_000_000)
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--memory", default="128mb", help="taskmanager.memory.managed.size")
    parser.add_argument("--engines", default="pebble,runs,flink")
    parser.add_argument("--record", action="store_true", help="merge the figures into the results file")
    args = parser.parse_args()
    results, report = {}, harness.Report("state/sql", f"{args.rows:,} rows, {args.keys:,} keys, a budget of {args.memory}.")
    for engine in args.engines.split(","):
        with tempfile.TemporaryDirectory(prefix="bench-state-") as folder:
            seconds, size = results[engine] = flink(args, folder) if engine == "flink" else weir(args, engine, folder)
        report.add("rows per CPU-second", engine, args.rows / seconds, "count")
        if size:
            report.add("last checkpoint", engine, size, "bytes")
    flink_seconds, flink_size = results.pop("flink", (0, 0))
    for engine, (seconds, size) in results.items():
        if flink_seconds:
            report.add("speed / Flink's", engine, flink_seconds / seconds, "times", least=2)
        if size and flink_size:
            report.add("checkpoint size / Flink's", engine, size / flink_size, "times", most=1.5)
    report.publish(args.record)


if __name__ == "__main__":
    main()
