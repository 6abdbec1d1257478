CREATE TEMPORARY TABLE sink (category STRING, status STRING, purchases BIGINT, total DECIMAL(38, 2), largest INT,
  PRIMARY KEY (category, status) NOT ENFORCED)
  WITH (${changelog});
INSERT INTO sink
SELECT COALESCE(d.category, 'none'), COALESCE(p.status, 'none'), COUNT(*), SUM(d.price * p.quantity), MAX(p.quantity)
FROM purchases p JOIN products d ON p.product_id = d.id GROUP BY COALESCE(d.category, 'none'), COALESCE(p.status, 'none');
