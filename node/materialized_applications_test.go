package node

import (
	"fmt"
	"testing"
)

// These kinds of views are common in the schemas of applications. Each has one column v, and must equal the source's.
func TestViewsOfApplications(t *testing.T) {
	const view = "CREATE VIEW open_places AS SELECT id, token, note FROM places WHERE closed IS NULL"
	a := attachShop(t, `CREATE EXTENSION ltree;
		CREATE TABLE places (id int PRIMARY KEY, path ltree, token uuid, note text, rent numeric(40,15), opened timestamp, closed timestamp);
		INSERT INTO places SELECT n, text2ltree('a' || repeat('.b', n)), md5(n::text)::uuid, 'x', n / 7.0, '2020-01-01'
			FROM generate_series(1, 4) n;
		UPDATE places SET closed = '2020-02-03 04:05' WHERE id = 1;`+view)
	a.s.expect(view, "")
	queries := []string{
		"SELECT id AS v FROM open_places", // the copy lacks columns of the view
		"SELECT c.id * 10 + p.id AS v FROM places c JOIN places p ON p.path OPERATOR(public.=) public.subpath(c.path, 0, -1)",
		"SELECT to_json(ARRAY(SELECT token FROM places c WHERE c.id > p.id ORDER BY c.id)) AS v FROM places p",
		"SELECT round(sum(rent / 3) / 7, 2) AS v FROM places",
		"SELECT max(closed) - min(opened) AS v FROM places",
	}
	for i, query := range queries {
		a.s.expect(fmt.Sprintf("CREATE MATERIALIZED VIEW v%d AS %s", i, query), "")
	}
	for _, change := range []string{"SELECT", "DELETE FROM places WHERE id = 1; UPDATE places SET closed = '2019-12-30 01:00' WHERE id = 2"} {
		a.exec(change)
		for i, query := range queries {
			const listed = `SELECT string_agg(v::text, ';' ORDER BY v::text COLLATE "C") FROM `
			a.s.await(fmt.Sprint(listed, "v", i), a.ask(listed+"("+query+") q"))
		}
	}
	a.s.expect("CREATE MATERIALIZED VIEW sorted AS SELECT max(subpath(path, 1)) FROM places", "!ltree")
}

func TestKeysOfAnHstore(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE EXTENSION hstore; CREATE TABLE d.t (id int PRIMARY KEY, k text, h hstore);
		INSERT INTO d.t VALUES (1, 'a', 'a=>1, b=>NULL'), (2, 'b', 'b=>NULL'), (3, NULL, ''), (4, 'a', NULL),
			(5, 'q"\', hstore(ARRAY['q"\', 'x"=>"y', '', '"a"=>"7", ']))`)
	f.follow("SELECT id, h -> k AS v, (h OPERATOR(public.->) 'a')::int AS a, (h ? k)::text AS has, h -> '' AS e FROM d.t")
	f.follow("SELECT count(*) AS n, h -> 'a' AS a FROM (SELECT h FROM d.t) s WHERE h OPERATOR(public.?) 'a' GROUP BY 2")
	f.s.expect("CREATE VIEW plain AS SELECT h -> 'a' AS a FROM d.t WHERE id = 1; TABLE plain", "1")
	f.after("UPDATE d.t SET h = 'a=>1' WHERE id = 3")
	f.s.expect("SELECT k -> 'a' FROM src.d.t", "!->")
	f.s.expect("SELECT h -> ARRAY['a'] FROM src.d.t", "!only for one key")
	f.s.expect("SELECT h || 'a=>2' FROM src.d.t", "!the source's type hstore")
	f.s.expect("SELECT d.total(id) FROM src.d.t GROUP BY k", "!function d.total does not exist")
}

func TestATableWithAChildIsRefused(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY); CREATE TABLE d.parent (id int PRIMARY KEY); CREATE TABLE d.child () INHERITS (d.parent);
		INSERT INTO d.t VALUES (1)`)
	f.follow("SELECT id FROM d.t")
	f.s.expect("CREATE MATERIALIZED VIEW family AS SELECT id FROM d.parent", "!d.child inherits from d.parent")
	f.after("INSERT INTO d.t VALUES (2)")
}
