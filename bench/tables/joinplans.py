"""Runs random joins of changelogs with the default plan, with joins of two inputs, and as a multi-way join."""

import random
import statistics
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "internal" / "harness"))
import harness

GOAL = 2
PLANS = ["", *(f"SET 'table.optimizer.multi-join.enabled' = '{enabled}';" for enabled in ("false", "true"))]


def random_join(rng: random.Random, folder: Path, rows: int) -> str:
    """Writes three to five tables, of which each but the first is the target of a foreign key. Returns a script that joins them."""
    sizes = [max(rows // rng.choice([1, 1, 30, 1000]), 5) for _ in range(rng.randint(3, 5))]
    sizes[rng.randrange(len(sizes))] = rows
    referrers = {t: rng.randrange(t) for t in range(1, len(sizes))}
    script, joins = "", "t0"
    for t, size in enumerate(sizes):
        targets = [other for other, referrer in referrers.items() if referrer == t]
        updates = min(rows // rng.choice([1, 30, 1000]), 10 * rows * size // sizes[0])  # the second bounds the size of the output
        skew, prefixes, current = rng.choice([1, 3]), list[str](), ["null"] * size
        with (folder / f"t{t}").open("w") as file:
            for version, key in enumerate([*range(size), *rng.choices(range(size), k=updates)]):
                if version < size:
                    prefixes.append(f'"id":{key},' + "".join(f'"k{k}":{int(sizes[k] * rng.random() ** skew)},' for k in targets))
                old, current[key] = current[key], f'{{{prefixes[key]}"v":{version}}}'
                file.write(f'{{"op":"{"c" if version < size else "u"}","before":{old},"after":{current[key]}}}\n')
        script += f"""CREATE TABLE t{t} (id INT PRIMARY KEY NOT ENFORCED, {"".join(f"k{other} INT, " for other in targets)} v INT)
            WITH ('connector' = 'filesystem', 'path' = '{folder}/t{t}', 'format' = 'debezium-json');"""
        if t > 0:
            joins += f" {rng.choice(['INNER', 'INNER', 'LEFT'])} JOIN t{t} ON t{referrers[t]}.k{t} = t{t}.id"
    columns = ", ".join(f"t{t}.v AS v{t}" for t in range(len(sizes)))
    return script + f"CREATE TABLE sink WITH ('connector' = 'blackhole') AS SELECT t0.id, {columns} FROM {joins}"


def cpu_of_plans(weir: str, script: str) -> list[float]:
    """The highest of many single ratios is mostly noise. So a join that comes near the goal gets the medians of three runs."""
    runs = [[harness.local_sql_cpu(weir, plan + script) for plan in PLANS]]
    if runs[0][0] > 0.9 * GOAL * min(runs[0][1:]):
        runs += ([harness.local_sql_cpu(weir, plan + script) for plan in PLANS] for _ in range(2))
    return [statistics.median(times) for times in zip(*runs, strict=True)]


def main() -> None:
    p = harness.parser(__doc__, "out/tables")
    p.add_argument("--joins", type=int, default=200)
    p.add_argument("--rows", type=int, default=100_000, help="of the largest table (default: %(default)s)")
    args = p.parse_args()
    args.data.mkdir(parents=True, exist_ok=True)
    ratios = []
    for seed in range(args.joins):
        with tempfile.TemporaryDirectory(dir=args.data.resolve()) as folder:
            script = random_join(random.Random(seed), Path(folder), args.rows)
            default, binary, multi = cpu_of_plans(args.weir, script)
        ratios.append(default / min(binary, multi))
        print(f"{seed}: {default:.2f} s, binary {binary:.2f} s, multi-way {multi:.2f} s: {script.rpartition('FROM')[2]}", file=sys.stderr)
    report = harness.Report("joinplans", f"{args.joins} joins of tables with up to {args.rows:,} rows. Times include reading.")
    report.add("median", "CPU of the default plan against the better one", statistics.median(ratios), "times", most=GOAL)
    report.add("highest", "CPU of the default plan against the better one", max(ratios), "times", most=GOAL)
    report.publish(args.record)


if __name__ == "__main__":
    main()
