UPDATE items SET stock = 30 WHERE id = 3;
DELETE FROM items WHERE id = 4;
INSERT INTO items VALUES (5, 'bag', 5.25, '2026-05-05', 50);
DELETE FROM notes WHERE body = 'brief';
DELETE FROM shard_1 WHERE id = 2;
INSERT INTO shard_1 VALUES (5, 50);
