-- join
SELECT o.id, o.cents, s.region FROM orders o JOIN shops s ON o.shop = s.id;
-- left_join
SELECT o.id, s.region FROM orders o LEFT JOIN shops s ON o.shop = s.id;
-- full_join
SELECT o.id, s.region FROM shops s FULL JOIN orders o ON o.shop = s.id;
-- selective_chain
SELECT o.id, f.reason, s.sold FROM refunds f JOIN orders o ON f.id = o.id JOIN shops s ON o.shop = s.id;
-- star
SELECT o.id, s.region, c.shop FROM orders o JOIN shops s ON o.shop = s.id JOIN customers c ON o.customer = c.id;
-- sum_over_join
SELECT s.id, s.sold, SUM(o.cents) FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.id, s.sold;
-- count_over_left_join
SELECT s.id, s.sold, COUNT(o.id), MAX(o.cents) FROM shops s LEFT JOIN orders o ON o.shop = s.id GROUP BY s.id, s.sold;
-- exists_small
SELECT id FROM orders o WHERE EXISTS (SELECT 1 FROM shops s WHERE s.id = o.shop AND s.sold >= 0);
-- exists_large
SELECT id, sold FROM shops s WHERE EXISTS (SELECT 1 FROM orders o WHERE s.id = o.shop);
-- not_exists
SELECT id FROM orders o WHERE NOT EXISTS (SELECT 1 FROM shops s WHERE s.id = o.shop AND s.region = 0);
-- above_average
SELECT id FROM orders WHERE cents > (SELECT AVG(cents) * 1.9 FROM orders);
-- above_average_of_shop
SELECT id FROM orders o WHERE cents > (SELECT AVG(cents) * 1.9 FROM orders p WHERE p.shop = o.shop);
-- equal_to_maximum
SELECT id FROM orders WHERE cents = (SELECT MAX(cents) FROM orders);
-- not_in
SELECT id FROM customers WHERE id NOT IN (SELECT customer FROM orders);
-- band
SELECT o.id, b.id FROM orders o JOIN bands b ON o.cents BETWEEN b.low AND b.high;
-- inequality
SELECT o.id FROM orders o JOIN shops s ON o.shop = s.id AND o.id > s.sold - 5;
-- exists_with_inequality
SELECT id FROM orders o WHERE NOT EXISTS (SELECT 1 FROM orders p WHERE p.shop = o.shop AND p.cents > o.cents);
-- scalar_in_select
SELECT id, sold, (SELECT COUNT(*) FROM orders o WHERE o.shop = s.id) FROM shops s;
-- totals
SELECT shop, COUNT(*), SUM(cents), MIN(cents), MAX(cents) FROM orders GROUP BY shop;
-- distinct_aggregates
SELECT shop, COUNT(DISTINCT cents), SUM(DISTINCT id) FROM orders GROUP BY shop;
-- median
SELECT shop, PERCENTILE(cents, 0.5) FROM orders GROUP BY shop;
-- rollup
SELECT shop, customer, COUNT(*) FROM orders GROUP BY ROLLUP (shop, customer);
-- distinct
SELECT DISTINCT shop, customer FROM orders;
-- except
SELECT id FROM customers EXCEPT SELECT customer FROM orders;
-- intersect_all
SELECT shop FROM customers INTERSECT ALL SELECT shop FROM orders;
-- limit
SELECT id FROM orders ORDER BY cents DESC, id LIMIT 10;
-- top_n
SELECT id, n FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY shop ORDER BY cents DESC, id) AS n FROM orders) WHERE n <= 3;
-- top_ranks
SELECT id FROM (SELECT id, RANK() OVER (PARTITION BY shop ORDER BY cents DESC) AS n FROM orders) WHERE n <= 3;
-- newest
SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY shop ORDER BY id DESC) AS n FROM orders) WHERE n = 1;
-- row_number
SELECT id, ROW_NUMBER() OVER (ORDER BY id) FROM orders;
-- running_sum
SELECT id, SUM(cents) OVER (PARTITION BY shop ORDER BY id) FROM orders;
-- running_maximum
SELECT id, MAX(cents) OVER (PARTITION BY shop ORDER BY id) FROM orders;
-- moving_sum
SELECT id, SUM(cents) OVER (PARTITION BY shop ORDER BY id ROWS BETWEEN 3 PRECEDING AND CURRENT ROW) FROM orders;
-- centered_sum
POSTGRES (SELECT id, SUM(cents) OVER (PARTITION BY shop ORDER BY id ROWS BETWEEN 2 PRECEDING AND 2 FOLLOWING) FROM orders);
-- lag
SELECT id, LAG(cents) OVER (PARTITION BY shop ORDER BY id) FROM orders;
-- lead
POSTGRES (SELECT id, LEAD(cents) OVER (PARTITION BY shop ORDER BY id) FROM orders);
-- dense_rank
SELECT id, DENSE_RANK() OVER (PARTITION BY shop ORDER BY id) FROM orders;
-- maximum_of_partition
SELECT id, MAX(cents) OVER (PARTITION BY shop) FROM orders;
-- arbitrary_condition: grows, because no index orders rows by an expression of both sides
SELECT o.id FROM orders o JOIN shops s ON o.shop = s.id AND ABS(o.id - s.sold) < 5;
-- sum_below_average
SELECT SUM(cents) FROM orders o WHERE cents < (SELECT 0.2 * AVG(cents) FROM orders p WHERE p.shop = o.shop);
-- above_floating_average
SELECT id FROM orders WHERE CAST(cents AS DOUBLE) / 2 >= (SELECT CAST(SUM(cents) AS DOUBLE) / COUNT(*) / 2 FROM orders);
-- near_average
SELECT id FROM orders, (SELECT AVG(cents) AS mean FROM orders) WHERE cents BETWEEN mean * 0.9 AND mean * 1.1;
-- large_customers
SELECT customer, SUM(cents) FROM orders GROUP BY customer HAVING SUM(cents) > (SELECT AVG(cents) * 3 FROM orders);
-- latest_with_scalar
SELECT id, newest FROM (SELECT id, (SELECT MAX(id) FROM orders) AS newest FROM orders) WHERE id > newest - 3;
-- above_count_of_shop
SELECT id FROM orders o WHERE id > (SELECT COUNT(*) FROM orders p WHERE p.shop = o.shop);
-- neighbours
SELECT o.id, p.id FROM (SELECT * FROM orders WHERE id < 200) o
LEFT JOIN orders p ON o.shop = p.shop AND p.id BETWEEN o.id + 1 AND o.id + 2;
-- exists_moving_bound
SELECT id FROM orders o WHERE EXISTS (SELECT 1 FROM shops s WHERE s.id = o.shop AND o.id < s.sold / 2);
-- exists_both_large
SELECT id FROM orders o WHERE EXISTS (SELECT 1 FROM customers c WHERE c.shop = o.shop);
-- scalar_with_two_readers: grows, because one order cannot serve the filters of several readers
WITH t AS (SELECT id, cents, (SELECT AVG(cents) FROM orders) AS mean FROM orders)
SELECT id FROM t WHERE cents > mean * 1.9 UNION ALL SELECT id FROM t WHERE cents < mean * 0.1;
-- several_percentiles
SELECT shop, PERCENTILE(cents, 0.1), PERCENTILE(cents, 0.99, 2) FROM orders GROUP BY shop;
-- ordered_ends
SELECT shop, FIRST_VALUE(id ORDER BY cents), LAST_VALUE(cents ORDER BY id) FROM orders GROUP BY shop;
-- offset_without_limit
SELECT id FROM orders ORDER BY cents, id OFFSET 10 ROWS;
-- rank_of_all
SELECT id, RANK() OVER (PARTITION BY shop ORDER BY id) FROM orders;
-- moving_maximum
SELECT id, MAX(cents) OVER (PARTITION BY shop ORDER BY cents, id ROWS 5 PRECEDING) FROM orders;
-- sum_by_attribute
SELECT s.sold, COUNT(*), SUM(o.cents), MIN(o.cents) FROM orders o LEFT JOIN shops s ON o.shop = s.id GROUP BY s.sold;
-- average_over_join
SELECT s.id, s.sold, AVG(o.cents), COUNT(DISTINCT o.customer) FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.id, s.sold;
-- sum_over_two_joins
SELECT b.low, s.sold, SUM(o.cents) FROM orders o JOIN shops s ON o.shop = s.id LEFT JOIN bands b ON s.region = b.id GROUP BY b.low, s.sold;
-- counts_over_two_joins
SELECT b.low, COUNT(*), MIN(o.cents), SUM(o.cents * s.sold) FROM orders o JOIN shops s ON o.shop = s.id JOIN bands b ON s.region = b.id
GROUP BY b.low;
-- sum_of_product
SELECT s.id, SUM(o.cents * s.sold) FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.id;
-- sum_of_both_sides: grows, because of the aggregates that read both inputs, only a sum of products can precede their join
SELECT s.id, SUM(GREATEST(o.cents, s.sold)) FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.id;
-- above_average_of_partition
SELECT id FROM (SELECT id, cents, AVG(cents) OVER (PARTITION BY shop) AS mean FROM orders) WHERE cents > mean * 1.9;
-- newest_of_partition
SELECT id FROM (SELECT id, MAX(id) OVER (PARTITION BY shop) AS newest FROM orders) WHERE id = newest;
-- extremes_of_all
SELECT id, MIN(cents) OVER (), MAX(cents) OVER (PARTITION BY shop) FROM orders;
-- share_of_partition: grows, because a division might fail for a transient row of a join
SELECT id, cents * 100 / SUM(cents) OVER (PARTITION BY shop) FROM orders;
-- total_of_shop
SELECT o.id, total FROM orders o JOIN (SELECT shop, SUM(cents) AS total FROM orders GROUP BY shop) t ON o.shop = t.shop;
-- rest_of_partition: grows, because a frame that ends with the partition is computed again for all rows
POSTGRES (SELECT id, MAX(cents) OVER (PARTITION BY shop ORDER BY id ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) FROM orders);
-- exists_other: grows, because no index finds the rows that differ
SELECT id FROM orders o WHERE EXISTS (SELECT 1 FROM shops s WHERE s.id = o.shop AND s.sold <> o.id);
-- between_two_scalars
SELECT id FROM orders WHERE cents > (SELECT AVG(cents) + 400000000 FROM orders) AND cents < (SELECT MAX(cents) FROM orders);
-- selected_scalars: grows, because the second join gets all rows when the first scalar changes
SELECT id FROM (SELECT id, cents, (SELECT AVG(cents) FROM orders) AS mean, (SELECT MAX(cents) FROM orders) AS most FROM orders)
WHERE cents - mean > most / 3;
