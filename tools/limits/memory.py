"""What jobs do to nodes whose memory is limited. Each trial has its own cluster, and its processes run under ulimit -d."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial

from harness import MIB, Case, Cluster, Refused, Wrong, committed, expect, file_table, numbers, options, rows, wait_for

WIDTH, NARROW = 30_000_000, 20_000


@contextmanager
def small_cluster(c: Cluster, memory: int, *flags: str) -> Iterator[Cluster]:
    """The logs stay, beside those of the main cluster."""
    own = Cluster(c.binary, c.dir / "cluster", c.free, flags, memory)
    try:
        with own.running():
            yield own
    finally:
        for log in own.root.glob("node*.log"):
            with (c.root / f"small-{log.name}").open("ab") as kept:
                kept.write(log.read_bytes())


def wide_values(c: Cluster, count: int, keys: int, settings: str = "") -> None:
    """Groups values of 30 MB. They follow many narrow rows, so the batches are full when they come.

    The budget of state is small, because Pebble makes several copies of each value that it writes.
    """
    source = f"SELECT MOD(n, {keys}) AS k, REPEAT('x', CASE WHEN n > {NARROW} THEN {WIDTH} ELSE 1 END) AS v FROM src"
    grouped = f"SELECT k, CHAR_LENGTH(MAX(v)) AS size FROM ({source}) GROUP BY k"
    with small_cluster(c, 1200 * MIB, "-Dtaskmanager.memory.managed.size=128mb") as own:
        sink = "CREATE TEMPORARY TABLE dst (k INT, size INT) WITH ('connector' = 'print');"
        own.finish(own.submit(f"{settings} {numbers(own, NARROW + count)} {sink} INSERT INTO dst {grouped};"))

        def printed() -> int:
            lines = (line for log in own.root.glob("node*.log") for line in log.read_text().splitlines())
            return len({line.partition("[")[2] for line in lines if line.endswith(f", {WIDTH}]") and "+" in line})

        wait_for("all groups", lambda: printed() == keys)


def wide_rows_in_flight(c: Cluster, count: int) -> None:
    wide_values(c, count, 3)


def wide_state(backend: str, c: Cluster, keys: int) -> None:
    """One node gets all keys."""
    wide_values(c, keys, keys, "SET 'parallelism.default' = '1';" + (f"SET 'state.backend.type' = '{backend}';" if backend else ""))


def crashing_job(c: Cluster, size: int) -> None:
    """One job reads a line that may not fit into a node. Another one runs beside it, and its output must be exact."""
    count = 30_000
    with small_cluster(c, 700 * MIB, "--slots=2", "-Dexecution.checkpointing.interval=500ms") as own:
        sequence: dict[str, object] = {"rows-per-second": 1000, "fields.n.kind": "sequence", "fields.n.start": 1, "fields.n.end": count}
        parts = options({"sink.rolling-policy.rollover-interval": "1 s"}, connector="filesystem", path=own.dir / "out", format="csv")
        innocent = own.submit(f"""
            CREATE TEMPORARY TABLE src (n INT, t AS PROCTIME()) WITH ({options(sequence, connector="datagen")});
            CREATE TEMPORARY TABLE dst (k INT, c BIGINT) WITH ({parts});
            INSERT INTO dst SELECT k, COUNT(*) OVER (PARTITION BY k ORDER BY t) FROM (SELECT MOD(n, 10) AS k, t FROM src);""")
        wait_for("a checkpoint", lambda: committed(own.dir / "out"))
        with (own.dir / "in").open("wb") as f:
            f.truncate(size)
        line = file_table("v STRING", own.dir / "in", "raw", {"source.max-record-size": "1 gb"})
        sink = f"CREATE TEMPORARY TABLE dst (n INT) WITH ({options(connector='filesystem', path=own.dir / 'length', format='csv')});"
        with suppress(Refused):  # the node may die before the client has its answer
            own.sql(f"{line} {sink} INSERT INTO dst SELECT CHAR_LENGTH(v) FROM src;")
        deaths = 0
        states: dict[str, str] = {}

        def ended() -> bool:
            nonlocal deaths
            deaths += own.revive()
            with suppress(OSError, Refused):
                states.update({job["id"]: job["state"] for job in own.request("GET", "/weir/v1/jobs")["jobs"] if job.get("ended")})
            return len(states) == 2

        wait_for("the end of both jobs", ended)
        expect(states.pop(innocent), "FINISHED")
        expect(committed(own.dir / "out"), rows(*([k, n + 1] for k in range(10) for n in range(count // 10))))
        guilty, state = states.popitem()
        if deaths > (3 if state == "FAILED" else 0):  # a third node may die before the second has reported
            raise Wrong(f"the job is {state} after {deaths} deaths")
        if state == "FAILED":
            raise Refused(f"after {deaths} deaths: {own.failure(guilty)}")
        expect(committed(own.dir / "length"), rows([size]))


PAGE, CURE = "operate/cluster.md", r"state\.backend\.type=pebble"
CASES = [
    Case("memory: wide rows in flight", PAGE, wide_rows_in_flight, None, 60, None),
    Case("memory: wide values on the heap", PAGE, partial(wide_state, "heap"), 8, 45, CURE),
    Case("memory: wide values on pebble", PAGE, partial(wide_state, "pebble"), None, 45, None),
    Case("memory: wide values that move to disk", PAGE, partial(wide_state, ""), None, 45, None),
    Case("memory: a job that crashes nodes", PAGE, crashing_job, None, 1000 * MIB, r"after [23] deaths: .*crashed a node \d times"),
]
