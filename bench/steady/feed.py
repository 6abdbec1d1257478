"""The input of the jobs, and the check of their output."""

import contextlib
import datetime
import json
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

PARTITIONS = 12
WINDOW_MS = 10_000
# The seconds between two writes to the broker.
STEP = 0.005
# Each write goes to so many of the partitions. The client sends a request for each, and all of them would overload a broker on two cores.
SPREAD = 3
# One event in so many repeats the previous one, in the same partition.
REPEAT_EVERY = 25
# The seconds without output after which an engine counts as stuck.
PATIENCE = 60


class Job(NamedTuple):
    """Describes the job in the SQL file of its name. Each writes its events to the topic clean."""

    name: str
    inputs: tuple[str, ...] = ("events",)
    copies: int = 1  # so many of these topics get each event
    format: str = "json"
    least_cents: int = 0  # it drops smaller amounts
    repeats: bool = False  # its input has repeated events
    sums: bool = False  # it also writes the topic sums


DEDUP, FILTER = Job("dedup", repeats=True, sums=True), Job("filter", least_cents=500)
INTERVAL_JOIN = Job("interval-join", inputs=("events", "payments"), copies=2)
CHANGELOGS = Job("changelogs", inputs=("orders", "accounts", "products"), format="debezium-json")
AVRO, GO = Job("avro", format="avro-confluent"), Job("go", repeats=True)
JOBS = {job.name: job for job in (DEDUP, FILTER, INTERVAL_JOIN, CHANGELOGS, AVRO, GO)}


def client(broker: str) -> dict[str, Any]:
    return {"bootstrap.servers": broker, "log_level": 0}


def fields(event: int) -> tuple[str, int, str, int]:
    """Returns the id, the account, the URL and the amount of an event."""
    return f"{event:024x}", event % 1000, f"https://Shop.example/p/{event % 99991}?ref=mail", event % 997


class Feed:
    """Writes events to a broker, and remembers what an engine must make of them. All feeds have the same sequence of events."""

    def __init__(self, broker: str, prefix: str, job: Job) -> None:
        self.broker, self.prefix, self.job = broker, prefix, job
        stamped = {"message.timestamp.type": "LogAppendTime"}
        topics = [
            *(NewTopic(f"{prefix}-{t}", PARTITIONS, 1) for t in job.inputs),
            *(NewTopic(f"{prefix}-{t}", 1, 1, config=stamped) for t in ("clean", "sums")),
        ]
        admin = AdminClient(client(broker))
        for created in admin.create_topics(topics, request_timeout=PATIENCE).values():
            created.result()
        self.producer = Producer(client(broker) | {"linger.ms": 1, "queue.buffering.max.messages": 0})
        self.random, self.count, self.writes, self.event, self.partition = random.Random(1), 0, 0, 0, 0
        self.sent: dict[int, int] = {}  # when each event was first written, in milliseconds
        self.sums: Counter[tuple[int, int]] = Counter()  # by account and start of the window

    def close(self) -> None:
        """Stops what the feed runs in the background."""

    def encode(self, key: str, account: int, url: str, cents: int, ms: int) -> str | bytes:
        return f'{{"id":"{key}","account":{account},"url":"{url}","cents":{cents},"ms":{ms}}}'

    def decode(self, message: Any) -> tuple[dict[str, Any], int]:
        """Returns a row of the output, and the time from which a consumer could read it."""
        return json.loads(message.value()), message.timestamp()[1]

    def write(self, events: int, ms: int) -> None:
        topics = [f"{self.prefix}-{t}" for t in self.job.inputs]
        for _ in range(events):
            if self.count % REPEAT_EVERY != 1 or not self.job.repeats:
                self.event = self.random.getrandbits(96)
                self.sent[self.event] = ms
                self.partition = (SPREAD * self.writes + len(self.sent) % SPREAD) % PARTITIONS
            key, account, url, cents = fields(self.event)
            self.sums[account, ms - ms % WINDOW_MS] += cents
            value = self.encode(key, account, url, cents, ms)
            for topic in topics:
                self.producer.produce(topic, value, partition=self.partition)
            self.count += 1
        self.writes += 1
        self.producer.poll(0)

    def run(self, rate: int, seconds: float) -> range:
        """Writes so many rows a second to all topics together, and returns the milliseconds during which it did."""
        began, before = time.time(), self.count
        while (now := time.time()) < began + seconds:
            self.write(int((now - began) * rate / self.job.copies) - (self.count - before), int(now * 1000))
            time.sleep(STEP)
        return range(int(began * 1000), int(now * 1000))

    def finish(self) -> None:
        """Closes all windows, with events from the future in each partition."""
        complete = self.sums.copy()
        for _ in range(PARTITIONS):
            self.write(2 * SPREAD, int(time.time() * 1000) + 10 * WINDOW_MS)
        self.sums = complete
        if self.producer.flush(PATIENCE):
            raise SystemExit("the broker does not take the events")

    def consumer(self) -> Any:
        settings = {"group.id": "check", "enable.auto.commit": False, "fetch.queue.backoff.ms": 10, "enable.partition.eof": True}
        return Consumer(client(self.broker) | settings | {"isolation.level": "read_committed"})

    def await_output(self) -> None:
        """Writes a few events until the job has written a row."""
        with contextlib.closing(self.consumer()) as consumer:
            consumer.assign([TopicPartition(f"{self.prefix}-clean", 0, 0)])
            for _ in range(3 * PATIENCE):
                self.run(100, 1)
                if any(not message.error() for message in consumer.consume(10, 0)):
                    return
        raise SystemExit(f"the job {self.job.name} writes nothing")

    def read(self, table: str, complete: Callable[[], bool]) -> Iterator[tuple[dict[str, Any], int]]:
        """Yields the decoded messages of an output topic, until complete() holds at its end."""
        with contextlib.closing(self.consumer()) as consumer:
            consumer.assign([TopicPartition(f"{self.prefix}-{table}", 0, 0)])
            deadline = time.monotonic() + PATIENCE
            while time.monotonic() < deadline:
                at_end = False
                for message in consumer.consume(10_000, 0.2):
                    at_end, deadline = bool(message.error()), time.monotonic() + PATIENCE
                    if not at_end:
                        yield self.decode(message)
                    elif message.error().code() != KafkaError._PARTITION_EOF:
                        raise SystemExit(f"reading {table}: {message.error()}")
                if at_end and complete():
                    return
        raise SystemExit(f"{table} of the job {self.job.name} does not have the expected rows")

    def check(self) -> list[tuple[int, int]]:
        """Compares an engine's output with the input. Returns when each event was written, and its latency, in milliseconds."""
        missing = {event: ms for event, ms in self.sent.items() if fields(event)[3] >= self.job.least_cents}
        latencies = []
        for row, stored in self.read("clean", lambda: not missing):
            event = int(row["id"], 16)
            key, account, url, cents = fields(event)
            if event not in missing or row != {"id": key, "account": account, "url": url.lower(), "cents": cents}:
                raise SystemExit(f"clean has a wrong or repeated row: {row}")
            sent = missing.pop(event)
            latencies.append((sent, stored - sent))
        sums = dict(self.sums) if self.job.sums else {}
        for row, _ in self.read("sums", lambda: not sums):
            since = datetime.datetime.fromisoformat(row["since"] + "+00:00")
            if sums.pop((row["account"], int(since.timestamp()) * 1000), None) != row["cents"]:
                raise SystemExit(f"sums has a wrong or repeated row: {row}")
        return latencies
