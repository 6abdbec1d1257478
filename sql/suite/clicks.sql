-- Tables with event time. Rows are out of order, but none is late, and no two rows of a table have the same time.
CREATE TABLE clicks (id INT, uid STRING, page STRING, ms INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/clicks.csv', 'format' = 'csv', 'csv.null-literal' = '');

CREATE TABLE buys (id INT, uid STRING, amount INT, cur STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/buys.csv', 'format' = 'csv', 'csv.null-literal' = '');

CREATE TABLE ticks (sym STRING, price INT, qty INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/ticks.csv', 'format' = 'csv', 'csv.null-literal' = '');

CREATE TABLE rates (cur STRING, rate INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND, PRIMARY KEY (cur) NOT ENFORCED)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/rates.json', 'format' = 'debezium-json');
