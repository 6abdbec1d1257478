"""The seeded input of the queries on wide rows: a carrier's gateway log, nested parcels, a wide change log, and sensors as CSV."""

import datetime
import json
import random
from collections.abc import Iterator
from pathlib import Path

from shop import AGENTS, START, Row, timestamp

FORMATS = {"gateway": "raw", "parcels": "json", "contracts": "debezium-json", "sensors": "csv"}
TOPICS = ["depot", "route", "driver", "dock", "customs", "weight", "zone", "carrier", "service", "insurance", "signature", "window"]
WORDS = [*TOPICS, "Zürich", "São Paulo", "東京"]
SENSORS = 16


class Fleet:
    """Each method that is named after a table yields its lines. JSON has blanks, and escapes for all but ASCII."""

    def __init__(self, rows: int) -> None:
        self.rows, self.random = rows, random.Random(3)

    def phrase(self, words: int) -> str:
        return " ".join(self.random.choices(WORDS, k=words))

    def gateway(self) -> Iterator[str]:
        r = self.random
        for i in range(2 * self.rows):
            client, time = ".".join(str(r.randrange(256)) for _ in range(4)), START + datetime.timedelta(seconds=i // 100)
            request = f"{r.choice(['GET', 'PUT'])} /{r.choice(TOPICS)}/{r.randrange(10**7)}?view={r.choice(TOPICS)}&limit={r.randrange(99)}"
            status = r.choices([200, 404, 503], [95, 4, 1])[0]
            yield f'{client} [{time:%d/%b/%Y:%H:%M:%S}] "{request} HTTP/2" {status} {r.randrange(10**5)} "{r.choice(AGENTS)}"'

    def parcels(self) -> Iterator[str]:
        r = self.random
        for i in range(self.rows):
            labels = {f"parcel.{topic}": self.phrase(2) for topic in r.sample(TOPICS, 10)} | {"van": f"van-{r.randrange(500)}"}
            scans = [
                {"place": self.phrase(1), "hours": 1 + r.random() * 48, "note": f'{self.phrase(5)}\n"{self.phrase(1)}"'}
                for _ in range(r.randrange(6))
            ]
            head = {"id": f"{r.getrandbits(96):024x}", "hub": f"hub-{r.randrange(30)}", "ts": timestamp(i * 25), "kg": r.uniform(0.1, 30)}
            sender = {"name": self.phrase(2), "lines": [self.phrase(2) for _ in range(3)]}
            yield json.dumps(head | {"labels": labels, "scans": scans, "sender": sender})

    def contract(self, key: int) -> Row:
        r = self.random
        row: Row = {"id": key, "customer": key % 2000, "stage": "draft", "changed": timestamp(0)}
        row |= {f"term{k}": self.phrase(2) if r.randrange(4) else None for k in range(14)}
        row |= {f"fee{k}": r.randrange(10**9) / 100 for k in range(10)}
        return row | {f"quota{k}": r.randrange(10**10) for k in range(8)}

    def contracts(self) -> Iterator[str]:
        """Two of three changes are updates, which set the stage, the time and one fee."""
        r, current = self.random, list[Row]()
        for i in range(self.rows):
            if i % 3 == 0:
                before, after = None, self.contract(len(current))
                current.append(after)
            else:
                before = r.choice(current)
                after = before | {"stage": r.choice(["signed", "active", "ended"]), "changed": timestamp(i * 25)}
                after[f"fee{r.randrange(10)}"] = r.randrange(10**9) / 100
                current[after["id"]] = after
            yield json.dumps({"before": before, "after": after, "source": {"table": "contracts", "lsn": i}, "op": "u" if before else "c"})

    def sensors(self) -> Iterator[str]:
        """The values are multiples of 1/64, so that their sums do not depend on the order of additions."""
        for i in range(self.rows):
            values = (str(self.random.randrange(64, 8000) / 64) for _ in range(SENSORS))
            yield ",".join([f"van-{self.random.randrange(500)}", timestamp(i * 25), *values])


def generate(root: Path, rows: int) -> Path:
    """Returns the folder with a file for each of FORMATS, and writes it unless it exists."""
    folder = root / f"fleet-{rows}"
    if not folder.exists():
        fleet, new = Fleet(rows), folder.with_suffix(".new")
        new.mkdir(parents=True, exist_ok=True)
        for table in FORMATS:
            with (new / table).open("w", encoding="utf-8") as file:
                file.writelines(line + "\n" for line in getattr(fleet, table)())
        new.rename(folder)
    return folder
