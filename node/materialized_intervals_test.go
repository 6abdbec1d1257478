package node

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgtype"
)

func TestIntervalsAndDocumentsAreMaintained(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TYPE mood AS ENUM ('sad', 'glad');
		CREATE TABLE d.v (id int PRIMARY KEY, k int, span interval(3), doc jsonb, ref uuid DEFAULT gen_random_uuid(), m mood DEFAULT 'glad');
		INSERT INTO d.v VALUES (1, 1, '1 day', '1'), (2, 1, '24 hours', '1.0'), (3, 2, '-1 mon +3 days 00:00:00.5', '[1]'), (4, 3, NULL, NULL)`)
	all := f.follow("SELECT * FROM d.v")
	f.follow("SELECT k, sum(span) AS s, avg(span) AS a, extract(epoch FROM max(span))::int AS m, " +
		"count(DISTINCT span) AS n FROM d.v GROUP BY k")
	f.follow("SELECT min(id) AS id, count(*) AS n FROM d.v GROUP BY doc")
	f.follow("SELECT min(id) AS id, extract(epoch FROM span)::int AS seconds FROM d.v WHERE span < '2 days' GROUP BY span")
	f.after("INSERT INTO d.v VALUES (5, 2, '2 years -04:00', '[1.00]')", "DELETE FROM d.v WHERE id = 1", "UPDATE d.v SET span = -span, k = 3")

	rows, err := f.s.Query(t.Context(), "SELECT span, ref::uuid, ARRAY[ref] FROM "+all+" WHERE id = 2 AND m = $1::mood", "glad")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	var oids []uint32
	for _, field := range rows.FieldDescriptions() {
		oids = append(oids, field.DataTypeOID)
	}
	if want := []uint32{pgtype.IntervalOID, pgtype.UUIDOID, pgtype.UUIDArrayOID}; !rows.Next() || fmt.Sprint(oids) != fmt.Sprint(want) {
		t.Errorf("the types are %v, want %v: %v", oids, want, rows.Err())
	}
}

func TestSettingsOfTheSourceChangeNoText(t *testing.T) {
	f := followSource(t, false, "")
	f.exec("ALTER DATABASE postgres SET IntervalStyle = iso_8601; CREATE TABLE d.v (id int PRIMARY KEY, span interval, stay tstzrange)")
	f.exec("INSERT INTO d.v VALUES (1, '-3 days 2 hours'), (2, '1000000 years')")
	f.s.expect("CREATE MATERIALIZED VIEW m AS SELECT id, span, span::text AS t FROM src.d.v WHERE span IS NOT NULL", "")
	f.exec("INSERT INTO d.v VALUES (3, '1 mon')")
	f.s.await("SELECT t FROM m ORDER BY id", "-3 days +02:00:00 1000000 years 1 mon")
	f.s.expect("SELECT extract(day FROM span), (SELECT count(span) FROM m) FROM src.d.v WHERE id = 1", "-3|3")
	f.s.expect("SET TIME ZONE 'Europe/Paris'; SELECT stay::text FROM src.d.v", "!another time zone than UTC")
}
