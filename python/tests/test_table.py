"""The Table API. Each program in table/ must print what PyFlink 2.3 printed, which record.py has stored beside it."""

import ast
import os
import pathlib
import re
import subprocess
import textwrap

import pytest

FOLDER = pathlib.Path(__file__).parent / "table"
PROGRAMS = sorted(path for path in FOLDER.glob("*.py") if path.stem != "support")

PRELUDE = """
from pyflink.common import Row
from pyflink.table import *
from pyflink.table import expressions as E
from pyflink.table.expressions import *
from pyflink.table.window import *
from support import *
t, c = orders(batch()), clicks(streaming())
"""


def run(weir, body):
    done = weir.call("run", "--local", "-pyfs", FOLDER, "-py", weir.program(PRELUDE + textwrap.dedent(body)))
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda path: path.stem)
def test_program(weir, program):
    done = weir.call("run", "--local", "-py", program)
    assert (done.returncode, done.stdout) == (0, program.with_suffix(".out").read_text(encoding="utf-8")), done.stderr


@pytest.mark.parametrize("name", ["descriptors", "anonymous_tables"])
def test_program_on_a_cluster(weir, cluster, name):
    done = weir.call("run", *cluster, "-py", FOLDER / f"{name}.py")
    assert (done.returncode, done.stdout) == (0, (FOLDER / f"{name}.out").read_text(encoding="utf-8")), done.stderr


@pytest.mark.skipif("WEIR_TEST_PYFLINK" not in os.environ, reason="make test-pyflink compares with the real PyFlink")
def test_the_answers_are_pyflinks():
    subprocess.run([os.environ["WEIR_TEST_PYFLINK"], FOLDER.with_name("record.py"), *PROGRAMS], check=True)


def test_the_programs_of_the_guide(weir, tmp_path):
    guide = (FOLDER.parents[2] / "docs" / "go" / "table-api.md").read_text(encoding="utf-8")
    for program, printed in zip(re.findall(r"```python\n(.*?)```", guide, re.DOTALL), [" 1200 |", "+I["], strict=True):
        (tmp_path / "guide.py").write_text(program)
        done = weir.call("run", "--local", "-py", "guide.py")
        assert done.returncode == 0 and printed in done.stdout, done.stderr


def test_errors_name_the_operation_and_the_expression(weir):
    cases = {
        "t.select(t.id, col('amout'))": "select: there is no column amout: the columns are id, customer",
        "t.select(t.id, t.product.sqrt.array_max())": "ARRAY_MAX(SQRT(`product`)) AS `_c1`",
        "t.group_by(t.product).select(t.price)": "`price` AS `price`",
        "t.join(t)": "join: both sides have the columns id, customer",
        "t.select(t.id.sum())": "sum(id) is an expression and cannot be called",
        "t.select(t.id.bitmap_build())": "Expression.bitmap_build is not supported by Weir",
        "t.select(t.id.sum.over(col('w')))": "over_window has declared no window",
        "t.select(col('w').start)": "start(w) needs a window of that name",
        "t.select(t.id.distinct)": "distinct follows an aggregate",
        "t.select(object())": "cannot be a literal",
        "t.select('id +')": "cannot parse 'id +': expected a name, but found the end",
        "t.fetch(-1)": "fetch: the number of rows",
        "c.window(Tumble.over(row_interval(2)).on(c.pt).alias('w')).group_by(col('w')).select(c.n)": "n is neither a key",
        "env.from_elements([(1, 'a'), (2, 3)], row_type(a=DataTypes.INT(), b=DataTypes.STRING()))": "row 2, field b: 3, of Python type int",
        "env.from_elements([1, 2])": "use a tuple, such as (1,)",
        "env.from_descriptor(TableDescriptor.for_connector('datagen').build())": "has no columns",
    }
    body = "".join(f"try: {call}\nexcept Exception as error: print(repr(str(error)))\n" for call in cases)
    lines = run(weir, body).splitlines()
    assert len(lines) == len(cases)
    for (call, message), line in zip(cases.items(), lines, strict=True):
        assert message in ast.literal_eval(line), call


def test_strings_of_pyflink_1_have_the_plans_of_expressions(weir):
    run(
        weir,
        """
        for old, new in [
            (t.where("amount > 1 && !(product === 'a''b')").select("id.cast(STRING) + '!' as s, price.abs, upperCase(product), -id % 2"),
             t.where((t.amount > 1) & ~(t.product == "a'b")).select(t.id.cast(DataTypes.STRING()) + "!", abs(t.price), t.product.upper_case,
                -t.id % 2)),
            (t.alias("a, b").group_by("b").select("b, count(1), a.sum as s, a.count.distinct").order_by("s.desc").fetch(1),
             t.alias("a", "b").group_by(col("b")).select(col("b"), lit(1).count, col("a").sum.alias("s"), col("a").count.distinct)
                .order_by(col("s").desc).fetch(1)),
            (c.window(Slide.over("1.hours").every("10.minutes").on("ts").alias("w")).group_by("w, user").select("w.end, n.max"),
             c.window(Slide.over(lit(1).hours).every(lit(10).minutes).on(c.ts).alias("w")).group_by(col("w"), c.user)
                .select(col("w").end, c.n.max)),
            (c.over_window(Over.partition_by("user").order_by("ts").preceding("2.rows").alias("w")).select("n.sum over w"),
             c.over_window(Over.partition_by(c.user).order_by(c.ts).preceding(row_interval(2)).alias("w")).select(c.n.sum.over(col("w")))),
        ]:
            assert old.explain() == new.explain(), old.explain() + new.explain()
        """,
    )


def test_the_order_lasts_until_fetch(weir):
    body = """
        for env in (batch(), streaming()):
            s = env.from_elements([(1, 20), (3, 10), (2, 30)], ["n", "m"]).order_by(col("n").desc)
            for table in [
                s.select(col("n")).fetch(1),
                s.select(col("m")).where(col("m") > 10).alias("k").fetch(1),
                s.fetch(2).drop_columns(col("n")).offset(1).fetch(1),
            ]:
                rows = [(row.get_row_kind().name in ("INSERT", "UPDATE_AFTER"), row[0]) for row in table.execute().collect()]
                print(sum(value if added else -value for added, value in rows), end=" ")
        s = batch().from_elements([(1, 20), (3, 10), (2, 30)], ["n", "m"]).order_by(col("n").desc)
        print([row[0] for row in s.select(col("m")).select(col("m") + 1).execute().collect()])
    """
    assert run(weir, body) == "3 30 30 3 30 30 [11, 31, 21]\n"


def test_decimal_results_are_rounded_half_to_even(weir):
    body = """
        from decimal import Decimal
        from pyflink.table.udf import udf
        env.create_temporary_function("f", udf(lambda text: [Decimal(text)], result_type=DataTypes.ARRAY(DataTypes.DECIMAL(10, 2))))
        env.create_temporary_function("g", udf(lambda text: Decimal(text), result_type=DataTypes.DECIMAL(30, 2)))
        print(*next(env.execute_sql("SELECT f('0.125')[1], f('0.135')[1], g('-1.005')").collect()))
    """
    assert run(weir, body) == "0.12 0.14 -1.00\n"


def test_the_package_has_a_folder(weir):
    body = """
        import os, pyflink, pyflink.table.udf
        from pyflink.find_flink_home import _find_flink_home
        os.environ.pop("FLINK_HOME", None)
        folder = os.path.dirname(os.path.abspath(pyflink.__file__))
        print(os.path.isdir(folder), folder == os.path.abspath(pyflink.__path__[0]) == _find_flink_home())
        print(os.path.isfile(pyflink.table.__file__), pyflink.table.Table is Table)
    """
    assert run(weir, body) == "True True\nTrue True\n"


def test_word_count_of_pyflink_1(weir):
    body = """
        from pyflink.dataset import ExecutionEnvironment
        from pyflink.table.descriptors import FileSystem, OldCsv, Schema
        env = BatchTableEnvironment.create(ExecutionEnvironment.get_execution_environment(), TableConfig())
        source, sink, word = folder(words='to\\nbe\\nto\\n"x\\n'), folder(), DataTypes.STRING()
        env.connect(FileSystem().path(source)).with_format(OldCsv().field("word", word)).with_schema(
            Schema().field("word", word)).create_temporary_table("source")
        env.connect(FileSystem().path(sink)).with_format(OldCsv().field_delimiter(";")).with_schema(
            Schema().field("word", word).field("count", DataTypes.BIGINT())).create_temporary_table("sink")
        env.scan("source").group_by("word").select("word, count(1)").insert_into("sink")
        env.sql_update("INSERT INTO sink VALUES ('sql', 0)")
        env.execute("word count")
        print(lines(sink))
    """
    assert run(weir, body) == """['"x;1', 'be;1', 'sql;0', 'to;2']\n"""


def test_calls_that_fail_in_pyflink(weir):
    body = """
        import datetime
        from pyflink.table.expression import JsonOnNull
        env.get_config().set("table.local-time-zone", "Asia/Tokyo")
        at = datetime.datetime(2024, 1, 1, 0, 0, 0, 5, datetime.timezone.utc)
        t = env.from_elements([Row(b=[1, 1], a=at), Row(a=at, b=[])])
        values(t, unique=t.b.array_distinct().array_sort(), made=json_object(JsonOnNull.ABSENT, "k", t.b.at(1)),
            listed=json_array(JsonOnNull.NULL, 1), later=t.a + t.b.cardinality.days == E.lit(at))
        print(t.to_pandas()["a"][0])
        show(env.from_elements([], row_type(a=DataTypes.INT())).select(col("a").count))
    """
    assert run(weir, body).splitlines()[:5] == [
        "unique [[1], []]",
        """made ['{"k":1}', '{}']""",
        "listed ['[1]', '[1]']",
        "later [False, True]",
        "2024-01-01 09:00:00.000005",
    ]


def test_a_large_frame_keeps_all_rows_through_subqueries_and_views(weir):
    body = """
        import pandas
        env = batch()
        t = env.from_pandas(pandas.DataFrame({"n": range(20000), "s": [str(n) for n in range(20000)]}))
        for _ in range(30):
            t = t.add_or_replace_columns((t.n + 1).alias("n"))
        few = env.from_elements([(n,) for n in range(25, 35)], ["m"])
        show(env.sql_query(f"SELECT COUNT(DISTINCT s), MAX(n) FROM {t}").union_all(t.where(t.n.in_(few)).select(t.n.count, t.n.max)))
    """
    assert run(weir, body).splitlines()[1:] == ["<Row(20000, 20029)>", "<Row(5, 34)>"]


def test_in_a_notebook(weir, tmp_path):
    """The kernel imports the installed package, which starts the engine. Tables outlive a cell, and a cell that fails."""
    nbclient, nbformat = pytest.importorskip("nbclient"), pytest.importorskip("nbformat")
    cells = [
        "import weir; weir.alias_pyflink()\nfrom pyflink.table import EnvironmentSettings, TableEnvironment\n"
        "env = TableEnvironment.create(EnvironmentSettings.in_streaming_mode())\nt = env.from_elements([(1,), (2,)], ['n'])\nt",
        "t.select(t.n.upper_case.array_max())",
        "t.select(t.n.sum.alias('total')).to_pandas()",
        "t.where(t.n > 1).execute().print()",
    ]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, cells)))
    nbclient.NotebookClient(notebook, timeout=300, allow_errors=True, resources={"metadata": {"path": tmp_path}}).execute()
    made, failed, frame, printed = (cell.outputs for cell in notebook.cells)
    assert made[0].output_type == "execute_result" and failed[0].ename == "TableException"
    assert frame[0].data["text/plain"].split() == ["total", "0", "3"]
    assert "| +I |                    2 |" in "".join(output.text for output in printed)
