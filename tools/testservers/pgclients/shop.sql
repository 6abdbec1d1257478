-- The PostgreSQL database that the tests of dbt, Django and SQLAlchemy attach.
CREATE SCHEMA shop;

CREATE TABLE shop.customers (id uuid PRIMARY KEY, name varchar(40) NOT NULL, profile jsonb);
INSERT INTO shop.customers VALUES
  ('a0000000-0000-0000-0000-000000000001', 'Ann', '{"tier": "gold", "age": 41, "tags": ["a", "b"], "home": {"city": "Oslo"}}'),
  ('a0000000-0000-0000-0000-000000000002', 'Bob', '{"tier": "plain", "age": 9}'),
  ('a0000000-0000-0000-0000-000000000003', 'Cy', NULL);

CREATE TABLE shop.orders (id int PRIMARY KEY, customer_id uuid, state text, cents int, price numeric(10, 2), placed timestamptz);
INSERT INTO shop.orders
SELECT n, ('a0000000-0000-0000-0000-00000000000' || 1 + n % 2)::uuid, (ARRAY['n', 'p', 'r'])[1 + n % 3], n * 37, n * 0.37,
  timestamptz '2026-01-01 10:00Z' + n * interval '50 hours'
FROM generate_series(1, 31) n;
