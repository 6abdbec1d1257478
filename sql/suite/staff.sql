-- Append-only tables with NULLs, ties, duplicate rows, and keys without a partner.
CREATE TABLE depts (id INT, name STRING, parent INT, budget DECIMAL(10, 2), city STRING)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/depts.csv', 'format' = 'csv', 'csv.null-literal' = '');

CREATE TABLE emps (id INT, name STRING, dept INT, boss INT, salary INT, bonus INT, hired DATE, remote BOOLEAN)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/emps.csv', 'format' = 'csv', 'csv.null-literal' = '');

CREATE TABLE tasks (emp INT, project STRING, effort INT)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/tasks.csv', 'format' = 'csv', 'csv.null-literal' = '');
