"""The events as inserts into PostgreSQL."""

import json
from typing import Any

import psycopg
from feed import Feed, Job, fields


class DatabaseFeed(Feed):
    """Commits one transaction for each write, to the table events of a new database."""

    def __init__(self, broker: str, prefix: str, job: Job, port: int) -> None:
        super().__init__(broker, prefix, job)
        self.port = port
        with self.connect("postgres") as server:
            server.execute(f"CREATE DATABASE {prefix}")
        self.database = self.connect(prefix)
        self.database.execute("CREATE TABLE events (id TEXT PRIMARY KEY, account INT, url TEXT, cents INT)")
        self.database.execute("ALTER TABLE events REPLICA IDENTITY FULL")

    def connect(self, database: str) -> psycopg.Connection:
        return psycopg.connect(host="127.0.0.1", port=self.port, user="postgres", dbname=database, autocommit=True)

    def close(self) -> None:
        self.database.close()

    def write(self, events: int, ms: int) -> None:
        new = [self.random.getrandbits(96) for _ in range(events)]
        self.sent |= dict.fromkeys(new, ms)
        self.count += events
        if new:
            self.database.execute("INSERT INTO events VALUES " + ", ".join(str(fields(event)) for event in new))

    def decode(self, message: Any) -> tuple[dict[str, Any], int]:
        return json.loads(message.value())["after"], message.timestamp()[1]
