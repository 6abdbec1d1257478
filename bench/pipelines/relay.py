"""A relay on the loopback interface that limits the speed of each connection, as a distant server's window does."""

import contextlib
import socket
import socketserver
import threading
import time
from collections.abc import Iterator

PIECE = 64 << 10  # bytes


def forward(source: socket.socket, target: socket.socket, rate: int) -> None:
    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with contextlib.suppress(OSError):  # either side may hang up
        while data := source.recv(PIECE):
            time.sleep(len(data) / rate)
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


@contextlib.contextmanager
def throttled(port: int, rate: int) -> Iterator[int]:
    """Yields a port that leads to another. Each connection passes at most rate bytes a second."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", port)) as upstream:
                threading.Thread(target=forward, args=(self.request, upstream, rate), daemon=True).start()
                forward(upstream, self.request, rate)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
