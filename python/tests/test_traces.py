"""weir trace follows a record through functions in a real worker."""

import json
import textwrap

import pytest

DICE = """
from pyflink.common import Types
from pyflink.datastream import StreamExecutionEnvironment
from pyflink.table import StreamTableEnvironment
from pyflink.table.udf import udf, udtf
streams = StreamExecutionEnvironment.get_execution_environment()
streams.set_parallelism(1)
tables = StreamTableEnvironment.create(streams)
tables.execute_sql('''CREATE TABLE dice (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100',
                      'fields.n.min' = '1', 'fields.n.max' = '6')''')
tables.execute_sql("CREATE TABLE hole (n INT) WITH ('connector' = 'blackhole')")
def insert(query):
    print(tables.execute_sql("INSERT INTO hole " + query).get_job_client().get_job_id())
"""

# Each multiplies the numbers above 3 by 111, and drops the others.
PROGRAMS = {
    "scalar": """
        tables.create_temporary_function("f", udf(lambda n: 111 * n, result_type="INT"))
        insert("SELECT f(n) FROM dice WHERE f(n) > 333")
    """,
    "table": """
        tables.create_temporary_function("f", udtf(lambda n: [111 * n] * (n > 3), result_types="INT"))
        insert("SELECT m FROM dice, LATERAL TABLE(f(n)) AS t (m)")
    """,
    "stream": """
        numbers = tables.to_data_stream(tables.from_path("dice")).map(lambda row: row.n).filter(lambda n: n > 3)
        products = numbers.key_by(lambda n: n).reduce(max).map(lambda n: 111 * n, Types.INT())
        tables.create_temporary_view("products", tables.from_data_stream(products))
        insert("SELECT * FROM products")
    """,
}


@pytest.mark.parametrize("kind", PROGRAMS)
def test_a_trace_continues_with_the_result_of_its_record(weir, cluster, kind):
    started = weir.run(DICE + textwrap.dedent(PROGRAMS[kind]), *cluster)
    assert started.returncode == 0, started.stderr
    job = started.stdout.strip()

    def last_span(condition):
        done = weir.call("trace", job, "--where", condition, "--json", *cluster)
        assert done.returncode == 0, done.stderr
        trace = json.loads(done.stdout)
        assert trace.get("complete") and ", answer" in done.stdout, done.stdout
        return trace["spans"][-1]

    try:
        kept, dropped = last_span("n = 5"), last_span("n = 2")
    finally:
        weir.call("cancel", job, *cluster)
    assert (kept["outcome"], list(json.loads(kept["in"]).values())) == ("written", [555])
    assert dropped["outcome"] in ("filtered", "consumed"), dropped
