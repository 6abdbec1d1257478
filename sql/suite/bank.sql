-- Changelogs whose second half retracts rows of the first. holdings has no key, and has duplicate rows.
CREATE TABLE accounts (id INT, owner STRING, branch STRING, balance INT, PRIMARY KEY (id) NOT ENFORCED)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/accounts.json', 'format' = 'debezium-json');

CREATE TABLE branches (code STRING, region STRING, fee INT, PRIMARY KEY (code) NOT ENFORCED)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/branches.json', 'format' = 'debezium-json');

CREATE TABLE holdings (account INT, asset STRING, units INT)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/holdings.json', 'format' = 'debezium-json');

CREATE TABLE transfers (id INT, src INT, dst INT, amount INT)
WITH ('connector' = 'filesystem', 'path' = '${DIR}/transfers.csv', 'format' = 'csv', 'csv.null-literal' = '');
