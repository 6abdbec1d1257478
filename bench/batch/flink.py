"""Runs SQL scripts on Flink in one JVM: a JSON request on each line of the input, and its result on a line of the output.

The arguments are the URLs of more jars. It needs Linux, and a Python that has PyFlink.
"""

import contextlib
import json
import os
import sys
from urllib.parse import unquote, urlparse

os.environ.setdefault("JVM_ARGS", "-Xms4g -Xmx4g")
# On the JVM's own class path. With pipeline.jars each job would load and compile their classes again.
os.environ.update(HADOOP_CLASSPATH=os.pathsep.join(unquote(urlparse(url).path) for url in sys.argv[1:]))

from pyflink.common import Configuration
from pyflink.java_gateway import get_gateway
from pyflink.table import EnvironmentSettings, TableEnvironment

SETTINGS = {
    "pipeline.object-reuse": "true",
    "rest.bind-address": "127.0.0.1",
    "jobmanager.bind-host": "127.0.0.1",
    "taskmanager.bind-host": "127.0.0.1",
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


def run(settings: dict[str, str], statements: list[str], timeout: float | None) -> dict[str, object]:
    if not statements:
        return {"cpu": cpu_seconds()}
    config = Configuration()
    for key, value in {**SETTINGS, **settings}.items():
        config.set_string(key, value)
    env = TableEnvironment.create(EnvironmentSettings.new_instance().with_configuration(config).build())
    for statement in statements[:-1]:
        env.execute_sql(statement)
    before = cpu_seconds()
    result = env.execute_sql(statements[-1])
    if statements[-1].startswith(("INSERT", "EXECUTE")):
        try:
            if timeout != 0:
                result.wait(timeout and int(1000 * timeout))
        except Exception:
            with contextlib.suppress(Exception):  # the job has failed
                result.get_job_client().cancel().result()
            raise
        return {"cpu": cpu_seconds() - before, "rows": []}
    # The rows stay in the JVM until the clock is read: passing them to Python can cost more than the query.
    with contextlib.closing(result._j_table_result.collect()) as results:
        rows = get_gateway().jvm.org.apache.flink.util.CollectionUtil.iteratorToList(results)
    cpu = cpu_seconds() - before
    fields = (map(row.getField, range(row.getArity())) for row in rows)
    return {"cpu": cpu, "rows": [["" if value is None else str(value) for value in row] for row in fields]}


for line in sys.stdin:
    try:
        answer = run(**json.loads(line))
    except Exception as error:
        causes = [cause for cause in str(error).splitlines() if cause.startswith("Caused by")]
        answer = {"cpu": 0, "error": (causes[-1] if causes else " ".join(str(error).split()))[:400]}
    print(json.dumps(answer), flush=True)
