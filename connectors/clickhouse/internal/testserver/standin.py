"""A stand-in for ClickHouse's HTTP interface, in front of the real engine from the package chdb-core.

Usage: standin.py PORT DIRECTORY

The engine parses, stores, merges and deduplicates. This file only passes statements, settings and data, one request at a time.
It has no users, TLS, compression or replication.
"""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Lock
from urllib.parse import parse_qsl, urlsplit

from chdb import session

DIRECTORY = Path(sys.argv[2])
ENGINE = session.Session(str(DIRECTORY / "data"))
LOCK = Lock()
# These parameters belong to the HTTP interface, and are no settings.
NO_SETTINGS = ("query", "wait_end_of_query")


def quote(text: str) -> str:
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


def run(parameters: dict[str, str], body: bytes) -> bytes:
    statement = parameters.get("query") or body.decode()
    output = "TabSeparated"
    if "query" in parameters:
        (DIRECTORY / "rows").write_bytes(body)
        head, _, name = statement.rpartition(" FORMAT ")
        statement = f"{head} FROM INFILE {quote(str(DIRECTORY / 'rows'))} FORMAT {name}"
    elif " FORMAT " in statement:
        statement, _, output = statement.rpartition(" FORMAT ")
    settings = {name: value for name, value in parameters.items() if name not in NO_SETTINGS}
    try:
        if settings:
            ENGINE.query("SET " + ", ".join(f"{name} = {quote(value)}" for name, value in settings.items()))
        return bytes(ENGINE.query(statement, output).bytes())
    finally:
        if settings:
            ENGINE.query("SET " + ", ".join(f"{name} = DEFAULT" for name in settings))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.answer(200, b"Ok.\n")

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with LOCK:
            try:
                status, result = 200, run(dict(parse_qsl(urlsplit(self.path).query)), body)
            except RuntimeError as e:
                status, result = 500, str(e).encode()
        self.answer(status, result)

    def answer(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
