"""Limits of SQL's grammar, plans, types and catalog."""

from concurrent.futures import ThreadPoolExecutor

from harness import KIB, MIB, Case, Cluster, Refused, Wrong, expect, file_table, numbers, rows, wait_for

BATCH = "SET 'execution.runtime-mode' = 'batch';"


def parentheses(c: Cluster, depth: int) -> None:
    expect(c.query(numbers(c, 2), "n INT", f"SELECT {'(' * depth}n{')' * depth} FROM src"), rows([1], [2]))


def nested_sums(c: Cluster, depth: int) -> None:
    expect(c.query(numbers(c, 1), "n INT", f"SELECT {'(1 + ' * depth}n{')' * depth} FROM src"), rows([depth + 1]))


def nested_queries(c: Cluster, depth: int) -> None:
    select = "SELECT n + 1 AS n FROM (" * (depth - 1) + "SELECT n FROM src" + ")" * (depth - 1)
    expect(c.query(numbers(c, 1), "n INT", select), rows([depth]))


def outer_column(c: Cluster, distance: int) -> None:
    condition = f"q{distance}.n = q0.n"
    for level in range(distance, 0, -1):
        condition = f"EXISTS (SELECT 1 FROM src q{level} WHERE {condition})"
    expect(c.query(BATCH + numbers(c, 2), "n INT", f"SELECT n FROM src q0 WHERE {condition}"), rows([1], [2]))


def chain(c: Cluster, operators: int) -> None:
    expect(c.query(numbers(c, 2), "n INT", f"SELECT n{' + n' * operators} FROM src"), rows([operators + 1], [2 * operators + 2]))


def disjunction(c: Cluster, operators: int) -> None:
    condition = " OR ".join(f"n = {2 * i}" for i in range(operators + 1))
    expect(c.query(numbers(c, 4), "n INT", f"SELECT n FROM src WHERE {condition}"), rows([2], [4]))


def union(c: Cluster, branches: int) -> None:
    """The branches are all the same, so they share their operators."""
    expect(c.query(numbers(c, 1), "n INT", " UNION ALL ".join(["SELECT n FROM src"] * branches)), rows(*[[1]] * branches))


def job_operators(c: Cluster, count: int) -> None:
    branches = count - 2  # besides the source and the sink
    select = " UNION ALL ".join(f"SELECT n + {i} FROM src" for i in range(branches))
    expect(c.query(numbers(c, 1), "n INT", select), rows(*([i + 1] for i in range(branches))))


def groupings(c: Cluster, count: int) -> None:
    keys = [f"k{i}" for i in range(12)]
    more = ", ()" * (count - 4096)
    source = f"SELECT {', '.join(f'n + {i} AS {key}' for i, key in enumerate(keys))} FROM src"
    grouped = f"SELECT COUNT(*) AS n FROM ({source}) GROUP BY GROUPING SETS (CUBE ({', '.join(keys)}){more})"
    expect(c.query(BATCH + numbers(c, 3), "n BIGINT", f"SELECT SUM(n) FROM ({grouped})"), rows([3 * count]))


def mappings(c: Cluster, count: int) -> None:
    """Each row is an A or a B, and the sums of powers of two tell all 2^count mappings apart."""
    pattern = "MEASURES COUNT(*) AS c PATTERN (S (A | B)+ E) DEFINE S AS S.n = 1, E AS SUM(A.w) < 0"
    source = "CREATE TEMPORARY VIEW weighted AS SELECT n, t, POWER(2, n) AS w FROM src;"
    expect(c.query(numbers(c, count + 1) + source, "c BIGINT", f"SELECT c FROM weighted MATCH_RECOGNIZE (ORDER BY t {pattern})"), [])


def decimal_digits(c: Cluster, digits: int) -> None:
    (c.dir / "in").write_text(f"{'9' * digits}\n-{'9' * digits}\n")
    got = c.query(BATCH + file_table(f"v DECIMAL({digits}, 0)", c.dir / "in", "csv"), "v DECIMAL(38, 0)", "SELECT DISTINCT v FROM src")
    expect(got, rows(["9" * digits], ["-" + "9" * digits]))


def fraction(c: Cluster, kind: str, text: str, more: str = "") -> list[list[str]]:
    (c.dir / "in").write_text(text + "\n")
    return c.query(file_table(f"v {kind}{more}", c.dir / "in", "csv"), "v STRING", "SELECT CAST(v AS STRING) FROM src")


def timestamp_digits(c: Cluster, digits: int) -> None:
    text = "2026-01-31 12:00:00." + "7" * digits
    expect(fraction(c, f"TIMESTAMP({digits})", text), rows([text]))


def event_time_digits(c: Cluster, digits: int) -> None:
    text = "2026-01-31 12:00:00." + "7" * digits
    expect(fraction(c, f"TIMESTAMP({digits})", text, ", WATERMARK FOR v AS v"), rows([text]))


def time_digits(c: Cluster, digits: int) -> None:
    (c.dir / "in").write_text(f"12:00:00.{'1' * digits}\n")
    expect(
        c.query(file_table("v STRING", c.dir / "in", "csv"), "v TIME(3)", f"SELECT CAST(v AS TIME({digits})) FROM src"),
        rows(["12:00:00.111"]),
    )


def job_name(c: Cluster, length: int) -> None:
    expect(c.query(f"SET 'pipeline.name' = '{'n' * length}';" + numbers(c, 1), "n INT", "SELECT n FROM src"), rows([1]))
    expect("n" * length in [job["name"] for job in c.jobs()], True)


def parallelism(c: Cluster, subtasks: int) -> None:
    """Three slots do not suffice, so a job that is accepted waits."""
    sink = "CREATE TEMPORARY TABLE dst (n INT, c BIGINT) WITH ('connector' = 'blackhole');"
    job = c.submit(
        f"SET 'parallelism.default' = '{subtasks}'; {numbers(c, 1)} {sink} INSERT INTO dst SELECT n, COUNT(*) FROM src GROUP BY n"
    )
    expect(c.request("GET", f"/weir/v1/jobs/{job}")["parallelism"], subtasks)


def definition(c: Cluster, size: int) -> None:
    c.sql(f"CREATE VIEW wide AS SELECT '{'x' * size}' AS v")
    expect(c.query("", "n INT", "SELECT CHAR_LENGTH(v) FROM wide"), rows([size]))
    c.sql("DROP VIEW wide")


def table_name(c: Cluster, length: int) -> None:
    name = "t" * length
    c.sql(f"CREATE VIEW {name} AS SELECT 7 AS n")
    expect(c.query("", "n INT", f"SELECT n FROM {name}"), rows([7]))
    c.sql(f"DROP VIEW {name}")


def catalog_objects(c: Cluster, count: int) -> None:
    """Several clients fill the catalog, since each statement waits for Raft. One trial covers both sides of the limit."""
    limit, clients = 10_000, 8
    with Cluster(c.binary, c.dir / "cluster", c.free).running() as own:

        def fill(first: int) -> None:
            (own.dir / f"{first}.sql").write_text("".join(f"CREATE VIEW v{i} AS SELECT {i} AS n;\n" for i in range(first, limit, clients)))
            own.weir("sql", "-f", f"{first}.sql")

        with ThreadPoolExecutor(clients) as pool:
            try:
                list(pool.map(fill, range(clients)))
            except Refused as early:
                raise Wrong(f"refused within the limit: {early}") from None
        expect(own.query("", "n INT", f"SELECT n FROM v{limit - 1}"), rows([limit - 1]))
        expect(len(own.sql("SHOW VIEWS").splitlines()), limit + 1)
        own.sql(f"CREATE VIEW v{count - 1} AS SELECT 1 AS n")


def catalog_bytes(c: Cluster, size: int) -> None:
    """Each view has a little less than 64 KiB."""
    count, width = size // (64 * KIB), 64 * KIB - 200
    with Cluster(c.binary, c.dir / "cluster", c.free).running() as own:
        for first in range(0, count, 64):
            own.sql("".join(f"CREATE VIEW v{i} AS SELECT '{'x' * width}' AS v;" for i in range(first, min(first + 64, count))))
        expect(own.query("", "n INT", f"SELECT CHAR_LENGTH(v) FROM v{count - 1}"), rows([width]))
        expect(len(own.sql("SHOW VIEWS").splitlines()), count + 1)


def runtime_filter(c: Cluster, count: int) -> None:
    """The build side has that many rows after its filter. With one subtask it lies in one process."""
    source = numbers(c, 3_000_000)
    tables = "SET 'execution.runtime-mode' = 'batch'; SET 'parallelism.default' = '1';" + source + source.replace("TABLE src", "TABLE b")
    select = f"SELECT COUNT(*), MAX(n) FROM src JOIN (SELECT n + 1 AS m FROM b WHERE n <= {count}) ON n = m"
    known = {job["id"] for job in c.jobs()}
    expect(c.query(tables, "c BIGINT, n INT", select), rows([count, count + 1]))
    job = next(job["id"] for job in c.jobs() if job["id"] not in known)
    expect("RuntimeFilter" in str(c.get(f"/weir/v1/jobs/{job}")), True)


def script(c: Cluster, size: int) -> None:
    expect(c.query(numbers(c, 1), "n INT", f"SELECT CHAR_LENGTH('{'x' * size}') + n FROM src"), rows([size + 1]))


def joined_tables(c: Cluster, count: int) -> None:
    joins = "".join(f" JOIN src t{i} ON t{i}.n = t{i - 1}.n" for i in range(1, count))
    expect(c.query(BATCH + numbers(c, 2), "n INT", f"SELECT t0.n FROM src t0{joins}"), rows([1], [2]))


def changed_groups(c: Cluster, per_subtask: int) -> None:
    count = 3 * per_subtask
    source = numbers(c, count).replace("'csv'", "'csv', 'source.monitor-interval' = '1 h'")
    select = "SELECT n, COUNT(DISTINCT n) AS c FROM src GROUP BY n"
    c.sql(f"{source} CREATE MATERIALIZED TABLE totals FRESHNESS = INTERVAL '5' SECOND AS {select}")
    try:
        wait_for("all groups", lambda: c.sql(f"{BATCH} SELECT SUM(c) FROM totals").split()[-1] == str(count))
    finally:
        c.sql("DROP MATERIALIZED TABLE totals")


SQL, TYPES = "sql/reference.md", "sql/types.md"
CASES = [
    Case("nesting of parentheses", SQL, parentheses, 990, 1001, "1000 deep"),
    Case("nesting of sums", SQL, nested_sums, 495, 501, "1000 deep"),
    Case("nested queries", SQL, nested_queries, 200, 201, "200 deep"),
    Case("distance to an outer column", SQL, outer_column, 25, 40, "about 30"),
    Case("chain of operators", SQL, chain, 10_000, 10_001, "10000"),
    Case("chain of OR", SQL, disjunction, 10_000, 10_001, None),
    Case("branches of a UNION", SQL, union, 1000, 1001, "1000 parts"),
    Case("operators of a job", SQL, job_operators, 1000, 1001, "1001 operators, the limit is 1000"),
    Case("groupings", SQL, groupings, 4096, 4097, "4096"),
    Case("mappings of MATCH_RECOGNIZE", SQL, mappings, 17, 22, "1000000"),
    Case("digits of DECIMAL", TYPES, decimal_digits, 38, 39, "38"),
    Case("digits of TIMESTAMP", TYPES, timestamp_digits, 9, 10, "at most 9"),
    Case("digits of event time", TYPES, event_time_digits, 3, 4, r"TIMESTAMP\(3\)"),
    Case("digits of TIME", TYPES, time_digits, 3, 4, None),
    Case("job name", "no limit", job_name, 256, 100_000, None),
    Case("parallelism of SQL", SQL, parallelism, 128, 129, "parallelism of at most 128"),
    Case("definition in the catalog", SQL, definition, 63 * KIB, 64 * KIB, "65536"),
    Case("name in the catalog", SQL, table_name, 4000, 4097, "4096"),
    Case("bytes of the catalog", SQL, catalog_bytes, 64 * MIB, 65 * MIB, "the limit is 67108864"),
    Case("build side of a runtime filter", "sql/batch.md", runtime_filter, 2_000_000, 2_200_000, None),
    Case("objects in the catalog", SQL, catalog_objects, None, 10_001, "limit of 10000 tables"),
    Case("script of a job", SQL, script, 7 * MIB - KIB, 7 * MIB, "7340032|7 MiB"),
    Case("tables whose join orders are all compared", "sql/optimizer.md", joined_tables, 11, 12, None),
    Case("changed groups of a materialized table", "no page", changed_groups, 120_000, 140_000, None),
]
