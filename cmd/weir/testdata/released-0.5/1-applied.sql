CREATE TABLE items (id integer PRIMARY KEY, name varchar(20), price numeric(6, 2), made date, gone integer);
INSERT INTO items VALUES (1, 'pen', 1.25, '2024-02-29', 0), (2, 'ink', 2.25, NULL, 0), (3, 'pad', 3.25, '1999-12-31', 0),
  (6, 'cap', 6.25, '2001-01-01', 0);
CREATE TABLE notes (body varchar(20));
ALTER TABLE notes REPLICA IDENTITY FULL;
INSERT INTO notes VALUES ('equal'), ('equal'), ('equal'), ('old');
CREATE TABLE shard_1 (id integer PRIMARY KEY, n integer);
CREATE TABLE shard_2 (id integer PRIMARY KEY, n integer);
INSERT INTO shard_1 VALUES (1, 10), (2, 20);
INSERT INTO shard_2 VALUES (3, 30);
