UPDATE items SET price = 9.75 WHERE id = 1;
DELETE FROM items WHERE id = 2;
ALTER TABLE items ADD stock integer;
ALTER TABLE items RENAME COLUMN name TO title;
ALTER TABLE items DROP gone;
INSERT INTO items VALUES (4, 'box', 4.25, '2025-01-01', 40), (7, 'née', 7.25, '2025-07-07', 70);
DELETE FROM notes WHERE body = 'old';
INSERT INTO notes VALUES ('pending'), ('pending'), ('brief');
INSERT INTO shard_2 VALUES (4, 40);
