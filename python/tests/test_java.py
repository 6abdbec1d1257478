"""Functions in Java and Scala, and programs that use JDBC. `make test-java` fetches Flink's and Scala's jars for them."""

import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
import zipfile

import pytest

pytestmark = pytest.mark.skipif("WEIR_TEST_JAVA" not in os.environ, reason="make test-java runs these, with Maven and Java")

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = pathlib.Path(__file__).parent / "java"
BIN = pathlib.Path(os.environ.get("WEIR_TEST_JAVA", ""))
FLINK, SCALA = f"{BIN}/flink-sql/*", f"{BIN}/scala/*"
WORKER = ROOT / "sql" / "worker" / "java" / "worker.jar"
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def call(*command):
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, encoding="utf-8", timeout=600).stdout


@pytest.fixture(scope="session")
def jar(tmp_path_factory):
    """The test functions and the examples, compiled against Flink's own classes."""
    classes, sources = tmp_path_factory.mktemp("classes"), [FOLDER, ROOT / "examples" / "jdbc"]
    java, scala = ([path for folder in sources for path in folder.glob(pattern)] for pattern in ("*.java", "*.scala"))
    call("javac", *(f"-J{option}" for option in QUICK), "-proc:none", "-encoding", "UTF-8", "-cp", FLINK, "-d", classes, *java)
    call("java", *QUICK, "-cp", f"{SCALA}:{FLINK}", "scala.tools.nsc.Main", "-usejavacp", "-nowarn", "-d", classes, *scala)
    path = tmp_path_factory.mktemp("jar") / "my functions.jar"
    with zipfile.ZipFile(path, "w") as archive:
        for file in classes.rglob("*.class"):
            archive.write(file, file.relative_to(classes))
    return path


@pytest.fixture
def jars(jar, monkeypatch, tmp_path):
    (tmp_path / "functions.jar").write_bytes(jar.read_bytes())  # Flink takes no blank in the path
    monkeypatch.setenv("WEIR_TEST_JARS", f"{tmp_path / 'functions.jar'}:{next(BIN.glob('scala/scala-library*'))}")


def test_functions_return_what_they_do_in_flink(weir, jars):
    done = weir.call("run", "--local", "-py", FOLDER / "program.py")
    assert (done.returncode, done.stdout) == (0, (FOLDER / "program.out").read_text(encoding="utf-8")), done.stderr
    assert "INFO test.Functions$Opened: opened with hi," in done.stderr


@pytest.mark.skipif("WEIR_TEST_PYFLINK" not in os.environ, reason="WEIR_TEST_PYFLINK names an interpreter with the real PyFlink")
def test_the_answers_are_flinks(jars):
    call(os.environ["WEIR_TEST_PYFLINK"], FOLDER.with_name("record.py"), FOLDER / "program.py")


def sql(weir, jar, name, statements, *options):
    return weir.call(
        "sql", *(options or ["--local", "--output", "csv"]), "-e", f"CREATE FUNCTION f AS '{name}' USING JAR '{jar}'; {statements}"
    )


@pytest.mark.parametrize(
    ("name", "statements", "messages"),
    [
        ("test.Functions$Bad", "SELECT f('throw')", ['no "luck"', "Functions$Bad.eval(Functions.java:", "ArithmeticException: the cause"]),
        ("test.Functions$Bad", "SELECT f('exit')", ["exit status 3"]),
        ("test.Functions$Bad", "SELECT f('quit')", ["function f", "exit status 0"]),
        ("test.Functions$Bad", "SELECT f(how => 'print')", ["f takes no named arguments"]),
        ("test.Functions$LaterRows", "SELECT * FROM LATERAL TABLE(f(1))", ["AsyncTableFunction, a kind of function that Weir does not"]),
        ("test.Functions$Bad", "SELECT f('other')", ["returned a java.lang.String where its result has the type INT"]),
        ("test.Functions$Bad", "SELECT f('flink')", ["MathUtils", "docs/python-java/java.md"]),
        ("test.Functions$Bad", "SET 'table.exec.function.timeout' = '10 s'; SELECT f('hang')", ["has not answered", "Functions$Bad.eval"]),
        ("test.Functions$Bad", "SELECT f(1)", ["cannot be called with (INT NOT NULL): it takes (STRING)"]),
        ("test.Functions$Bad", "SET 'env.java.home' = '/nowhere'; SELECT f('')", ["cannot start Java", "env.java.home"]),
        ("test.Functions$Untyped", "SELECT * FROM LATERAL TABLE(f('a'))", ["cannot derive a SQL type from org.apache.flink.types.Row"]),
        ("test.Functions$Sums", "SELECT f(1)", ["is no ScalarFunction"]),
        ("test.Missing", "SELECT f(1)", ["there is no class test.Missing"]),
        ("test.Initials", "SELECT f(1)", ["scala-library"]),
    ],
)
def test_failures(weir, jar, name, statements, messages):
    done = sql(weir, jar, name, statements)
    assert done.returncode == 1 and all(message in done.stderr.partition("error: ")[2] for message in messages), done.stderr
    assert "\tat weir.worker.Instance" not in done.stderr or "hang" in statements


@pytest.mark.parametrize(
    ("name", "query", "want"),
    [
        ("ArrayInRow", "SELECT f(NULLIF(n, 2)).t[1] FROM (VALUES (7), (2)) AS t (n)", "7"),
        ("Spans", "SELECT f(ROW(1, 'a')).`from`", "2"),
        ("Overloaded", "SELECT f(NULL) = 'double null'", "true"),
        ("Shown", "SELECT f(NULL)", "[null]"),
    ],
)
def test_nulls_records_and_primitive_arrays(weir, jar, name, query, want):
    done = sql(weir, jar, f"test.Functions${name}", query)
    assert done.returncode == 0 and want in done.stdout.lower().split(), done


def test_an_accumulator_is_restored_after_its_fields_have_changed(tmp_path):
    """The bytes are those of a class with the fields gone = "x" and total = 7."""
    header = b"weir.worker.Sum gone total"
    stored = bytes([18, 0, len(header)]) + header + bytes([4, 1, ord("x"), 1, 14])
    (tmp_path / "Sum.java").write_text("""package weir.worker;
        public class Sum {
            long total;
            int added = 5;
            public static void main(String[] args) throws Exception {
                Sum s = (Sum) new Accumulators().decode(java.util.HexFormat.of().parseHex(args[0]));
                System.out.print(s.total + " " + s.added);
            }
        }""")
    call("javac", "-J" + QUICK[0], "-cp", WORKER, "-d", tmp_path, tmp_path / "Sum.java")
    assert call("java", "-cp", f"{WORKER}:{tmp_path}", "weir.worker.Sum", stored.hex()) == "7 5"


@pytest.mark.parametrize("source", ["numbers", "(SELECT MAX(k) AS k, MAX(n) AS n FROM numbers GROUP BY MOD(n, 50))"])
def test_each_change_of_an_aggregate_is_that_of_the_built_in_one(weir, jar, source):
    """The second source retracts rows, and its groups run empty."""
    script = f"""CREATE TABLE numbers (k INT, n BIGINT) WITH ('connector' = 'datagen', 'number-of-rows' = '5000', 'fields.k.min' = '1',
        'fields.k.max' = '7', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '5000');
        SELECT k, COUNT(*), f(n), AVG(CAST(n AS DOUBLE)), f(n) FILTER (WHERE n > 99), AVG(CAST(n AS DOUBLE)) FILTER (WHERE n > 99)
        FROM {source} GROUP BY k"""
    done = sql(weir, jar, "test.Functions$Weighted", script, "--local", "--output", "changelog-json")
    rows = [list(json.loads(line)["row"].values()) for line in done.stdout.splitlines()]
    assert done.returncode == 0 and len(rows) > 5000, done.stderr
    assert [row for row in rows if row[2] != row[3] or row[4] != row[5]] == []


def test_a_function_may_print(weir, jar):
    done = sql(weir, jar, "test.Functions$Bad", "SELECT f('print') + 41 AS n")
    assert done.returncode == 0 and {"printed", "42"} <= set(done.stdout.split()), done.stderr


def test_a_function_may_log_with_log4j(weir, jar):
    done = sql(weir, jar, "test.Functions$Logs", "SELECT f(41) + 1 AS n")
    assert "42" in done.stdout.split() and "hidden" not in done.stderr, done.stderr
    assert "WARN test.Functions$Logs: 41 null x of 4\njava.lang.ArithmeticException: logged" in done.stderr


def test_without_java_only_its_functions_fail(weir, jar, monkeypatch):
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setenv("PATH", "/nowhere")
    done = sql(weir, jar, "test.Functions$Bad", "SELECT 6 * 7; SELECT f('print')")
    assert done.returncode == 1 and "42" in done.stdout.split() and "install Java 25" in done.stderr, done.stderr


def last_row(done):
    assert done.returncode == 0, done.stderr
    return list(json.loads(done.stdout.splitlines()[-1])["row"].values())


NUMBERS = "(VALUES (1, 5), (2, 7), (1, 2), (3, 7), (2, 1)) AS t (k, n)"
# The sums are 7, 8 and 7 in the end. On the way 5 and 7 are retracted.
SUMS = f"(SELECT k, CAST(SUM(n) AS BIGINT) AS n FROM {NUMBERS} GROUP BY k)"
# Public reports about functions in Flink and Spark, each with a function in Reports.java, a query, and its last row.
REPORTS = {
    "FLINK-5881 no variable arguments": ("Varying", "SELECT f('a'), f('a', 1), f('a', 1, 2)", ["a[]", "a[1]", "a[1, 2]"]),
    "FLINK-19867 variable arguments and a hint": ("Hinted", "SELECT f(1), f(1, 'a', 'b')", [1, 3]),
    "FLINK-7439 variable arguments beside an overload": (
        "Spread",
        "SELECT COUNT(*), MAX(a), MAX(b) FROM LATERAL TABLE(f('x', 'y', 'z')) AS l (a), LATERAL TABLE(f(2, 'y')) AS r (b)",
        [3, "z", "yy"],
    ),
    "FLINK-6436 a call in the arguments of a table function": (
        "Spread",
        "CREATE FUNCTION g AS 'test.Reports$Varying' USING JAR '{jar}';"
        f"SELECT COUNT(*), MAX(s) FROM {NUMBERS}, LATERAL TABLE(f(g('v', n))) AS l (s) WHERE g(s, k) <> 'v[7][2]'",
        [4, "v[7]"],
    ),
    "FLINK-5678 temporal parameters": (
        "Moment",
        "SELECT f(DATE '1969-12-31', 5, TIME '23:59:58', TIMESTAMP '1969-12-31 23:59:59.999')",
        ["1969-12-31 5 23:59:58 1969-12-31 23:59:59.999"],
    ),
    "FLINK-15421 a generic aggregate of timestamps": (
        "Latest",
        "SELECT CAST(f(ts) AS STRING) "
        "FROM (VALUES TIMESTAMP '2020-01-01 00:00:00.000000002', TIMESTAMP '2020-01-01 00:00:00.000000001') AS t (ts)",
        ["2020-01-01 00:00:00.000000002"],
    ),
    "StreamFusion-115 a decimal that overflows when it is rounded": (
        "Decimal",
        "SELECT CAST(f('999.995') AS STRING), CAST(f('-999.995') AS STRING), CAST(f('1.235') AS STRING), f(NULL) IS NULL",
        [None, None, "1.24", True],
    ),
    "FLINK-14408 open precedes a call with constants": ("Lifecycle", "VALUES (f(1), f(2) + 1)", [101, 103]),
    "FLINK-7206 retraction from a MapView, with a primitive": ("Different", f"SELECT f(n), f(NULLIF(n, 8)) FROM {SUMS}", [2, 1]),
    "FLINK-13216 a MapView that runs empty": ("Greatest", f"SELECT f(n), f(n) FILTER (WHERE n < 6) FROM {SUMS}", [8, None]),
    "sqrl-821 retraction from a ListView": ("Listed", f"SELECT f(n) FROM {SUMS}", ["[7, 7, 8]"]),
    "FLINK-7490 the context class loader": ("Loads", "SELECT f('test.Functions$Point')", ["Point true"]),
    "SPARK-13473 a filter on a non-deterministic result": (
        "Ticket",
        f"SELECT SUM(a), SUM(b) FROM (SELECT f() AS a, f() AS b FROM {NUMBERS}) WHERE a > 2 AND a < 5",
        [7, 7],
    ),
    "FLINK-36962 a non-deterministic filter after an aggregation": (
        "Ticket",
        f"SET 'execution.runtime-mode' = 'batch'; SELECT COUNT(*) FROM (SELECT k FROM {NUMBERS} GROUP BY k) WHERE f() > 2",
        [1],
    ),
}


@pytest.mark.parametrize("report", REPORTS)
def test_public_reports(weir, jar, report):
    name, query, want = REPORTS[report]
    query = "SET 'parallelism.default' = '1';" + query.format(jar=jar)
    done = sql(weir, jar, f"test.Reports${name}", query, "--local", "--output", "changelog-json")
    assert last_row(done) == want
    assert done.stderr.count("lifecycle: closed") == done.stderr.count("lifecycle: opened") == (2 if name == "Lifecycle" else 0)


@pytest.mark.parametrize("statement", ["ADD JAR '{}'", "SET 'pipeline.jars' = 'file://{}'"])
def test_a_job_with_checkpoints_finds_a_class_in_the_sessions_jars(weir, cluster, jars, tmp_path, statement):
    """FLINK-28897."""
    script = f"""{statement.format(tmp_path / "functions.jar")}; SET 'execution.checkpointing.interval' = '1 s';
        SET 'table.dml-sync' = 'true'; CREATE FUNCTION f AS 'test.Reports$Varying';
        CREATE TEMPORARY TABLE o (s STRING) WITH ('connector' = 'filesystem', 'path' = '{tmp_path}/out', 'format' = 'raw');
        INSERT INTO o VALUES (f('a', 1))"""
    done = weir.call("sql", *cluster, "-e", script)
    assert done.returncode == 0 and lines(tmp_path / "out") == ["a[1]"] and "ignored" not in done.stderr, done.stderr


def eventually(condition):
    deadline = time.monotonic() + 120
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.2)
    return result


def lines(directory):
    return [line for file in directory.glob("[!._]*") for line in file.read_text().splitlines()]


def counting(jar, home, rate, rows):
    """Returns a script that counts the numbers from 1 on by their last digit."""
    return f"""SET 'pipeline.global-job-parameters' = 'home:{home}'; SET 'execution.checkpointing.interval' = '200 ms';
        SET 'pipeline.name' = '{home.name}'; SET 'table.dml-sync' = 'true'; CREATE FUNCTION f AS 'test.Functions$Counts' USING JAR '{jar}';
        CREATE TEMPORARY TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '{rate}',
            'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '{rows}');
        CREATE TEMPORARY TABLE counts (k BIGINT, c BIGINT) WITH ('connector' = 'filesystem', 'path' = '{home}/out',
            'format' = 'debezium-json', 'sink.rolling-policy.rollover-interval' = '1 s', 'sink.rolling-policy.check-interval' = '1 s');
        INSERT INTO counts SELECT MOD(n, 10), f(n) FROM numbers GROUP BY MOD(n, 10)"""


def assert_counted_once(home, rows):
    added = [row for line in lines(home / "out") if (row := json.loads(line)["after"])]
    assert sorted((row["k"], row["c"]) for row in added) == [(k, c + 1) for k in range(10) for c in range(rows // 10)]


def test_a_killed_worker_is_restarted_and_results_stay_exactly_once(weir, cluster, jar, tmp_path):
    """The worker is killed twice: in a call, and then at some later point."""
    (tmp_path / "hang").touch()
    client, killed = weir.start("sql", *cluster, "-e", counting(jar, tmp_path, 20, 400)), set()

    def kill():
        (pid,) = eventually(lambda: {int(file.stem) for file in tmp_path.glob("*.pid")} - killed)
        os.kill(pid, signal.SIGKILL)
        killed.add(pid)

    try:
        eventually((tmp_path / "hanging").exists)
        assert "function java-1" in weir.call("actors", *cluster).stdout
        kill()
        (tmp_path / "hang").unlink()
        eventually(lambda: len(lines(tmp_path / "out")) > 50)
        kill()
        errors = client.communicate(timeout=240)[1]
    finally:
        client.kill()
    assert client.returncode == 0 and len(list(tmp_path.glob("*.pid"))) == 3, errors
    assert_counted_once(tmp_path, 400)


def test_a_savepoint_does_not_wait_for_an_aggregate(weir, cluster, jar, tmp_path):
    (tmp_path / "hang").touch()
    client = weir.start("sql", *cluster, "-e", counting(jar, tmp_path, 4, 200))
    try:
        eventually((tmp_path / "hanging").exists)
        stopped = weir.call("stop", tmp_path.name, "--json", *cluster)
    finally:
        client.kill()
        client.communicate()
    assert stopped.returncode == 0, stopped.stderr
    (tmp_path / "hang").unlink()
    restore = f"SET 'execution.savepoint.path' = '{json.loads(stopped.stdout)['savepoint']}'; SET 'parallelism.default' = '2';"
    resumed = weir.call("sql", *cluster, "-e", restore + counting(jar, tmp_path, 1000, 200))
    assert resumed.returncode == 0, resumed.stderr
    assert_counted_once(tmp_path, 200)


def test_a_cluster_gets_the_jar_and_restores_accumulators(weir, cluster, jar, tmp_path):
    """The job counts to 600. It is stopped on the way, and resumes from the savepoint with another jar file."""
    script = f"""
        import pathlib, shutil, sys, time
        env.execute_sql("CREATE TEMPORARY FUNCTION f AS 'test.Functions$Commonest' USING JAR '%s'" % shutil.copy("{jar}", sys.argv[1]))
        env.execute_sql("CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '50', 'number-of-rows' = '600')")
        env.execute_sql("CREATE TABLE out_ (s STRING) WITH ('connector' = 'filesystem', 'path' = '{tmp_path}/out',"
            "'format' = 'debezium-json', 'sink.rolling-policy.rollover-interval' = '1 s', 'sink.rolling-policy.check-interval' = '1 s')")
        env.get_config().set("execution.checkpointing.interval", "1 s")
        result = env.execute_sql("INSERT INTO out_ SELECT f(IF(n IS NULL, 'y', 'x')) FROM numbers")
        pathlib.Path(sys.argv[1]).unlink()
        if sys.argv[1] == "first.jar":
            while not list(pathlib.Path("{tmp_path}/out").glob("part*")):
                time.sleep(0.1)
            print(result.get_job_client().stop_with_savepoint(False).result())
        else:
            result.wait()
    """
    first = weir.call("run", *cluster, "-py", weir.program(script), "first.jar")
    assert first.returncode == 0, first.stderr
    second = weir.call("run", *cluster, "-s", first.stdout.strip(), "-py", weir.program(script), "second.jar")
    assert second.returncode == 0, second.stderr
    assert any("x 600 of 600" in part.read_text() for part in (tmp_path / "out").glob("part*"))


def members(classpath, names):
    """Returns each class's kind, and its members with their descriptors, as a compiled caller refers to them."""
    found, owner = set(), ""
    lines = call("javap", "-J-XX:TieredStopAtLevel=1", "-protected", "-s", "-cp", classpath, *names).splitlines()
    for line, following in zip(lines, [*lines[1:], ""], strict=True):
        if declared := re.match(r"\S.*?(class|interface) ([\w.$]+)", line):
            owner = declared[2]
            found.add((owner, declared[1]))
        elif "descriptor:" in following:
            found.add((owner, " static " in line, re.search(r"([\w$]+|\{\})(\(|;$)", line)[1], following.split()[1]))
    return found


def test_the_workers_api_links_like_flinks(tmp_path):
    with zipfile.ZipFile(WORKER) as archive:
        archive.extractall(tmp_path)
        paths = [name.removeprefix("fallback/") for name in archive.namelist() if re.search(r"org/.*[a-zA-Z]\d?\.class", name)]
    names = [path.removesuffix(".class").replace("/", ".") for path in paths]
    ours, flinks = members(f"{tmp_path}:{tmp_path}/fallback", names), members(FLINK, names)
    inherited = {member[1:] for member in flinks if len(member) > 2}
    # What is not Flink's may only serve the worker, or be a constructor or an override that callers cannot name.
    extra = [m for m in ours - flinks if len(m) == 2 or not ("weir/" in m[3] or m[1:] in inherited or m[2] in (m[0].split(".")[-1], "{}"))]
    assert [m for m in extra if len(m) == 2 or m[2] not in ("notNull", "nullable", "bridgedTo")] == []


@pytest.mark.parametrize("main", ["Totals", "ScalaTotals"])
def test_a_program_submits_sql_through_jdbc(weir, cluster, jar, tmp_path, main):
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{free.getsockname()[1]}"
    gateway = weir.start("sql", "gateway", *cluster, "--listen", address)
    try:
        assert address in gateway.stdout.readline()
        out = call("java", *QUICK, "-cp", f"{jar}:{SCALA}:{FLINK}", main, f"jdbc:flink://{address}", tmp_path / "orders")
    finally:
        gateway.kill()
        gateway.communicate()
    assert out == "ann 1200\nbob 550\n"
