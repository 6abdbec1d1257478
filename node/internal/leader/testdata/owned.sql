-- ownership {"owner":"group:billing","jobs":["sql-1"],"earlier-inputs":["orders"]}
CREATE VIEW v AS SELECT 1