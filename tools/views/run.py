"""Maintains the views of schema dumps in Weir, and compares them with PostgreSQL's under random changes. See README.md."""

import argparse
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import psycopg

sys.path.append(str(Path(__file__).parents[1] / "limits"))

from harness import Cluster, free_ports, options
from servers import postgresql_server

from schema import Connection, Schema
from trial import Trial, Verdict


def connect(port: int) -> Connection:
    db = psycopg.connect(host="127.0.0.1", port=port, user="weir", dbname="postgres", autocommit=True, prepare_threshold=None)
    db.execute("SET TIME ZONE 'UTC'")
    return db


def load(psql: Path, port: int, dump: Path) -> None:
    command = [
        str(psql),
        "-Xq",
        "-h",
        "127.0.0.1",
        "-p",
        str(port),
        "-U",
        "weir",
        "-v",
        "ON_ERROR_ROLLBACK=on",
        "-f",
        dump.name,
        "postgres",
    ]
    output = subprocess.run(command, capture_output=True, text=True, cwd=dump.parent).stderr
    if errors := [line for line in output.splitlines() if "error:" in line.lower()]:
        print(f"PostgreSQL has refused {len(errors)} statements. The first: {errors[0]}", file=sys.stderr)


def check(dump: Path, args: argparse.Namespace, cluster: Cluster) -> Iterator[tuple[str, Verdict]]:
    with postgresql_server(cluster, "--wal_level=logical", "--jit=off") as (programs, port), cluster.running(nodes=1, slots=8):
        load(programs / "psql", port, dump)
        with connect(port) as db, connect(cluster.ports["weir.postgres"]) as weir:
            schema, selection = Schema(db), dump.with_suffix(".views")
            views = {o.name: o for o in schema.objects.values() if o.is_view}
            db.execute(f"SET search_path = {', '.join(['public', *sorted({o.schema for o in schema.objects.values()})])}")
            listed = selection.read_text().splitlines() if selection.exists() else list(views)
            names = [name for name in listed if re.search(args.only, name)]
            login = options({"database-name": "postgres"}, hostname="127.0.0.1", port=port, username="weir", password="unused")
            weir.execute(f"CREATE CATALOG source WITH ('type' = 'postgres-cdc', {login})")
            yield from ((name, Verdict("untested", "PostgreSQL has no such view")) for name in names if name not in views)
            selected = [views[name] for name in names if name in views]
            for first in range(0, len(selected), args.together):
                trial = Trial(schema, weir, selected[first : first + args.together])
                trial.run(args.rows, args.rounds, args.seed)
                yield from ((view.name, verdict) for view, verdict in trial.verdicts.items())
                if args.pause:
                    print(f"PostgreSQL has port {port}, and Weir {weir.info.port}. Press Enter to continue.", file=sys.stderr)
                    sys.stdin.readline()
                trial.drop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("dumps", nargs="+", type=Path, metavar="DUMP", help="the output of pg_dump --schema-only")
    parser.add_argument("--node", type=Path, default="bin/node", help="Weir's binary")
    parser.add_argument("--only", default="", metavar="REGEXP", help="selects views by their qualified names")
    parser.add_argument("--rows", type=int, default=60, help="rows in each table at the start")
    parser.add_argument("--rounds", type=int, default=4, help="rounds of changes")
    parser.add_argument("--together", type=int, default=1, help="views that share a job, and their rows")
    parser.add_argument("--seed", type=int, default=1, help="of the rows and the changes")
    parser.add_argument("--port", type=int, default=27000, help="the first port to try on the loopback")
    parser.add_argument("--pause", action="store_true", help="wait for Enter before the views are dropped")
    args = parser.parse_args()
    ports = free_ports(range(args.port, 1 << 16))
    verdicts: list[Verdict] = []
    print("dump", "view", "verdict", "comparisons", "empty", "partial", "detail", sep="\t")
    for dump in args.dumps:
        with tempfile.TemporaryDirectory(prefix="weir-views-") as root:
            for name, v in check(dump, args, Cluster(args.node.resolve(), Path(root), ports)):
                print(dump.stem, name, v.state, v.comparisons, v.empty, v.partial, v.detail, sep="\t", flush=True)
                verdicts.append(v)
    states = Counter(v.state for v in verdicts)
    print(
        f"{len(verdicts)} views: {', '.join(f'{n} {state}' for state, n in states.most_common())}.",
        f"{sum(v.comparisons for v in verdicts)} comparisons: {sum(v.empty for v in verdicts)} without rows,",
        f"{sum(v.partial for v in verdicts)} partial. {sum(0 < v.empty == v.comparisons for v in verdicts)} views never had a row.",
        file=sys.stderr,
    )
    return int(not verdicts or states["wrong"] + states["failed"] > 0)


if __name__ == "__main__":
    sys.exit(main())
