"""JSON through a tumbling window: from a file to files, and from Kafka to Kafka."""

import contextlib
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import duckdb
from answers import Result
from tpc import run_duckdb

SETTINGS = {"parallelism.default": "1", "execution.checkpointing.interval": "10 s"}
CLICKS = "id BIGINT, user_id BIGINT, page STRING, country STRING, agent STRING, amount BIGINT, millis INT, ts TIMESTAMP(3)"
MINUTES = "window_start TIMESTAMP(3), page STRING, n BIGINT, amount BIGINT, slowest INT"
INSERT = """INSERT INTO minutes SELECT window_start, page, COUNT(*), SUM(amount), MAX(millis)
FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end, page"""
READ_BACK = "SELECT DATE_FORMAT(window_start, 'yyyy-MM-dd HH:mm:ss'), page, n, amount, slowest FROM minutes"

# Lines of about 200 bytes: 1,000 for each second of event time, up to 2 s out of order, with 1,000 pages.
GENERATE = """COPY (SELECT i AS id, hash(i, 1) % 1000000 AS user_id, '/catalog/page-' || hash(i * 7 + 2) % 1000 AS page,
  ['DE', 'FR', 'US', 'IN', 'BR'][(1 + hash(i, 3) % 5)::INT] AS country,
  'Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/' || 100 + hash(i, 4) % 40 AS agent,
  hash(i, 5) % 10000 AS amount, hash(i, 6) % 3000 AS millis,
  strftime(epoch_ms(1767225600000 + i - (hash(i, 7) % 2000)::BIGINT), '%Y-%m-%d %H:%M:%S.%g') AS ts
FROM range({rows}) t(i)) TO '{file}' (FORMAT json)"""


def generate(root: Path, rows: int) -> Path:
    file = root / f"clicks-{rows}.json"
    if not file.exists():
        root.mkdir(parents=True, exist_ok=True)
        duckdb.execute(GENERATE.format(rows=rows, file=f"{file}.new"))
        Path(f"{file}.new").rename(file)
    return file


def answer(file: Path) -> Result:
    columns = {"page": "VARCHAR", "amount": "BIGINT", "millis": "INT", "ts": "TIMESTAMP"}
    query = f"SELECT date_trunc('minute', ts), page, count(*), sum(amount), max(millis) FROM read_json('{file}', columns = {columns})"
    return run_duckdb(duckdb.connect(config={"threads": 1}), query + " GROUP BY ALL")


def file_options(path: Path, form: str = "json") -> str:
    return f"'connector' = 'filesystem', 'path' = '{path}', 'format' = '{form}'"


def kafka_options(broker: str, topic: str, form: str = "json") -> str:
    return (
        f"'connector' = 'kafka', 'topic' = '{topic}', 'properties.bootstrap.servers' = '{broker}', 'format' = '{form}', "
        "'properties.group.id' = 'bench', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset'"
    )


def job(source: str, sink: str) -> list[str]:
    clicks = f"CREATE TEMPORARY TABLE clicks ({CLICKS}, WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ({source})"
    return [clicks, f"CREATE TEMPORARY TABLE minutes ({MINUTES}) WITH ({sink})", INSERT]


def read_back(sink: str) -> list[str]:
    return [f"CREATE TEMPORARY TABLE minutes ({MINUTES}) WITH ({sink})", READ_BACK]


def load(file: Path, broker: str, topic: str) -> list[str]:
    """Returns the statements that copy the lines of a file into a topic."""
    return [
        f"CREATE TEMPORARY TABLE lines (line STRING) WITH ({file_options(file, 'raw')})",
        f"CREATE TEMPORARY TABLE topic (line STRING) WITH ({kafka_options(broker, topic, 'raw')}, 'properties.compression.type' = 'none')",
        "INSERT INTO topic SELECT * FROM lines",
    ]


class Broker(NamedTuple):
    address: str
    pid: int


@contextlib.contextmanager
def kafka(jars: Path) -> Iterator[Broker]:
    """Runs a broker of Apache Kafka on the loopback interface."""
    with socket.create_server(("127.0.0.1", 0)) as a, socket.create_server(("127.0.0.1", 0)) as b:
        port, controller = a.getsockname()[1], b.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder:
        config = Path(folder, "server.properties")
        config.write_text(f"""process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
controller.listener.names=CONTROLLER
log.dirs={folder}/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
log.retention.ms=-1
""")
        java = ["java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}/*"]
        storage = ["kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", str(config)]
        subprocess.run([*java, *storage], check=True, capture_output=True)
        broker = subprocess.Popen([*java, "kafka.Kafka", config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            while broker.poll() is None:
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.2)
            else:
                raise SystemExit(f"the Kafka broker of {jars} did not start")
            yield Broker(f"127.0.0.1:{port}", broker.pid)
        finally:
            broker.kill()
            broker.wait()
