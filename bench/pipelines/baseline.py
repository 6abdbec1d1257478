"""Compares the CPU time of pipelines into three sinks with that of another build, such as the last release. The builds take turns."""

import argparse
import json
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness
from run import Bench, fill, rows_of
from servers import postgres, running, until


def messages_in(broker: str, topic: str) -> int:
    answer = subprocess.run(["kcat", "-b", broker, "-Q", "-t", f"{topic}:0:-1"], capture_output=True, text=True, check=False)
    return int(answer.stdout.split()[-1]) if answer.returncode == 0 else 0


def measure(bench: Bench, binary: str, sink: str, broker: str, name: str) -> tuple[float, float]:
    """Returns the CPU time of a job for its snapshot, and for a backlog of changes."""
    args = bench.args
    with bench.create(name) as source, bench.create(f"{name}_copy") as copy:
        fill(source, args.rows)

        def rows_in_copy() -> int:
            exists = copy.execute("SELECT to_regclass('orders')").fetchall()[0][0]
            return int(copy.execute("SELECT count(*) FROM orders").fetchall()[0][0]) if exists else 0

        command = [str(Path(binary).resolve()), *bench.weir(name, f"{name}.public.orders", "initial")[1:]]
        file = bench.work / f"{name}.yaml"
        pipeline = json.loads(file.read_text())
        url = f"jdbc:postgresql://127.0.0.1:{bench.port}/{name}_copy"
        # Each has its keys, a count, and the least share of the changes by which that grows.
        sinks: dict[str, tuple[dict[str, str], Callable[[], int], float]] = {
            "Iceberg": (pipeline["sink"], lambda: rows_of(bench.work / name / "public" / "orders"), 0.4),
            "Kafka": ({"type": "kafka", "properties.bootstrap.servers": broker, "topic": name}, lambda: messages_in(broker, name), 1),
            "PostgreSQL": ({"type": "jdbc", "url": url, "username": "postgres"}, rows_in_copy, 0.4),
        }
        pipeline["sink"], count, share = sinks[sink]
        file.write_text(json.dumps(pipeline))
        with running(command, args.data / "baseline.log") as weir:
            until("the table is copied", lambda: count() == args.rows, 0.5)
            snapshot = harness.cpu_seconds(weir.pid)
            weir.send_signal(signal.SIGSTOP)
            end = bench.write(source, args.rows + 1, args.changes)
            weir.send_signal(signal.SIGCONT)
            confirmed = "SELECT 1 FROM pg_replication_slots WHERE slot_name = %s AND confirmed_flush_lsn >= %s::pg_lsn"
            until("the changes are read", lambda: source.execute(confirmed, [name, end]).fetchall())
            until("the changes have arrived", lambda: count() >= args.rows + int(share * args.changes), 0.5)
            changes = harness.cpu_seconds(weir.pid) - snapshot
        drop = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active"
        until("the slot is dropped", lambda: source.execute(drop).fetchall())
    return snapshot, changes


def compare(args: argparse.Namespace, bench: Bench, broker: str) -> None:
    report = harness.Report("pipelines-baseline", f"{args.rows:,} rows and {args.changes:,} changes; medians of {args.rounds} rounds.")
    for sink in args.sinks.split(","):
        builds = list(enumerate([args.weir, args.baseline]))
        rounds = [[measure(bench, binary, sink, broker, f"{sink.lower()}_{n}_{i}") for i, binary in builds] for n in range(args.rounds)]
        print(f"{sink}: CPU seconds by round and build: {rounds}", file=sys.stderr)
        for at, phase in enumerate(["snapshot", "changes"]):
            now, before = (statistics.median(r[i][at] for r in rounds) for i in (0, 1))
            report.add(f"into {sink}, CPU time / baseline", phase, now / before, "times", most=1)
    report.publish(args.record)


def main() -> None:
    p = harness.parser(__doc__, "out/pipelines")
    p.add_argument("--baseline", required=True, help="the other binary")
    p.add_argument("--sinks", default="Iceberg,Kafka,PostgreSQL", help="(default: %(default)s)")
    p.add_argument("--rows", type=int, default=300_000, help="(default: %(default)s)")
    p.add_argument("--changes", type=int, default=200_000, help="(default: %(default)s)")
    p.add_argument("--rounds", type=int, default=3, help="(default: %(default)s)")
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    broker = f"127.0.0.1:{harness.free_port()}"
    with (
        postgres(args.data / "postgres.log") as port,
        tempfile.TemporaryDirectory(dir=args.data.resolve()) as work,
        running([str(Path(args.weir).resolve()), "kafka", "--address", broker, "--dir", f"{work}/kafka"], args.data / "kafka.log"),
    ):
        compare(args, Bench(args, port, Path(work)), broker)


if __name__ == "__main__":
    main()
