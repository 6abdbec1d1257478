"""Runs the work of filter.sql as the other kinds of jobs: over a captured database, with a Python function, and as a jar."""

import contextlib
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import harness
import launch
from engines import script_of
from feed import FILTER, Feed, fields
from feed_database import DatabaseFeed
from meter import Figures, family
from rig import BASELINE, FLINK, LEAD_IN, WARM_UP_RATE, WEIR, Rig
from servers import postgres, until

COLUMNS, CONDITION = "id, account, LOWER(url) AS url, cents", f"cents >= {FILTER.least_cents}"


class Run:
    """One kind of job on one engine. The method of each kind starts its job."""

    def __init__(self, stack: contextlib.ExitStack, rig: Rig, engine: str, captures: bool) -> None:
        self.stack, self.rig, self.engine = stack, rig, engine
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        rig.feeds += 1
        self.prefix, self.broker = f"run{rig.feeds}", rig.broker.address
        self.port = stack.enter_context(postgres(self.folder / "postgres.log")) if captures else 0
        self.feed = DatabaseFeed(self.broker, self.prefix, FILTER, self.port) if captures else Feed(self.broker, self.prefix, FILTER)
        stack.callback(self.feed.close)
        self.settings = launch.settings_of(self.feed, None) | {"table.exec.state.ttl": "0 ms"}
        self.pid = self.rest = 0
        # Set by a job that writes no topic. It returns the number of rows in the target, and the sum of their cents.
        self.totals: Callable[[], list[int]] | None = None

    def weir(self, command: str, *args: str) -> str:
        """Runs a command against the node, which it starts first."""
        binary = self.rig.binary(self.engine)
        if not self.pid:
            defaults = {key: self.settings[key] for key in ("parallelism.default", "execution.checkpointing.interval")}
            self.pid, self.rest = self.stack.enter_context(harness.node(binary, str(self.folder), defaults, launch.PARALLELISM))
        return subprocess.check_output([binary, command, "--node", f"127.0.0.1:{self.rest}", *args], text=True)

    def captured_sql(self, *statements: str) -> None:
        events = f"""CREATE TABLE events (id STRING PRIMARY KEY NOT ENFORCED, account INT, url STRING, cents INT) WITH (
            'connector' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '{self.port}', 'username' = 'postgres', 'password' = 'unused',
            'database-name' = '{self.prefix}', 'schema-name' = 'public', 'table-name' = 'events', 'slot.name' = 'steady')"""
        self.weir("sql", "-e", script_of({}, [events, *statements]))

    def capture(self) -> None:
        clean = f"""CREATE TABLE clean (id STRING, account INT, url STRING, cents INT) WITH ('connector' = 'kafka',
            'format' = 'debezium-json', 'properties.bootstrap.servers' = '{self.broker}', 'topic' = '{self.prefix}-clean')"""
        self.captured_sql(clean, f"INSERT INTO clean SELECT {COLUMNS} FROM events WHERE {CONDITION}")

    def table(self) -> None:
        self.captured_sql(f"""CREATE MATERIALIZED TABLE clean (PRIMARY KEY (id) NOT ENFORCED) FRESHNESS = INTERVAL '10' SECOND
            AS SELECT {COLUMNS} FROM events WHERE {CONDITION}""")
        query = "SELECT COUNT(*) AS n, SUM(cents) AS cents FROM clean"
        self.totals = lambda: [int(n) for n in re.findall(r"\d+", self.weir("sql", "-e", query))[:2]]

    def run_pipeline(self, sink: dict[str, str]) -> None:
        source = {"type": "postgres", "hostname": "127.0.0.1", "port": self.port, "username": "postgres", "slot.name": "steady"}
        transform = {"source-table": "public.events", "projection": COLUMNS, "filter": CONDITION}
        file = self.folder / "pipeline.yaml"
        file.write_text(json.dumps({"source": source | {"tables": f"{self.prefix}.public.events"}, "transform": [transform], "sink": sink}))
        self.weir("run", str(file), "--detached")

    def pipeline_kafka(self) -> None:
        self.run_pipeline({"type": "kafka", "properties.bootstrap.servers": self.broker, "topic": f"{self.prefix}-clean"})

    def pipeline_postgres(self) -> None:
        assert isinstance(self.feed, DatabaseFeed)
        copy = self.stack.enter_context(self.feed.connect("postgres"))
        self.run_pipeline({"type": "jdbc", "url": f"jdbc:postgresql://127.0.0.1:{self.port}/postgres", "username": "postgres"})
        self.totals = lambda: list(copy.execute("SELECT count(*), sum(cents) FROM events").fetchall()[0])

    def python(self) -> None:
        *tables, insert = launch.statements_of(self.feed, "", {})
        function = "CREATE TEMPORARY FUNCTION lowered AS 'functions.lowered' LANGUAGE PYTHON"
        statements = [*tables, function, insert.replace("LOWER", "lowered")]
        settings = self.settings | {"python.files": str(launch.HERE / "functions.py")}
        if self.engine == FLINK and self.rig.jvm:
            python = str(Path(self.rig.args.flink).absolute())
            settings |= {"python.executable": python, "python.client.executable": python}
            [self.pid] = self.stack.enter_context(launch.flink(self.rig.jvm, settings, statements))
        else:
            self.weir("sql", "-e", script_of(settings, statements))

    def jar(self) -> None:
        """Both engines take Flink's jars from PyFlink."""
        if not self.rig.args.flink:
            raise SystemExit("the kind jar needs --flink")
        lib = next(Path(self.rig.args.flink).absolute().parents[1].glob("lib/*/site-packages/pyflink/lib"))
        jar, classes = str(self.folder / "filter.jar"), str(self.folder / "classes")
        shutil.copy(next(self.rig.args.flink_jars.glob("*-kafka-*.jar")), jar)
        subprocess.run(["javac", "-proc:none", "-cp", f"{lib}/*:{jar}", "-d", classes, launch.HERE / "Filter.java"], check=True)
        subprocess.run(["jar", "--update", "--file", jar, "-C", classes, "."], check=True)
        args = [self.broker, self.prefix, str(launch.PARALLELISM)]
        if self.engine == FLINK:
            [self.pid] = self.stack.enter_context(
                launch.process("java", *launch.JVM_ARGS.split(), "-cp", f"{lib}/*:{jar}", "Filter", *args)
            )
        else:
            os.environ["FLINK_LIB_DIR"] = str(lib)
            options = ["-Dweir.jar.flink-version=2.3", f"-Denv.java.opts.taskmanager={launch.JVM_ARGS}"]
            self.weir("run", "--detached", *options, "-c", "Filter", jar, *args)

    def measure(self, rate: int, warm_up: float) -> Figures:
        feed, totals = self.feed, self.totals
        if isinstance(feed, DatabaseFeed):  # a snapshot may repeat the rows that are written beside it
            database = feed.database
            until("the job follows the log", lambda: database.execute("SELECT FROM pg_stat_replication WHERE state = 'streaming'").rowcount)
        if not totals:
            feed.await_output()
        feed.run(WARM_UP_RATE, warm_up)
        feed.run(*LEAD_IN)
        during, figures = self.rig.measure(self.engine, family(self.pid), feed, rate)
        feed.finish()
        if totals:
            kept = [cents for *_, cents in map(fields, feed.sent) if cents >= FILTER.least_cents]
            until("the target has all rows", lambda: totals() == [len(kept), sum(kept)], 1)
        else:
            figures["99th percentile"] = statistics.quantiles([ms / 1000 for sent, ms in feed.check() if sent in during], n=100)[98]
        return {column: figures[column] for column in ("CPU", "memory", "wake-ups a second", "99th percentile") if column in figures}


CAPTURING = {"capture": Run.capture, "table": Run.table, "pipeline-kafka": Run.pipeline_kafka, "pipeline-postgres": Run.pipeline_postgres}
KINDS = CAPTURING | {"python": Run.python, "jar": Run.jar}


def measure(rig: Rig, kind: str, rate: int) -> dict[str, Figures]:
    """Returns the figures by engine. Flink CDC 3.5 does not run on Flink 2, so those kinds are compared with the baseline."""
    other, given = (BASELINE, rig.args.baseline) if kind in CAPTURING else (FLINK, rig.args.flink)
    measured = {}
    for engine in [WEIR, other] if given else [WEIR]:
        with contextlib.ExitStack() as stack:
            run = Run(stack, rig, engine, kind in CAPTURING)
            KINDS[kind](run)
            measured[engine] = run.measure(rate, rig.args.warm_up if engine == FLINK or kind == "jar" else 0)
        print(f"{kind}, {engine}:", ", ".join(f"{k} {v:.3g}" for k, v in measured[engine].items()), file=sys.stderr)
    return measured
