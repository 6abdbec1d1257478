package node

import "testing"

// PostgreSQL computes the columns of a subquery only for the rows that the outer query keeps.
func TestADivisionDoesNotFailForRowsThatAreDropped(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, a int, b int); CREATE TABLE d.chosen (id int PRIMARY KEY, k int);
		INSERT INTO d.t VALUES (1, 6, 3), (2, 5, 0), (3, 8, 2); INSERT INTO d.chosen VALUES (1, 3), (3, 1)`)
	const ratios = "(SELECT id, b, a / b AS q, a::float8 / b AS r FROM d.t) u"
	for _, query := range []string{
		"SELECT id, q, r FROM " + ratios + " WHERE b <> 0",
		"SELECT u.id, q, k FROM " + ratios + " JOIN d.chosen c ON c.id = u.id AND k < u.id + 3",
		"SELECT c.id, q, r FROM d.chosen c JOIN " + ratios + " ON c.id = u.id JOIN d.chosen e ON e.id = c.k",
		"SELECT id, q FROM (SELECT id, a / (b + 1) AS q FROM d.t) u JOIN (SELECT k, 6 / id AS p FROM d.chosen) c ON q = p",
	} {
		f.follow(query)
	}
	f.after("UPDATE d.t SET a = a + 4", "INSERT INTO d.t VALUES (4, 1, 0)", "DELETE FROM d.chosen WHERE id = 3",
		"UPDATE d.t SET b = 0 WHERE id = 3", "UPDATE d.t SET b = 1 WHERE id = 2; INSERT INTO d.chosen VALUES (2, 1)")
}
