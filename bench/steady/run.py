"""Measures what jobs from Kafka to Kafka cost while they keep up with their input, on Weir and on Flink.

The exit status is 1 if an engine fails, or its results are wrong. bench/README.md describes the method.
"""

import argparse
import contextlib
import statistics
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "batch"), str(HERE.parent / "internal" / "harness")]

import harness
import kinds
from feed import DEDUP, FILTER, JOBS
from meter import Figures
from rig import BASELINE, FLINK, FLOOR, TUNED, WEIR, Rig

RATES = [200, 2000, 20_000]
# The rows a second of the other scenes, and the milliseconds of the scene budgets.
SCENE_RATE, BUDGETS = 2000, [0, 20, 100, 500]
# Each column has a unit, and a goal for Flink / Weir, which is 0 for none.
COLUMNS = {
    "CPU": ("cores", 5),
    "memory": ("bytes", 5),
    "broker's CPU": ("cores", 0),
    "wake-ups a second": ("count", 0),
    "requests a second": ("count", 0),
    "median latency": ("seconds", 0),
    "99th percentile": ("seconds", 1),
}
# The goals for the geometric mean of Flink's CPU / Weir's, and for the CPU of four nodes / that of one subtask.
LEAST_MEAN, MOST_SCALED = 10, 2


def add_row(report: harness.Report, row: str, figures: Figures) -> None:
    for column, (unit, _) in COLUMNS.items():
        if column in figures:
            report.add(row, column, figures[column], unit)


def compare_jobs(rig: Rig, report: harness.Report) -> None:
    args, report.table = rig.args, "steady"
    ratios: dict[str, list[float]] = {FLINK: [], TUNED: []}
    for job in (JOBS[name] for name in args.jobs):
        measured = {engine: rig.run(engine, job, args.rates, args.buffer_timeout) for engine in rig.engines(job)}
        for rate in args.rates:
            title, weir = ("" if job == DEDUP else f"{job.name}, ") + f"{rate:,} rows a second", measured[WEIR][rate]
            for engine in sorted(measured, key=lambda name: name != WEIR):
                figures = measured[engine][rate]
                add_row(report, f"{title}: {engine}", figures)
                if engine not in ratios:
                    continue
                ratios[engine].append(figures["CPU"] / weir["CPU"])
                for column in filter(weir.get, COLUMNS):
                    goal = COLUMNS[column][1] if engine == FLINK else 0
                    report.add(f"{title}: {engine} / Weir", column, figures[column] / weir[column], "times", least=goal)
    for engine, own in ratios.items():
        if own and set(args.jobs) == set(JOBS) and args.rates == RATES:
            goal = LEAST_MEAN if engine == FLINK else 0
            report.add(f"geometric mean: {engine} / Weir", "CPU", statistics.geometric_mean(own), "times", least=goal)


def compare_budgets(rig: Rig, report: harness.Report) -> None:
    report.table = "steady/budgets"
    for budget in BUDGETS:
        for engine in rig.engines(DEDUP):
            if engine != (BASELINE if budget else TUNED):  # the baseline may have no budget
                add_row(report, f"{budget} ms: {engine}", rig.run(engine, DEDUP, [SCENE_RATE], budget)[SCENE_RATE])


def compare_nodes(rig: Rig, report: harness.Report) -> None:
    report.table, column = "steady/nodes", "CPU beyond the empty nodes"
    for engine in (name for name in rig.engines(DEDUP) if name in (WEIR, BASELINE)):
        cores = []
        for title, nodes, parallelism in (("one subtask", 1, 1), ("parallelism 32 on four nodes", 4, 32)):
            figures = rig.run(engine, DEDUP, [SCENE_RATE], rig.args.buffer_timeout, nodes, parallelism)[SCENE_RATE]
            cores.append(figures["CPU"] - rig.empty_cpu(engine, nodes, parallelism))
            report.add(f"{title}: {engine}", column, cores[-1], "cores")
            add_row(report, f"{title}: {engine}", figures)
        report.add(f"four nodes / one subtask: {engine}", column, cores[1] / cores[0], "times", most=MOST_SCALED)
    one, four = (rig.run(FLOOR, FILTER, [SCENE_RATE], None, processes)[SCENE_RATE]["CPU"] for processes in (1, 4))
    report.add(f"filter in one process: {FLOOR}", column, one, "cores")
    report.add(f"filter in four processes, without an exchange: {FLOOR}", column, four, "cores")
    report.add(f"four processes / one: {FLOOR}", column, four / one, "times")


def compare_kinds(rig: Rig, report: harness.Report) -> None:
    report.table = "steady/kinds"
    for kind in rig.args.kinds:
        measured = kinds.measure(rig, kind, SCENE_RATE)
        for engine, figures in measured.items():
            add_row(report, f"{kind}: {engine}", figures)
            if engine != WEIR:
                report.add(f"{kind}: {engine} / Weir", "CPU", figures["CPU"] / measured[WEIR]["CPU"], "times")


SCENES = {"jobs": compare_jobs, "budgets": compare_budgets, "nodes": compare_nodes, "kinds": compare_kinds}


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--weir", default="bin/node", help="the binary (default: %(default)s)")
    p.add_argument("--scenes", nargs="+", choices=SCENES, default=["jobs"], help="what is compared (default: jobs)")
    p.add_argument("--jobs", nargs="+", choices=JOBS, default=list(JOBS), help="those of the scene jobs (default: all)")
    p.add_argument("--rates", nargs="+", type=int, default=RATES, help="its rows a second, in ascending order (default: %(default)s)")
    p.add_argument("--kinds", nargs="+", choices=kinds.KINDS, default=list(kinds.KINDS), help="those of the scene kinds (default: all)")
    p.add_argument("--baseline", help="the binary of another build, which runs the SQL jobs too")
    p.add_argument("--flink", help="a Python that has PyFlink; without it, Flink does not run")
    p.add_argument("--tuned", action="store_true", help="also run Flink with Kafka clients that wait as long as Weir's")
    p.add_argument("--flink-jars", type=Path, default=Path("bin/flink-steady"), help="Flink's connectors (default: %(default)s)")
    p.add_argument("--kafka", type=Path, default=Path("bin/kafka"), help="the jars of Kafka (default: %(default)s)")
    p.add_argument("--seconds", type=float, default=30, help="measured at each rate, in whole checkpoint intervals (default: %(default)s)")
    p.add_argument("--settle", type=float, default=3, help="seconds before each measurement (default: %(default)s)")
    p.add_argument("--warm-up", type=float, default=30, help="seconds for each job on Flink, tripled for the first (default: %(default)s)")
    p.add_argument("--buffer-timeout", type=int, help="execution.buffer-timeout.interval in milliseconds (default: that of the engines)")
    p.add_argument("--record", action="store_true", help="merge the figures into the results file")
    args = p.parse_args()
    report = harness.Report("steady", f"Each rate was measured for {args.seconds:g} s.")
    if args.flink:
        report.conditions.append(f"Flink was warmed up for {3 * args.warm_up:g} s, and for {args.warm_up:g} s with each further job.")
    with contextlib.ExitStack() as stack:
        rig = Rig(stack, args)
        try:
            for scene in args.scenes:
                SCENES[scene](rig, report)
        finally:
            if rig.overloads:
                report.conditions.append(f"The machine was overloaded for {'; '.join(rig.overloads)}. Those figures are not valid.")
            if report.figures:  # those of the jobs that have passed their check
                report.publish(args.record)


if __name__ == "__main__":
    main()
