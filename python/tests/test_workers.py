"""Functions that misbehave, and the life of their workers."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import textwrap
import time

import pytest

FUNCTIONS = """
import os, sys, time
from pyflink.common import Duration, Encoder, Row, Time, Types, WatermarkStrategy
from pyflink.datastream import KeyedProcessFunction, StreamExecutionEnvironment
from pyflink.datastream.connectors import FileSink, RollingPolicy
from pyflink.datastream.state import *
from pyflink.datastream.window import *
from pyflink.table import ScalarFunction, StreamTableEnvironment
from pyflink.table.udf import udaf, udf, udtf
streams = StreamExecutionEnvironment.get_execution_environment()
def call(function, result="INT", query="SELECT f(n) FROM (VALUES (1), (2)) AS t (n)", **options):
    env.create_temporary_function("f", udf(function, result_type=result, **options))
    return [list(row) for row in env.execute_sql(query).collect()]
def numbers(rate, end):
    tables = StreamTableEnvironment.create(streams)
    tables.execute_sql(f'''CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '{rate}',
                           'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '{end}')''')
    return tables.to_data_stream(tables.from_path("numbers")).map(lambda row: row.n)
"""


def run(weir, body, *options):
    return weir.run(FUNCTIONS + textwrap.dedent(body), *options)


def eventually(condition):
    deadline = time.monotonic() + 120
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.2)
    return result


def alive(pid):
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True, check=False).stdout
    return bool(state.strip()) and "Z" not in state


def lines(directory):
    return [line for file in directory.glob("[!._]*") for line in file.read_text().splitlines()]


@pytest.mark.parametrize(
    ("body", "messages"),
    [
        ("call(lambda n: 1 // (n - 2))", ["function f: ZeroDivisionError", 'job.py", line', "1 // (n - 2)"]),
        ("call(lambda n: sys.exit(4))", ["SystemExit: 4", "sys.exit(4)"]),
        ("call(lambda n: os._exit(3))", ["exit status 3"]),
        ("import ctypes; call(lambda n: ctypes.string_at(0))", ["segmentation fault", "in <lambda>"]),
        ("call(lambda n: next(iter([])))", ["StopIteration"]),
        ("streams.from_collection([1]).map(lambda n: next(iter([]))).print(); streams.execute()", ["map$1", "StopIteration"]),
        (
            "env.get_config().set('table.exec.function.timeout', '5 s'); call(lambda n: time.sleep(999))",
            ["has not answered for 5s", "in <lambda>"],
        ),
        ("call(lambda n: 'one')", ["returned 'one' of type str, which is not a valid INT"]),
        ("call(lambda n: 1 << 31)", ["not a valid INT (out of range)"]),
        ("call(lambda n: (1, 2, 3), 'ROW<a INT, b INT>')", ["expected 2 fields"]),
        ("call(lambda n: None, 'INT NOT NULL')", ["has returned NULL"]),
        ("call(lambda n: n[1:], func_type='pandas')", ["must return one for each"]),
        ("call(lambda n: n, input_types=['STRING'])", ["f does not take (INT)"]),
        ("call(lambda n: __import__('no_such_module'))", ["No module named 'no_such_module'; install it"]),
        ("env.get_config().set_python_executable('python2.1'); call(abs)", ["cannot start Python", "python2.1"]),
        ("env.execute_sql(\"CREATE FUNCTION f AS 'json.nothing' LANGUAGE PYTHON\"); env.sql_query('SELECT f(1)')", ["no function nothing"]),
        ("import threading; lock = threading.Lock(); call(lambda n: lock)", ["cannot pickle <lambda>", "open()"]),
        ("streams.from_collection([1]).iterate()", ["DataStream.iterate is not supported by Weir"]),
        ("streams.from_collection([1]).key_by(abs).window(TumblingEventTimeWindows.of(1)).trigger(0)", ["WindowedStream.trigger is not"]),
        ("from pyflink.datastream.connectors.pulsar import PulsarSource; PulsarSource.builder()", ["PulsarSource.builder is not"]),
        (
            "streams.from_collection([1]).key_by(abs).window(TumblingEventTimeWindows.of(1)).reduce(max).print(); streams.execute()",
            ["needs timestamps"],
        ),
        (
            "t = StreamTableEnvironment.create(streams); t.to_data_stream(t.sql_query('SELECT COUNT(*) FROM (VALUES 1)')).print()\n"
            "streams.execute()",
            ["Use to_changelog_stream"],
        ),
    ],
)
def test_failures_say_what_and_where(weir, body, messages):
    done = run(weir, body)
    report = done.stderr[done.stderr.rindex("\nweir.") if "\nweir." in done.stderr else 0 :]
    assert done.returncode == 1 and all(message in report for message in messages), done.stderr


def test_output_and_large_rows_do_not_block_the_pipes(weir):
    """Reported for Daft (issue 6762) and Spark (SPARK-38677), which also hung when a query ended before its worker."""
    done = run(
        weir,
        """
        def noisy(n):
            print("o" * 100_000, end="")
            print("e" * 100_000, file=sys.stderr)
            return "x" * 5_000_000
        print([len(row[0]) for row in call(noisy, "STRING")], file=sys.stderr)
        print(len(env.execute_sql("SELECT f(n) FROM endless LIMIT 1").collect().next()[0]), file=sys.stderr)
        """,
    )
    assert done.returncode == 0 and "[5000000, 5000000]" in done.stderr and done.stdout.startswith("o" * 200_000)


def test_results_are_not_shared_or_cut(weir):
    """A table function with more results than a batch (FLINK-23765), a reused object, large closures, and types at their limits."""
    done = run(
        weir,
        """
        import datetime, decimal
        def counted(n):
            row = Row(0)
            for row[0] in range(n):
                yield row
        env.create_temporary_function("counted", udtf(counted, result_types=["INT"]))
        print(list(env.execute_sql("SELECT SUM(i) FROM TABLE(counted(5000)) AS t (i)").collect())[-1][0])
        model, reused = list(range(300_000)), []
        print(call(lambda n: reused.append(model[-n]) or reused, "ARRAY<INT>"))
        env.drop_temporary_function("f")
        env.get_config().set_local_timezone("GMT+05:30")
        kinds = "ROW<d DECIMAL(5, 2), t TIMESTAMP(9), l TIMESTAMP_LTZ(3), i INTERVAL DAY TO SECOND, m MULTISET<INT>>"
        values = decimal.Decimal("-1.005"), datetime.datetime(1969, 1, 1, 0, 0, 0, 1), datetime.datetime(2000, 1, 1), datetime.timedelta(1)
        query = "SELECT f(r) FROM (SELECT g() AS r)"
        env.create_temporary_function("g", udf(lambda: (*values, {3: 2, -1: 1}), result_type=kinds))
        print(call(lambda r: " ".join(map(str, [*r[:4], sorted(r.m.items())])), "STRING", query)[0][0])
        """,
    )
    want = "12497500\n[[[299999]], [[299999, 299998]]]\n"
    want += "-1.00 1969-01-01 00:00:00.000001 2000-01-01 00:00:00+05:30 1 day, 0:00:00 [(-1, 1), (3, 2)]\n"
    assert done.stdout == want, done.stderr


def test_functions_are_closed_and_leave_no_process(weir, tmp_path):
    done = run(
        weir,
        """
        import subprocess
        class Starts(ScalarFunction):
            def eval(self, n):
                self.child = subprocess.Popen(["sleep", "999"])
                return self.child.pid
            def close(self):
                print("closed", os.getpid(), self.child.pid)
        call(Starts(), query="SELECT f(1)")
        """,
    )
    word, *pids = done.stdout.split()
    assert word == "closed" and eventually(lambda: not any(map(alive, pids))), done.stderr


def test_processing_time_timers_windows_and_expiry(weir):
    done = run(
        weir,
        """
        class Forgets(KeyedProcessFunction):
            def open(self, context):
                descriptor = MapStateDescriptor("seen", Types.LONG(), Types.LONG())
                descriptor.enable_time_to_live(StateTtlConfig.new_builder(Time.milliseconds(200)).build())
                self.seen = context.get_map_state(descriptor)
            def process_element(self, value, ctx):
                if value == 1:
                    self.seen.put(1, 1)
                    ctx.timer_service().register_processing_time_timer(ctx.timer_service().current_processing_time() + 400)
            def on_timer(self, timestamp, ctx):
                yield ctx.time_domain().name, self.seen.is_empty()
        print(numbers(50, 10**6).key_by(lambda n: n % 2).process(Forgets()).execute_and_collect(limit=1))
        windows = numbers(50, 10**6).map(lambda n: [n]).window_all(TumblingProcessingTimeWindows.of(Time.milliseconds(200)))
        seen = sum(windows.reduce(lambda a, b: a + b).execute_and_collect(limit=3), [])
        print(seen == list(range(1, len(seen) + 1)))
        """,
    )
    assert done.stdout == "[('PROCESSING_TIME', True)]\nTrue\n", done.stderr


def test_watermarks_fire_windows_and_divert_late_records(weir):
    done = run(
        weir,
        """
        from pyflink.datastream import OutputTag
        strategy = WatermarkStrategy.for_monotonous_timestamps().with_timestamp_assigner(lambda n, _: 1 if n % 50 == 0 else n)
        timed, late = numbers(50, 10**6).assign_timestamps_and_watermarks(strategy), OutputTag("late")
        sums = timed.key_by(lambda n: 0).window(TumblingEventTimeWindows.of(Time.milliseconds(10))).side_output_late_data(late).reduce(min)
        print(sums.execute_and_collect(limit=3), sums.get_side_output(late).execute_and_collect(limit=1)[0] % 50)
        """,
    )
    assert done.stdout == "[1, 10, 20] 0\n", done.stderr


COUNTS = """
class Counts(KeyedProcessFunction):
    def open(self, context):
        self.count = context.get_state(ValueStateDescriptor("count", Types.LONG()))
        open(f"{home}/{os.getpid()}.pid", "w").close()
    def process_element(self, value, ctx):
        while value == 20 and os.path.exists(f"{home}/hang"):
            open(f"{home}/hanging", "w").close()
            time.sleep(0.1)
        self.count.update((self.count.value() or 0) + 1)
        yield f"{ctx.get_current_key()} {self.count.value()}"
home = os.getcwd()
streams.set_parallelism(%d).enable_checkpointing(200)
sink = FileSink.for_row_format(f"{home}/out", Encoder.simple_string_encoder())
sink = sink.with_rolling_policy(RollingPolicy.on_checkpoint_rolling_policy())
numbers(%d, %d).key_by(lambda n: n %% 10).process(Counts(), Types.STRING()).uid("counts").sink_to(sink.build())
print(streams.execute_async().get_job_id())
"""


def counted(records):
    return sorted(f"{key} {count + 1}" for key in range(10) for count in range(records // 10))


def job_of(weir, cluster, job):
    return next(j for j in json.loads(weir.call("list", "--json", *cluster).stdout)["jobs"] if j["id"] == job)


def test_a_killed_worker_is_restarted_and_results_stay_exactly_once(weir, cluster, tmp_path):
    done = run(weir, COUNTS % (2, 200, 2000), *cluster)
    assert done.returncode == 0, done.stderr
    job, earlier = done.stdout.strip(), set()
    for _ in range(2):
        before = len(lines(tmp_path / "out"))
        eventually(lambda before=before: len(lines(tmp_path / "out")) > before)
        workers = eventually(lambda: {int(file.stem) for file in tmp_path.glob("*.pid")} - earlier)
        if not earlier:
            tree = weir.call("actors", *cluster).stdout
            assert tree.count("function python-1") == 4, tree
        os.kill(min(workers), signal.SIGKILL)
        earlier.update(workers)  # the restart ends the other worker too, so the next kill must not choose it
    assert eventually(lambda: {job_of(weir, cluster, job)["state"]} & {"FINISHED", "FAILED"}) == {"FINISHED"}
    assert sorted(lines(tmp_path / "out")) == counted(2000) and len(list(tmp_path.glob("*.pid"))) > 2


def test_a_savepoint_does_not_wait_for_a_call(weir, cluster, tmp_path):
    (tmp_path / "hang").touch()
    job = run(weir, COUNTS % (1, 5, 200), *cluster).stdout.strip()
    eventually((tmp_path / "hanging").exists)
    stopped = weir.call("stop", job, "--json", *cluster)
    assert stopped.returncode == 0, stopped.stderr
    assert len(lines(tmp_path / "out")) < 20 and eventually(lambda: not any(alive(file.stem) for file in tmp_path.glob("*.pid")))
    (tmp_path / "hang").unlink()
    resumed = run(weir, COUNTS % (2, 1000, 200), *cluster, "-s", json.loads(stopped.stdout)["savepoint"])
    assert resumed.returncode == 0, resumed.stderr
    eventually(lambda: job_of(weir, cluster, resumed.stdout.strip())["state"] == "FINISHED")
    assert sorted(lines(tmp_path / "out")) == counted(200)


def test_files_and_a_virtual_environment_are_shipped(weir, cluster, tmp_path):
    """The client's files are gone before a worker needs them again."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "src" / "venv"], check=True)
    (next((tmp_path / "src" / "venv").glob("lib/*/site-packages")) / "installed.py").write_text("WORD = 'venv'")
    shutil.make_archive(tmp_path / "src" / "env", "gztar", tmp_path / "src", "venv")
    (tmp_path / "src" / "own").mkdir()
    (tmp_path / "src" / "own" / "__init__.py").write_text("WORD = 'package'")
    body = """
        home, large = os.getcwd(), os.urandom(100_000)
        def words(n):
            import installed, own, shutil
            if os.path.exists(f"{home}/src"):
                shutil.rmtree(f"{home}/src")
                os._exit(1)
            return f"{installed.WORD} {own.WORD} {len(large)}"
        env.create_temporary_function("words", udf(words, result_type="STRING"))
        env.execute_sql(f"CREATE TABLE sink (s STRING) WITH ('connector' = 'filesystem', 'path' = '{home}/out', 'format' = 'raw')")
        env.execute_sql("INSERT INTO sink SELECT words(1)").wait()
    """
    done = run(weir, body, *cluster, "-pyfs", "src/own", "-pyarch", "src/env.tar.gz#env", "-pyexec", "env/venv/bin/python")
    assert (done.returncode, lines(tmp_path / "out")) == (0, ["venv package 100000"]), done.stderr


def test_requirements_are_installed(weir, tmp_path):
    package = tmp_path / "wheel" / "tiny-1.dist-info"
    package.mkdir(parents=True)
    (package.parent / "tiny.py").write_text("N = 7")
    (package / "METADATA").write_text("Metadata-Version: 2.1\nName: tiny\nVersion: 1\n")
    (package / "WHEEL").write_text("Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
    (package / "RECORD").write_text("")
    pathlib.Path(shutil.make_archive(tmp_path / "cache" / "w", "zip", package.parent)).rename(
        tmp_path / "cache" / "tiny-1-py3-none-any.whl"
    )
    (tmp_path / "requirements.txt").write_text("tiny==1\n")
    done = run(weir, "env.set_python_requirements('requirements.txt', 'cache'); print(call(lambda n: __import__('tiny').N * n))")
    assert done.stdout == "[[7], [14]]\n", done.stderr


def test_only_the_job_of_a_failing_function_fails(weir, cluster):
    body = """
        env.get_config().set("restart-strategy.type", "none")
        env.execute_sql("CREATE TABLE hole (n INT) WITH ('connector' = 'blackhole')")
        env.create_temporary_function("good", udf(lambda n: n, result_type="INT"))
        env.create_temporary_function("bad", udf(lambda n: {}[n], result_type="INT"))
        good = env.execute_sql("INSERT INTO hole SELECT good(n) FROM endless").get_job_client()
        try:
            env.execute_sql("INSERT INTO hole SELECT bad(n) FROM endless").wait()
        finally:
            print(good.get_job_status().result().name)
            good.cancel().result()
    """
    done = run(weir, body, *cluster)
    assert done.stdout == "RUNNING\n" and "KeyError" in done.stderr and "lambda n: {}[n]" in done.stderr.partition("\nweir.")[2], (
        done.stderr
    )


def test_a_node_that_takes_no_programs_takes_no_functions(weir, cluster_without_uploads):
    body = """
        env.execute_sql("INSERT INTO shown VALUES (1)").wait()
        print("plain SQL runs")
        env.create_temporary_function("f", udf(lambda n: n, result_type="INT"))
        env.execute_sql("INSERT INTO shown SELECT f(1)").wait()
    """
    done = run(weir, body, *cluster_without_uploads)
    assert (done.returncode, done.stdout) == (1, "plain SQL runs\n") and "web.submit.enable" in done.stderr, done.stderr
