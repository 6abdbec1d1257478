"""The input of avro.sql, and the times at which its output is committed."""

import bisect
import json
import threading
import time
from typing import Any

from confluent_kafka import IsolationLevel, TopicPartition
from confluent_kafka.admin import AdminClient, OffsetSpec
from feed import PATIENCE, Feed, Job, client

OUTPUT = {"id": "string", "account": "int", "url": "string", "cents": "int"}
SCHEMA = json.dumps({"type": "record", "name": "record", "fields": [{"name": k, "type": v} for k, v in (OUTPUT | {"ms": "long"}).items()]})
# A magic byte, and the ID of SCHEMA.
HEADER = b"\0\0\0\0\1"
# The seconds between two requests for the last stable offset.
WATCH_STEP = 0.05


def varint(n: int) -> bytearray:
    """Encodes an integer that is not negative."""
    out, n = bytearray(), 2 * n
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    out.append(n)
    return out


class AvroFeed(Feed):
    """A row's latency lasts until its transaction is committed."""

    def __init__(self, broker: str, prefix: str, job: Job) -> None:
        super().__init__(broker, prefix, job)
        self.stable = [(0, 0)]  # the last stable offsets of the output, and when each was seen
        self.closed = threading.Event()
        self.watcher = threading.Thread(target=self.watch)
        self.watcher.start()

    def close(self) -> None:
        self.closed.set()
        self.watcher.join()

    def watch(self) -> None:
        admin, end = AdminClient(client(self.broker)), {TopicPartition(f"{self.prefix}-clean", 0): OffsetSpec.latest()}
        while not self.closed.wait(WATCH_STEP):
            for found in admin.list_offsets(end, isolation_level=IsolationLevel.READ_COMMITTED, request_timeout=PATIENCE).values():
                if not found.exception() and found.result().offset > self.stable[-1][0]:  # a new partition may have no leader
                    self.stable.append((found.result().offset, int(time.time() * 1000)))

    def encode(self, key: str, account: int, url: str, cents: int, ms: int) -> bytes:
        parts = HEADER, varint(len(key)), key.encode(), varint(account), varint(len(url)), url.encode(), varint(cents), varint(ms)
        return b"".join(parts)

    def decode(self, message: Any) -> tuple[dict[str, Any], int]:
        data, at = message.value(), len(HEADER)
        row: dict[str, Any] = {}
        for name, kind in OUTPUT.items():
            n, shift, more = 0, 0, True
            while more:
                n, shift, more, at = n | (data[at] & 127) << shift, shift + 7, data[at] > 127, at + 1
            row[name] = n = (n >> 1) ^ -(n & 1)
            if kind == "string":
                row[name], at = data[at : at + n].decode(), at + n
        i = bisect.bisect(self.stable, (message.offset() + 1, 0))
        return row, self.stable[i][1] if i < len(self.stable) else int(time.time() * 1000)
