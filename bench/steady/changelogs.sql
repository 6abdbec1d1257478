CREATE TABLE orders (number INT, id STRING, account INT, product INT, PRIMARY KEY (number) NOT ENFORCED)
WITH ($kafka, 'topic' = '$prefix-orders', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE accounts (number INT, name STRING, PRIMARY KEY (number) NOT ENFORCED)
WITH ($kafka, 'topic' = '$prefix-accounts', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE products (number INT, name STRING, PRIMARY KEY (number) NOT ENFORCED)
WITH ($kafka, 'topic' = '$prefix-products', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '$prefix');

CREATE TABLE clean (id STRING, account STRING, product STRING) WITH ($kafka, 'topic' = '$prefix-clean');

INSERT INTO clean SELECT o.id, a.name, p.name
FROM orders o JOIN accounts a ON o.account = a.number JOIN products p ON o.product = p.number
