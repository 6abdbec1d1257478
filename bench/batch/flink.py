"""Runs SQL scripts on Flink in one JVM: a JSON request on each line of the input, and its result on a line of the output.

The arguments are the URLs of more jars. It needs Linux, and a Python that has PyFlink.
"""

import json
import os
import sys
import threading
from urllib.parse import unquote, urlparse

os.environ.setdefault("JVM_ARGS", "-Xms4g -Xmx4g")
# On the JVM's own class path. With pipeline.jars each job would load and compile their classes again.
os.environ.update(HADOOP_CLASSPATH=os.pathsep.join(unquote(urlparse(url).path) for url in sys.argv[1:]))

from pyflink.common import Configuration
from pyflink.java_gateway import get_gateway
from pyflink.table import EnvironmentSettings, TableEnvironment, TableResult

SETTINGS = {
    "pipeline.object-reuse": "true",
    "rest.bind-address": "127.0.0.1",
    "taskmanager.memory.managed.size": "1gb",
    "taskmanager.memory.network.min": "256mb",
    "taskmanager.memory.network.max": "256mb",
    "table.exec.resource.default-parallelism": "1",
    "table.optimizer.join-reorder-enabled": "true",
    "restart-strategy.type": "none",
}


def cpu_seconds() -> float:
    pid = get_gateway().jvm.java.io.File("/proc/self").getCanonicalFile().getName()
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def collect(result: TableResult, timeout: float | None) -> list[list[str]]:
    """Returns the rows of a query. After timeout seconds, it cancels the job and raises TimeoutError."""
    expired = threading.Event()

    def cancel() -> None:
        expired.set()
        result.get_job_client().cancel()

    timer = threading.Timer(timeout or threading.TIMEOUT_MAX, cancel)
    timer.start()
    try:
        with result.collect() as rows:
            return [["" if value is None else str(value) for value in row] for row in rows]
    finally:
        timer.cancel()
        if expired.is_set():
            raise TimeoutError(f"cancelled; the timeout is {timeout:g} s")


def run(settings: dict[str, str], statements: list[str], timeout: float | None) -> dict[str, object]:
    config = Configuration()
    for key, value in {**SETTINGS, **settings}.items():
        config.set_string(key, value)
    env = TableEnvironment.create(EnvironmentSettings.new_instance().with_configuration(config).build())
    for statement in statements[:-1]:
        env.execute_sql(statement)
    before, rows = cpu_seconds(), []
    result = env.execute_sql(statements[-1])
    if statements[-1].startswith(("INSERT", "EXECUTE")):
        result.wait()
    else:
        rows = collect(result, timeout)
    return {"cpu": cpu_seconds() - before, "rows": rows}


for line in sys.stdin:
    try:
        answer = run(**json.loads(line))
    except Exception as error:
        causes = [cause for cause in str(error).splitlines() if cause.startswith("Caused by")]
        answer = {"cpu": 0, "error": (causes[-1] if causes else " ".join(str(error).split()))[:400]}
    print(json.dumps(answer), flush=True)
