"""A stand-in for Confluent's schema registry. The engines cache schemas, so its speed does not matter."""

import contextlib
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.parse import urlparse


@contextlib.contextmanager
def registry(first: str) -> Iterator[str]:
    """Yields the URL of a registry that has a schema with the ID 1, and accepts any other."""
    schemas = [first]

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            known = {f"/schemas/ids/{i + 1}": schema for i, schema in enumerate(schemas)}.get(urlparse(self.path).path)
            if known:
                self.reply(200, {"schema": known})
            else:
                self.reply(404, {"error_code": 40401, "message": "not found"})

        def do_POST(self) -> None:
            schema = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["schema"]
            if schema not in schemas:
                schemas.append(schema)
            self.reply(200, {"id": schemas.index(schema) + 1})

        def reply(self, status: int, body: dict[str, Any]) -> None:
            self.send_response(status)
            self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, format: str, *args: Any) -> None:
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
