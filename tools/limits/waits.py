"""Limits of time. These cases mostly wait, and run side by side, so each that needs slots has its own cluster."""

import http.client
import json
import re
import socket
import threading
import time
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from urllib.parse import urlsplit

from harness import PATIENCE, Case, Cluster, Refused, committed, expect, numbers, options, rows
from protocols import postgres
from records import web_service

WIDE_ROWS, WIDTH = 15_000, 4000  # far more than the buffers of a socket


def statement_time(c: Cluster, seconds: int) -> None:
    source = options({"rows-per-second": 1, "number-of-rows": seconds}, connector="datagen")
    with postgres(c) as client:
        client.connection.settimeout(seconds + PATIENCE)
        client.query(f"CREATE TEMPORARY TABLE slow (n INT) WITH ({source})")
        expect(client.query("SELECT COUNT(n) FROM slow"), [str(seconds)])


def late_result(c: Cluster, seconds: int, definitions: str, select: str) -> None:
    """Runs a query whose only row, 'late', takes that long."""
    with Cluster(c.binary, c.dir / "cluster", c.free, ["-Drestart-strategy.type=none"]).running() as own:
        sink = f"CREATE TEMPORARY TABLE dst (v STRING) WITH ({options(connector='filesystem', path=own.dir / 'out', format='csv')});"
        job = own.submit(f"{numbers(own, 1)} {definitions} {sink} INSERT INTO dst {select};")
        time.sleep(seconds)
        own.finish(job)
        expect(committed(own.dir / "out"), rows(["late"]))


def function_time(c: Cluster, seconds: int) -> None:
    (c.dir / "slow.py").write_text(
        "import time\nfrom pyflink.table.udf import udf\n"
        f"@udf(result_type='STRING')\ndef late(n):\n    time.sleep({seconds})\n    return 'late'\n"
    )
    function = f"SET 'python.files' = '{c.dir}/slow.py'; CREATE TEMPORARY FUNCTION late AS 'slow.late' LANGUAGE PYTHON;"
    late_result(c, seconds, function, "SELECT late(n) FROM src")


def model_time(c: Cluster, seconds: int) -> None:
    def answer(*_: object) -> bytes:
        time.sleep(seconds)
        return b'{"choices": [{"message": {"content": "late"}}]}'

    with web_service(c, answer) as url:
        more: dict[str, object] = {"api-key": "not-a-key", "http.request.timeout": "10 min"}
        provider = options(more, provider="openai", endpoint=f"{url}v1/chat/completions", model="slow")
        model = f"CREATE TEMPORARY MODEL m INPUT (s STRING) OUTPUT (v STRING) WITH ({provider});"
        late_result(c, seconds, model, "SELECT v FROM ML_PREDICT((SELECT CAST(n AS STRING) AS s FROM src), MODEL m, DESCRIPTOR(s))")


@contextmanager
def wide_table(c: Cluster, count: int = WIDE_ROWS) -> Iterator[Cluster]:
    """Yields a cluster with the materialized table wide, whose checkpoint has no index."""
    with Cluster(c.binary, c.dir / "cluster", c.free, ["-Dstate.backend.type=heap"]).running() as own:
        select = f"SELECT n, COUNT(*) AS c, RPAD(CAST(n AS STRING), {WIDTH}, 'x') AS s FROM src GROUP BY n"
        own.finish(own.submit(f"{numbers(own, count)} CREATE MATERIALIZED TABLE wide AS {select}"))
        yield own


@contextmanager
def scan(c: Cluster) -> Iterator[http.client.HTTPResponse]:
    """Starts a scan of the table wide. SQL clients read as fast as they can, so only HTTP can make it last."""
    table_id = re.findall(r"'id' = '([^']+)'", json.dumps(c.get("/weir/v1/catalog")))[0]
    with closing(http.client.HTTPConnection(urlsplit(c.leader()).netloc, timeout=PATIENCE)) as connection:
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 256 << 10)  # behind a large buffer, a slow reader looks stalled
        connection.request("GET", f"/weir/v1/tables/default_catalog.default_database.wide?id={table_id}&filter=%7B%7D")
        response = connection.getresponse()
        expect(response.status, 200)
        yield response


def read_slowly(response: http.client.HTTPResponse, seconds: int, size: int) -> None:
    """Takes that long for at most size bytes."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        response.read(size // seconds)
        time.sleep(1)


def scan_time(c: Cluster, seconds: int) -> None:
    with wide_table(c) as own, scan(own) as response:
        read_slowly(response, seconds, WIDE_ROWS * WIDTH)  # three quarters of the rows in base64
        last = json.loads(deque(response, maxlen=1)[0])
        if last != {"end": True}:
            raise Refused(str(last))


def wait_for_scan(c: Cluster, seconds: int) -> None:
    """Four scans take all places of the leader, which scans for weir sql, for that long."""
    started = threading.Barrier(5, timeout=PATIENCE)

    def hold(own: Cluster) -> None:
        with scan(own) as response:
            started.wait()
            read_slowly(response, seconds, WIDE_ROWS * WIDTH // 2)

    with wide_table(c) as own, ThreadPoolExecutor(4) as pool:
        held = pool.map(hold, [own] * 4)
        started.wait()
        expect(own.sql("SELECT SUM(c) AS c FROM wide").split(), ["c", str(WIDE_ROWS)])
        list(held)


def decoded_rows(c: Cluster, size: int) -> None:
    """The keys reach all key groups, twice."""
    count = size // WIDTH
    with wide_table(c, count) as own, postgres(own) as client:
        for n in [*range(1, count, count // 600)] * 2:
            expect(client.query(f"SELECT s FROM wide WHERE n = {n}"), [str(n).ljust(WIDTH, "x")])


TABLES = "sql/materialized-tables.md"
CASES = [
    Case("time of a PostgreSQL statement", "sql/postgres.md", statement_time, 570, 620, "timeout|10m", slow=True),
    Case("time of a function's call", "python-java/udf.md", function_time, 285, 315, "table.exec.function.timeout", slow=True),
    Case("time of a remote model", "sql/models.md", model_time, 170, 190, "3m|3 min", slow=True),
    Case("time of a scan", TABLES, scan_time, 570, 620, "10m|10 min", slow=True),
    Case("wait for a scan", TABLES, wait_for_scan, 20, 40, "4 scans .* the limit", slow=True),
    Case("decoded rows of a materialized table", "no page", decoded_rows, 120 << 20, 160 << 20, None),
]
