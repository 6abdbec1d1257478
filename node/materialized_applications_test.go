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

func TestCastsToAnEnumThatNoColumnHas(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TYPE d.size AS ENUM ('small', 'large'); CREATE TABLE d.t (id int PRIMARY KEY, s text);
		INSERT INTO d.t VALUES (1, 'large'), (2, 'small'), (3, NULL)`)
	f.follow("SELECT id, s::d.size AS size, (s::d.size < 'large'::d.size)::text AS less FROM d.t")
	f.follow("SELECT max(size) AS most FROM (SELECT s::d.size AS size FROM d.t) u WHERE size <> 'large'::d.size OR size IS NOT NULL")
	f.after("UPDATE d.t SET s = 'small'")
	f.s.expect("SELECT id FROM m0 WHERE size = 'tiny'", "!invalid input value for enum size")
	f.s.expect("SELECT count(*) FROM m0 WHERE (size || '')::d.size = 'small'", "3")
	f.s.expect("SELECT (s || '!')::d.size FROM src.d.t", "!invalid input value for enum size")
	f.s.expect("SELECT s::d.shape FROM src.d.t", "!the type shape is not supported")
}

func TestRangesAndAddressesOfASource(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, day date, stay daterange, open tstzrange, ip inet, ips inet[]);
		INSERT INTO d.t VALUES (1, '2020-01-05', '[2020-01-01,2020-01-05]', '[2020-01-01 10:00Z,)', '10.0.0.1', '{10.0.0.0/8,::1}'),
			(2, '2020-01-05', 'empty', '(,2020-01-01 10:00Z)', '10.0.0.2/24', NULL), (3, NULL, NULL, NULL, NULL, '{}')`)
	f.follow("SELECT id, lower(stay)::text AS l, (stay @> day)::text AS c, (stay && daterange(day, NULL))::text AS o FROM d.t")
	f.follow("SELECT a.id * 10 + b.id AS pair FROM d.t a JOIN d.t b ON a.open && b.open AND NOT isempty(a.stay)")
	f.follow("SELECT id, host(ip) AS h, jsonb_build_object('ip', ip, 'all', ips, 'stay', stay)::text AS j, concat(ip, '!') AS c FROM d.t")
	f.s.expect("CREATE VIEW plain AS SELECT id FROM d.t WHERE stay @> day AND upper(stay) > day; TABLE plain", "1")
	f.after("UPDATE d.t SET stay = '(,)', open = '(,2020-01-01 10:00Z]' WHERE id = 2")
	f.s.expect("SELECT upper(coalesce(stay, stay)) FROM src.d.t", "!the source's type daterange")
	f.s.expect("SELECT to_jsonb(open) FROM src.d.t", "!the source's type tstzrange")
}

func TestGroupsOfATSVector(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, v tsvector);
		INSERT INTO d.t VALUES (1, 'a:1 b'), (2, 'b a:1'), (3, 'a:2 b'), (4, 'a:1A b')`)
	f.follow("SELECT min(id) AS id, count(*) AS n FROM d.t GROUP BY v")
	f.after("UPDATE d.t SET v = 'b a:2' WHERE id = 1")
}

func TestWholeRowsOfASource(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, name text); CREATE TABLE d.u (id int PRIMARY KEY, owner int, note text, day date);
		INSERT INTO d.t VALUES (1, 'a'), (2, NULL); INSERT INTO d.u VALUES (1, 1, 'x', '2020-01-01'), (2, 1, NULL, NULL)`)
	const joined = " FROM d.t LEFT JOIN d.u ON owner = t.id GROUP BY t.id"
	f.follow("SELECT t.id, count(u.*) AS n" + joined)
	f.follow("SELECT to_jsonb(t)::text AS t, jsonb_agg(u ORDER BY u.id)::text AS us" + joined)
	f.follow("SELECT id, (SELECT jsonb_agg(row_to_json(u.*) ORDER BY id) FROM d.u WHERE owner = t.id)::text AS us FROM d.t")
	f.follow("SELECT r.* FROM d.u, jsonb_to_record(jsonb_build_object('a', note)) r (a text)")
	f.after("UPDATE d.u SET owner = 2, note = 'y' WHERE id = 1; DELETE FROM d.u WHERE id = 2")
}

func TestATableWithAChildIsRefused(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY); CREATE TABLE d.parent (id int PRIMARY KEY); CREATE TABLE d.child () INHERITS (d.parent);
		INSERT INTO d.t VALUES (1)`)
	f.follow("SELECT id FROM d.t")
	f.s.expect("CREATE MATERIALIZED VIEW family AS SELECT id FROM d.parent", "!d.child inherits from d.parent")
	f.after("INSERT INTO d.t VALUES (2)")
}
