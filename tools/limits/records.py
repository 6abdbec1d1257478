"""Limits of records: in files, between nodes, in Kafka and over HTTP."""

import itertools
import json
import struct
import threading
import time
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import KIB, MIB, Case, Cluster, Refused, Wrong, expect, file_table, listens, numbers, options, rows, wait_for

FRAMES = {"csv": ("", ""), "raw": ("", ""), "json": ('{"v":"', '"}')}  # what a line has around its value


def line(form: str, more: dict[str, object], c: Cluster, size: int) -> None:
    before, after = FRAMES[form]
    length = size - len(before + after)
    (c.dir / "in").write_text("".join(f"{before}{'x' * n}{after}\n" for n in (1, length, 2)))
    got = c.query(file_table("v STRING", c.dir / "in", form, more), "n INT", "SELECT CHAR_LENGTH(v) FROM src")
    skipped = "scan.on-error" in more and size > 64 * MIB
    expect(got, rows([1], [2]) if skipped else rows([1], [2], [length]))


def record_size_option(c: Cluster, size: int) -> None:
    line("raw", {"source.max-record-size": size}, c, 10)


def go_line(c: Cluster, size: int) -> None:
    (c.dir / "in").write_text("lastword".rjust(size) + "\n")
    c.weir("run", "wordcount", "--parallelism=3", "--on-error=fail", f"--param=input={c.dir}/in")
    # The job prints the counts to the standard output of its nodes.
    wait_for("the last word", lambda: any("lastword" in log.read_text() for log in c.root.glob("node*.log")))


def exchange(c: Cluster, sizes: list[int]) -> None:
    """Sends rows with strings of these sizes to the subtasks of their keys. The strings are holes in the file."""
    with (c.dir / "in").open("wb") as f:
        for n, size in enumerate(sizes):
            f.write(f"{n},x".encode())
            f.seek(size - 2, 1)
            f.write(b"x\n")
    table = file_table("n INT, v STRING, t AS PROCTIME()", c.dir / "in", "csv", {"source.max-record-size": "1 gb"})
    select = "SELECT n, CHAR_LENGTH(MAX(v) OVER (PARTITION BY n ORDER BY t)) FROM src"
    expect(c.query(table, "n INT, size INT", select), rows(*enumerate(sizes)))


def wide_row(c: Cluster, size: int) -> None:
    exchange(c, [size] * 3)


def sudden_width(c: Cluster, size: int) -> None:
    """After many narrow rows the batches are full, so a batch of the wide ones has more than a frame may have."""
    count, wide = 300_000, 1500
    source = f"SELECT n, t, RPAD('x', CASE WHEN n > {count - wide} THEN {size} ELSE 1 END, 'x') AS v FROM src"
    select = f"SELECT n, CHAR_LENGTH(MAX(v) OVER (PARTITION BY n ORDER BY t)) AS size FROM ({source})"
    got = c.query(numbers(c, count), "n INT, size INT", f"SELECT * FROM ({select}) WHERE size > 1")
    expect(got, rows(*([n + 1, size] for n in range(count - wide, count))))


def joined_exchange(mode: str, c: Cluster, size: int) -> None:
    """A join repeats one wide row, so its batches are large although its input is small."""
    count = 1000
    wide = f"SELECT n, RPAD(CAST(n AS STRING), {size}, 'x') AS v FROM src WHERE n = 1"
    joined = f"SELECT a.n, w.v FROM src a JOIN ({wide}) w ON SIGN(a.n) = w.n"
    ranked = f"SELECT *, ROW_NUMBER() OVER (PARTITION BY n ORDER BY t) AS r FROM (SELECT *, PROCTIME() AS t FROM ({joined}))"
    tables = f"SET 'execution.runtime-mode' = '{mode}'; {numbers(c, count)}"
    got = c.query(tables, "n INT, size INT", f"SELECT n, CHAR_LENGTH(v) FROM ({ranked}) WHERE r = 1")
    expect(got, rows(*([n, size] for n in range(1, count + 1))))


def varint(n: int) -> bytes:
    """Encodes a number that is not negative as Avro and Thrift do."""
    n, out = n << 1, b""
    while n > 127:
        n, out = n >> 7, out + bytes([n & 127 | 128])
    return out + bytes([n])


def read_avro(c: Cluster, second: object, codec: str, block: bytes, size: int) -> None:
    """Reads a file with one record, whose first field is 7. The block is filled up to its size with a hole."""
    schema = {"type": "record", "name": "r", "fields": [{"name": "n", "type": "long"}, {"name": "more", "type": second}]}
    header = (b"avro.schema", json.dumps(schema).encode(), b"avro.codec", codec.encode())
    sync = b"0123456789abcdef"
    with (c.dir / "in").open("wb") as f:
        f.write(b"Obj\1" + varint(2) + b"".join(varint(len(text)) + text for text in header) + varint(0) + sync)
        f.write(varint(1) + varint(size) + block)
        f.seek(size - len(block), 1)
        f.write(sync)
    expect(c.query(file_table("n BIGINT", c.dir / "in", "avro"), "n BIGINT", "SELECT n FROM src"), rows([7]))


def avro_block(c: Cluster, size: int) -> None:
    read_avro(c, {"type": "fixed", "name": "pad", "size": size - 1}, "null", varint(7), size)


def avro_deflated_block(c: Cluster, size: int) -> None:
    block = zlib.compress(varint(7) + bytes(size - 1), 1)[2:-4]  # without zlib's header and checksum
    read_avro(c, {"type": "fixed", "name": "pad", "size": size - 1}, "deflate", block, len(block))


def avro_nesting(c: Cluster, depth: int) -> None:
    block = (varint(7) + varint(1)) * (depth - 1) + varint(7) + varint(0)
    read_avro(c, ["null", "r"], "null", block, len(block))


def thrift(*fields: tuple[int, int, bytes]) -> bytes:
    """Encodes a struct in Thrift's compact protocol. A field is its id, its type and its encoded value."""
    out, previous = b"", 0
    for number, kind, value in fields:
        out, previous = out + bytes([(number - previous) << 4 | kind]) + value, number
    return out + b"\0"


def parquet_page(c: Cluster, size: int) -> None:
    """Reads a file with one uncompressed page of zeros, which is a hole."""
    i32, i64, text, items, record = 5, 6, 8, 9, 12
    count, zero, int64 = varint(size // 8), varint(0), varint(2)
    data = thrift((1, i32, count), (2, i32, zero), (3, i32, varint(3)), (4, i32, varint(3)))
    page = thrift((1, i32, zero), (2, i32, varint(size)), (3, i32, varint(size)), (5, record, data))
    total = varint(len(page) + size)
    kinds = (1, i32, int64), (2, items, b"\x15" + zero), (3, items, b"\x18\1n"), (4, i32, zero)
    column = thrift(*kinds, (5, i64, count), (6, i64, total), (7, i64, total), (9, i64, varint(4)))
    group = thrift((1, items, b"\x1c" + thrift((2, i64, varint(4)), (3, record, column))), (2, i64, total), (3, i64, count))
    schema = thrift((4, text, b"\1r"), (5, i32, varint(1))) + thrift((1, i32, int64), (3, i32, zero), (4, text, b"\1n"))
    footer = thrift((1, i32, varint(1)), (2, items, b"\x2c" + schema), (3, i64, count), (4, items, b"\x1c" + group))
    with (c.dir / "in").open("wb") as f:
        f.write(b"PAR1" + page)
        f.seek(size, 1)
        f.write(footer + struct.pack("<I", len(footer)) + b"PAR1")
    tables = "SET 'execution.runtime-mode' = 'batch';" + file_table("n BIGINT", c.dir / "in", "parquet")
    expect(c.query(tables, "n BIGINT", "SELECT SUM(n + 1) FROM src"), rows([size // 8]))


def open_parts(c: Cluster, count: int) -> None:
    got = c.query(numbers(c, 2 * count), "n INT, p INT", f"SELECT n, MOD(n, {count}) FROM src", "PARTITIONED BY (p)")
    expect(got, rows(*([n] for n in range(1, 2 * count + 1))))
    expect(len(list((c.dir / "out").glob("p=*"))), count)


def nanosecond_year(c: Cluster, year: int) -> None:
    text = f"{year}-{'01-01' if year < 2000 else '12-31'} 12:00:00.123456789"
    (c.dir / "in").write_text(text + "\n")
    expect(c.query(file_table("v TIMESTAMP(9)", c.dir / "in", "csv"), "v STRING", "SELECT CAST(v AS STRING) FROM src"), rows([text]))


def two_digit_year(c: Cluster, year: int) -> None:
    (c.dir / "in").write_text(f"01/02/{year} 10:00\n")
    table = file_table("v TIMESTAMP(0)", c.dir / "in", "csv", {"csv.timestamp-pattern": "dd/MM/yy HH:mm"})
    expect(c.query(table, "y BIGINT", "SELECT YEAR(v) FROM src"), rows([year + (2000 if year <= 68 else 1900)]))


def inferred_files(c: Cluster, count: int) -> None:
    """Each file has a field of its own."""
    (c.dir / "in").mkdir()
    for i in range(count):
        (c.dir / "in" / f"{i:02}.json").write_text(f'{{"field{i}": 1}}\n')
    expect(c.command("sql", "infer", "in").count("field"), 20)


def inferred_records(c: Cluster, count: int) -> None:
    (c.dir / "in.json").write_text('{"n": 1}\n' * (count - 1) + '{"n": 1, "straggler": 2}\n')
    expect("straggler" in c.command("sql", "infer", "in.json"), count <= 10_000)


def protobuf_message(c: Cluster, size: int) -> None:
    """The message has the field n, and an unknown field whose bytes are a hole."""

    def unsigned(n: int) -> bytes:
        return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + unsigned(n >> 7)

    def field(number: int, value: bytes) -> bytes:
        return bytes([number << 3 | 2]) + unsigned(len(value)) + value

    optional_int64 = b"\x18\1\x20\1\x28\3"  # number 1
    message = field(1, b"M") + field(2, field(1, b"n") + optional_int64)
    (c.dir / "types").write_bytes(field(1, field(1, b"m.proto") + field(4, message)))
    head = b"\x08\7\x12" + unsigned(size - 7)
    with (c.dir / "in").open("wb") as f:
        f.write(unsigned(size) + head)
        f.truncate(f.tell() + size - len(head))
    more: dict[str, object] = {"protobuf.descriptor-set": c.dir / "types", "protobuf.message-name": "M"}
    expect(c.query(file_table("n BIGINT", c.dir / "in", "protobuf", more), "n BIGINT", "SELECT n FROM src"), rows([7]))


def inferred_members(c: Cluster, count: int) -> None:
    (c.dir / "in.json").write_text(json.dumps({"o": {f"m{i}": i for i in range(count)}}) + "\n")
    expect("MAP<" in c.command("sql", "infer", "in.json"), count > 200)


def kafka_message(c: Cluster, size: int) -> None:
    port = next(c.free)
    with c.process(c.dir / "kafka.log", "kafka", "--memory", f"--address=127.0.0.1:{port}"):
        wait_for("the broker", lambda: listens(port))
        more: dict[str, object] = {"properties.bootstrap.servers": f"127.0.0.1:{port}", "scan.bounded.mode": "latest-offset"}
        more["scan.startup.mode"] = "earliest-offset"
        topic = f"CREATE TEMPORARY TABLE topic (v STRING) WITH ({options(more, connector='kafka', topic='t', format='raw')});"
        c.finish(c.submit(f"{numbers(c, 3)} {topic} INSERT INTO topic SELECT RPAD(CAST(n AS STRING), {size}, 'x') FROM src;"))
        expect(c.query(topic, "n INT", "SELECT CHAR_LENGTH(v) FROM topic"), rows([size], [size], [size]))


@contextmanager
def web_service(c: Cluster, answer: Callable[[str, bytes], bytes]) -> Iterator[str]:
    """Serves what answer returns for the header Authorization and the body of a request. Yields the URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = answer(self.headers.get("Authorization", ""), self.rfile.read(int(self.headers.get("Content-Length", 0))))
            with suppress(ConnectionError):  # the job may have given up
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", next(c.free)), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def look_up(c: Cluster, answer: Callable[[str, bytes], bytes], more: dict[str, object]) -> list[list[str]]:
    with web_service(c, answer) as url:
        table = f"CREATE TEMPORARY TABLE web (n INT, v STRING) WITH ({options(more, connector='http', url=url, format='json')});"
        select = "SELECT CHAR_LENGTH(v) FROM src JOIN web FOR SYSTEM_TIME AS OF src.t ON src.n = web.n"
        return c.query(numbers(c, 1) + table, "n INT", select)


def http_body(c: Cluster, size: int) -> None:
    expect(look_up(c, lambda *_: b'{"v":"' + b"x" * (size - 8) + b'"}', {}), rows([size - 8]))


def waiting_lookups(c: Cluster, count: int) -> None:
    """The first response is late. Until then, the subtask asks only for the rows that it has taken."""
    requests, early = itertools.count(1), []

    def answer(*_: object) -> bytes:
        if next(requests) == 1:
            time.sleep(5)
            early.append(next(requests) - 1)
        return b'{"v": "found"}'

    with web_service(c, answer) as url:
        table = f"CREATE TEMPORARY TABLE web (n INT, v STRING) WITH ({options(connector='http', url=url, format='json')});"
        select = "SELECT src.n, v FROM src JOIN web FOR SYSTEM_TIME AS OF src.t ON src.n = web.n"
        got = c.query("SET 'parallelism.default' = '1';" + numbers(c, count) + table, "n INT, v STRING", select)
    expect(got, rows(*([n, "found"] for n in range(1, count + 1))))
    if early[0] > 64 + 8:  # the first request to arrive is for one of the first 8 rows
        raise Wrong(f"{early[0]} requests were made while one waited")


def iceberg_upserts(c: Cluster, count: int) -> None:
    """The limit is that of writers without an index, which 'commit.record-in-properties' selects."""
    catalog = options({"catalog-type": "hadoop"}, type="iceberg", warehouse=c.dir / "lake")
    table = f"CREATE CATALOG lake WITH ({catalog});"
    job = c.submit(f"""
        SET 'parallelism.default' = '1'; SET 'execution.checkpointing.interval' = '1 h'; {numbers(c, count)} {table}
        CREATE DATABASE lake.d;
        CREATE TABLE lake.d.t (n INT, PRIMARY KEY (n) NOT ENFORCED) WITH ('write.upsert.enabled' = 'true');
        INSERT INTO lake.d.t /*+ OPTIONS('commit.record-in-properties' = 'false') */ SELECT n FROM src;""")
    try:
        c.finish(job)
        snapshots = max(len(json.loads(path.read_text()).get("snapshots", [])) for path in c.dir.rglob("*.metadata.json"))
        expect(snapshots, 1 if count <= 2_000_000 else 2)
        total = "SELECT COUNT(*), SUM(CAST(n AS BIGINT)) FROM lake.d.t"
        expect(c.query("SET 'execution.runtime-mode' = 'batch';", "c BIGINT, s BIGINT", total), rows([count, count * (count + 1) // 2]))
    finally:
        c.sql("DROP CATALOG IF EXISTS lake")


def http_sink_rows(c: Cluster, count: int) -> None:
    requests: list[list[dict[str, int]]] = []

    def record(_: str, body: bytes) -> bytes:
        requests.append(json.loads(body))
        return b""

    with web_service(c, record) as url:
        table = f"CREATE TEMPORARY TABLE web (n INT) WITH ({options(connector='http', url=url, format='json')});"
        c.finish(c.submit(f"{numbers(c, count)} {table} INSERT INTO web SELECT n FROM src;"))
    expect(sorted(row["n"] for request in requests for row in request), list(range(1, count + 1)))
    expect([len(request) for request in requests if len(request) > 500], [])


def secret_file(c: Cluster, size: int) -> None:
    length = 60_000  # Python's server takes no header of 64 KiB, so line breaks fill the file
    (c.dir / "secret").write_text(("s" * length).ljust(size, "\n"))
    more: dict[str, object] = {"http.source.lookup.header.Authorization": f"Bearer ${{file:{c.dir}/secret}}"}
    expect(look_up(c, lambda header, _: json.dumps({"v": header}).encode(), more), rows([len("Bearer ") + length]))


def masked_secret(c: Cluster, length: int) -> None:
    secret = "q7z9w4k2"[:length]
    (c.dir / "in").write_text(f"{secret}\n")
    url = f"http://127.0.0.1:{next(c.free)}/"
    web = options({"http.source.lookup.header.Authorization": secret}, connector="http", url=url, format="json")
    tables = file_table("n INT, t AS PROCTIME()", c.dir / "in", "csv") + f"CREATE TEMPORARY TABLE web (n INT) WITH ({web});"
    try:
        c.query(tables, "n INT", "SELECT web.n FROM src JOIN web FOR SYSTEM_TIME AS OF src.t ON src.n = web.n")
    except Refused as failure:  # it quotes the bad record, so no request is sent
        expect(secret in str(failure), length < 6)
    else:
        expect("a finished job", "a bad record")


FILES, LONG_LINE = "connectors/files.md", r"(64 M|67108864).*max-record-size"
CASES = [
    *(Case(f"line of {form}", FILES, partial(line, form, {}), 64 * MIB, 64 * MIB + 1, LONG_LINE) for form in FRAMES),
    Case("line that is skipped", FILES, partial(line, "csv", {"scan.on-error": "skip"}), 64 * MIB, 64 * MIB + 1, None),
    Case("line with a set limit", FILES, partial(line, "json", {"source.max-record-size": "1 kb"}), KIB, KIB + 1, "1024|1 K"),
    Case("line in Go", FILES, go_line, MIB, MIB + 1, "1048576|1 M"),
    Case("source.max-record-size", FILES, record_size_option, 1024 * MIB, 1024 * MIB + 1, "1 gb"),
    Case("open part files", FILES, open_parts, 1000, 1001, None),
    Case("row between nodes", "sql/reference.md", wide_row, 256 * MIB - KIB, 256 * MIB, "268435456"),
    Case("batch between nodes", "sql/reference.md", sudden_width, 64 * KIB, 512 * KIB, None),
    Case("batch of a streaming join", "sql/reference.md", partial(joined_exchange, "streaming"), 64 * KIB, 300 * KIB, None),
    Case("batch of a batch join", "sql/reference.md", partial(joined_exchange, "batch"), 64 * KIB, 300 * KIB, None),
    Case("Avro block", "connectors/avro.md", avro_block, 256 * MIB, 256 * MIB + 1, "256 MiB"),
    Case("Avro block, deflated", "connectors/avro.md", avro_deflated_block, 256 * MIB, 256 * MIB + 1, "256 MiB"),
    Case("Avro nesting", "connectors/avro.md", avro_nesting, 1000, 1001, "1000 levels"),
    Case("Parquet page", "connectors/parquet.md", parquet_page, 512 * MIB, 512 * MIB + 8, "512 MiB"),
    Case("last year of TIMESTAMP(9)", "python-java/jar-tables.md", nanosecond_year, 2261, 2262, "1678 to 2261"),
    Case("first year of TIMESTAMP(9)", "python-java/jar-tables.md", nanosecond_year, 1678, 1677, "1678 to 2261"),
    Case("two-digit years", "connectors/csv.md", two_digit_year, 68, 69, None),
    Case("members of an inferred ROW", "sql/infer.md", inferred_members, 200, 201, None),
    Case("files that are inferred", "sql/infer.md", inferred_files, 20, 21, None),
    Case("records that are inferred", "sql/infer.md", inferred_records, 10_000, 10_001, None),
    Case("Protobuf message", "connectors/protobuf.md", protobuf_message, 64 * MIB, 64 * MIB + 1, "67108864"),
    Case("Kafka message", "connectors/kafka.md", kafka_message, 1_000_000, MIB + 1, "max.request.size"),
    Case("HTTP response", "connectors/http.md", http_body, 16 * MIB, 16 * MIB + 1, "16 MiB"),
    Case("waiting rows of an HTTP lookup", "connectors/http.md", waiting_lookups, 64, 500, None),
    Case("upserts in an Iceberg snapshot", "connectors/iceberg.md", iceberg_upserts, 2_000_000, 2_200_000, None),
    Case("HTTP sink's rows", "connectors/http.md", http_sink_rows, 500, 501, None),
    Case("secret file", "operate/secrets.md", secret_file, 64 * KIB, 64 * KIB + 1, "65536|64 K"),
    Case("shortest masked secret", "operate/monitoring.md", masked_secret, 6, 5, None),
]
