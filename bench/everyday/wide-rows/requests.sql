CREATE TEMPORARY TABLE sink (client STRING, ts TIMESTAMP(3), verb STRING, route STRING, topic STRING, status INT, sent BIGINT)
  WITH (${sink});
INSERT INTO sink
SELECT client, TO_TIMESTAMP(stamp, 'dd/MMM/yyyy:HH:mm:ss'), verb, REGEXP_REPLACE(target, '/\d+', '/:id'),
  STR_TO_MAP(arguments, '&', '=')['view'], CAST(status AS INT), CAST(sent AS BIGINT)
FROM (SELECT
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 1) AS client,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 2) AS stamp,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 3) AS verb,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 4) AS target,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 5) AS arguments,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 6) AS status,
  REGEXP_EXTRACT(line, '^(\S+) \[([^\]]+)\] "(\w+) ([^ ?]+)\?(\S*) [^"]*" (\d{3}) (\d+)', 7) AS sent
  FROM gateway);
