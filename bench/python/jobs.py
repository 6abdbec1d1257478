"""The PyFlink jobs that run.py measures. Usage: jobs.py [SETTING=VALUE ...].

Each line of the standard input, such as "keyed 1000", runs a job. The job prints its last row, and then the program prints "end".
"""

import sys
from collections.abc import Iterator
from typing import Any

from pyflink.common import Configuration, Types, WatermarkStrategy
from pyflink.datastream import KeyedProcessFunction, StreamExecutionEnvironment
from pyflink.datastream.connectors.number_seq import NumberSequenceSource
from pyflink.datastream.state import ValueStateDescriptor
from pyflink.table import StreamTableEnvironment
from pyflink.table.udf import udf

KEYS = 1000


class RunningSum(KeyedProcessFunction):
    def open(self, runtime_context: Any) -> None:
        self.total = runtime_context.get_state(ValueStateDescriptor("total", Types.LONG()))

    def process_element(self, value: int, ctx: Any) -> Iterator[tuple[int, int]]:
        total = (self.total.value() or 0) + value
        self.total.update(total)
        yield value, total


def scalar(env: StreamExecutionEnvironment, rows: int) -> None:
    tables = StreamTableEnvironment.create(env)
    tables.create_temporary_function("label", udf(lambda n, s: f"{s[:4]}-{n * 3}", result_type="STRING"))
    tables.execute_sql(f"""CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000000000',
                           'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '{rows}')""")
    tables.execute_sql("CREATE TABLE result_line (s STRING) WITH ('connector' = 'print')")
    last = f"{str(rows)[:4]}-{rows * 3}"
    tables.execute_sql(f"INSERT INTO result_line SELECT 'done' FROM numbers WHERE label(n, CAST(n AS STRING)) = '{last}'").wait()


def keyed(env: StreamExecutionEnvironment, rows: int) -> None:
    numbers = env.from_source(NumberSequenceSource(1, rows), WatermarkStrategy.no_watermarks(), "numbers", Types.LONG())
    totals = numbers.key_by(lambda n: n % KEYS, Types.LONG()).process(RunningSum(), Types.TUPLE([Types.LONG(), Types.LONG()]))
    totals.filter(lambda pair: pair[0] == rows).print()
    env.execute()


if __name__ == "__main__":
    for line in sys.stdin:
        job, count = line.split()
        settings = Configuration()
        for setting in sys.argv[1:]:
            settings.set_string(*setting.split("="))
        environment = StreamExecutionEnvironment.get_execution_environment(settings)
        environment.set_parallelism(1)
        {"scalar": scalar, "keyed": keyed}[job](environment, int(count))
        print("end", flush=True)
