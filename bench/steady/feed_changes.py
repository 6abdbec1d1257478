"""The three change logs of changelogs.sql, and the check of their join."""

import json
from collections import Counter

from feed import PARTITIONS, SPREAD, Feed, Job

# The rows of each table. They are multiples of PARTITIONS.
ROWS = {"orders": 12_000, "accounts": 1200, "products": 1200}
# The tables take turns in this order. A changed account or product changes about ten results.
TURNS = ["accounts", "products", *["orders"] * 98]


class ChangeFeed(Feed):
    """Writes Debezium's JSON. Orders are inserted until their table is full. All other events are updates."""

    def __init__(self, broker: str, prefix: str, job: Job) -> None:
        super().__init__(broker, prefix, job)
        self.tables: dict[str, dict[int, str]] = {table: {} for table in ROWS}  # rows as JSON
        self.changes: Counter[tuple[str, int]] = Counter()  # by table and partition
        for table in ("accounts", "products"):
            for number in range(ROWS[table]):
                self.change(table, number % PARTITIONS, f'"name":"first {number}"')

    def change(self, table: str, partition: int, columns: str) -> None:
        """Replaces the oldest row of a partition."""
        number = (self.changes[table, partition] * PARTITIONS + partition) % ROWS[table]
        self.changes[table, partition] += 1
        before, after = self.tables[table].get(number), f'{{"number":{number},{columns}}}'
        self.tables[table][number] = after
        value = f'{{"before":{before or "null"},"after":{after},"op":"{"u" if before else "c"}"}}'
        self.producer.produce(f"{self.prefix}-{table}", value, partition=partition)

    def write(self, events: int, ms: int) -> None:
        for _ in range(events):
            table, columns = TURNS[self.count % len(TURNS)], f'"name":"name {self.count}"'
            if table == "orders":
                event = self.random.getrandbits(96)
                self.sent[event] = ms
                columns = f'"id":"{event:024x}","account":{event % ROWS["accounts"]},"product":{(event >> 48) % ROWS["products"]}'
            self.change(table, (SPREAD * self.writes + self.count % SPREAD) % PARTITIONS, columns)
            self.count += 1
        self.writes += 1
        self.producer.poll(0)

    def check(self) -> list[tuple[int, int]]:
        """The output's changes must add up to the join of the final tables. An order's latency is that of its first result."""
        orders, accounts, products = ({number: json.loads(row) for number, row in table.items()} for table in self.tables.values())
        missing = Counter((o["id"], accounts[o["account"]]["name"], products[o["product"]]["name"]) for o in orders.values())
        unseen, latencies = dict(self.sent), []
        for change, stored in self.read("clean", lambda: not missing):
            for row, sign in ((change.get("before"), 1), (change.get("after"), -1)):
                if not row:
                    continue
                result = row["id"], row["account"], row["product"]
                missing[result] += sign
                if not missing[result]:
                    del missing[result]
                sent = unseen.pop(int(row["id"], 16), None)
                if sent:
                    latencies.append((sent, stored - sent))
        return latencies
