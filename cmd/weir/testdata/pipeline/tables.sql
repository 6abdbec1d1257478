-- Beside those of pgbench.
ALTER TABLE pgbench_history REPLICA IDENTITY FULL;

CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE typed (
  id uuid PRIMARY KEY, flag boolean, one_bit bit(1), bits varbit, small smallint, whole integer, big bigint, single real,
  double double precision, price numeric(12, 2), wide numeric(38, 10), unbounded numeric, fixed char(5), short varchar(20), long text,
  bytes bytea, day date, clock time, zoned_clock timetz, local timestamp(3), instant timestamptz, span interval, document jsonb,
  address inet, feeling mood, numbers integer[], words text[], prices numeric(6, 2)[], cash money, place point, period int4range);
CREATE FUNCTION typed_row(n integer) RETURNS typed LANGUAGE sql AS $$
  SELECT md5((n % 40)::text)::uuid, n % 2 = 0, (n % 2)::bit(1), n::bit(12)::varbit, -n % 32768, n, n * 10000000000, n / 4.0, n / 7.0, n / 3.0,
    -1e27 - n / 7.0, 1e45 + n / 9.0, 'ab', 'é' || n, E'line\n"quote" \\ 😀' || n, decode('00ff' || md5(n::text), 'hex'),
    date '1969-12-01' + n, time '01:02:03.456789' + n * interval '1 s', timetz '04:05:06+02', timestamp '1900-01-01 00:00:00.123' + n * interval '1 d',
    timestamptz '2024-03-31 01:59:59.999999+01' + n * interval '1 us', n * interval '1 month 2 days 3 s', jsonb_build_object('n', n),
    '10.0.0.0/8'::inet, 'glad'::mood, ARRAY[n, NULL], ARRAY['a,b', '', 'NULL', NULL], ARRAY[1.5, NULL]::numeric(6, 2)[], n::money, point(n, 1),
    int4range(0, n + 1) $$;
INSERT INTO typed SELECT (typed_row(n)).* FROM generate_series(0, 29) n;
INSERT INTO typed (id) VALUES ('00000000-0000-0000-0000-000000000000');
INSERT INTO typed (id, single, double, long, bytes, numbers) VALUES ('ffffffff-0000-0000-0000-000000000000', 'NaN', '-Infinity', '', '', '{}');

CREATE TABLE "Stock Level" (region text, day date, item numeric(6, 1), amount integer NOT NULL, PRIMARY KEY (region, day, item));
INSERT INTO "Stock Level" SELECT 'région ' || n % 5, date '2024-01-01' + n % 3, n, 0 FROM generate_series(0, 99) n;

-- Its body is stored out of line, so the log lacks it when only reads changes.
CREATE TABLE articles (title text PRIMARY KEY, reads integer, body text);
ALTER TABLE articles ALTER body SET STORAGE EXTERNAL;
INSERT INTO articles SELECT 'title ' || n, 0, repeat(md5(n::text), 400) FROM generate_series(0, 19) n;

CREATE TABLE visits (page integer, seconds integer);
ALTER TABLE visits REPLICA IDENTITY FULL;

CREATE TABLE notes (id integer PRIMARY KEY, note text);
INSERT INTO notes SELECT n, 'note ' || n FROM generate_series(1, 50) n;

CREATE TABLE changing (id integer PRIMARY KEY, counter integer, doomed text, old_name text);
INSERT INTO changing SELECT n, 0, 'doomed', 'name ' || n FROM generate_series(0, 199) n;
