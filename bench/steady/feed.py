"""The input of the jobs, and the check of their output."""

import datetime
import json
import random
import time
from collections import Counter
from collections.abc import Iterator
from typing import Any, NamedTuple

from confluent_kafka import Consumer, Producer, TopicPartition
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
    inputs: tuple[str, ...] = ("events",)  # each of these topics gets every event
    least_cents: int = 0  # it drops smaller amounts
    repeats: bool = False  # its input has repeated events
    sums: bool = False  # it also writes the topic sums


DEDUP, FILTER = Job("dedup", repeats=True, sums=True), Job("filter", least_cents=500)
JOBS = {job.name: job for job in (DEDUP, FILTER, Job("interval-join", inputs=("events", "payments")))}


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

    def write(self, events: int, ms: int) -> None:
        topics = [f"{self.prefix}-{t}" for t in self.job.inputs]
        for _ in range(events):
            if self.count % REPEAT_EVERY != 1 or not self.job.repeats:
                self.event = self.random.getrandbits(96)
                self.sent[self.event] = ms
                self.partition = (SPREAD * self.writes + len(self.sent) % SPREAD) % PARTITIONS
            key, account, url, cents = fields(self.event)
            self.sums[account, ms - ms % WINDOW_MS] += cents
            value = f'{{"id":"{key}","account":{account},"url":"{url}","cents":{cents},"ms":{ms}}}'
            for topic in topics:
                self.producer.produce(topic, value, partition=self.partition)
            self.count += 1
        self.writes += 1
        self.producer.poll(0)

    def run(self, rate: int, seconds: float) -> range:
        """Writes so many rows a second to all topics together, and returns the milliseconds during which it did."""
        began, before = time.time(), self.count
        while (now := time.time()) < began + seconds:
            self.write(int((now - began) * rate / len(self.job.inputs)) - (self.count - before), int(now * 1000))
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

    def read(self, table: str, rows: int) -> Iterator[tuple[dict[str, Any], int]]:
        """Yields the rows of an output topic with the times at which the broker stored them. Fails unless there are so many."""
        consumer = Consumer(client(self.broker) | {"group.id": "check", "enable.auto.commit": False, "fetch.queue.backoff.ms": 10})
        partition = TopicPartition(f"{self.prefix}-{table}", 0, 0)
        consumer.assign([partition])
        read, deadline = 0, time.monotonic() + PATIENCE
        while read < rows and time.monotonic() < deadline:
            for message in consumer.consume(min(10_000, rows - read), 1):
                if message.error():
                    raise SystemExit(f"reading {table}: {message.error()}")
                read, deadline = read + 1, time.monotonic() + PATIENCE
                yield json.loads(message.value()), message.timestamp()[1]
        written = consumer.get_watermark_offsets(partition)[1]
        consumer.close()
        if written != rows:
            raise SystemExit(f"{table} has {written} rows instead of {rows}")

    def check(self) -> list[tuple[int, int]]:
        """Compares an engine's output with the input. Returns when each event was written, and its latency, in milliseconds."""
        missing = {event: ms for event, ms in self.sent.items() if fields(event)[3] >= self.job.least_cents}
        latencies = []
        for row, stored in self.read("clean", len(missing)):
            event = int(row["id"], 16)
            key, account, url, cents = fields(event)
            if event not in missing or row != {"id": key, "account": account, "url": url.lower(), "cents": cents}:
                raise SystemExit(f"clean has a wrong or repeated row: {row}")
            sent = missing.pop(event)
            latencies.append((sent, stored - sent))
        sums = dict(self.sums) if self.job.sums else {}
        for row, _ in self.read("sums", len(sums)):
            since = datetime.datetime.fromisoformat(row["since"] + "+00:00")
            if sums.pop((row["account"], int(since.timestamp()) * 1000), None) != row["cents"]:
                raise SystemExit(f"sums has a wrong or repeated row: {row}")
        return latencies
