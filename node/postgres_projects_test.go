package node

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
)

func attachClientsShop(t *testing.T) attachedShop {
	schema, err := os.ReadFile(pgClients + "shop.sql")
	if err != nil {
		t.Fatal(err)
	}
	return attachShop(t, string(schema))
}

// TestPostgresProjects has dbt and ORMs compare Weir with the database that it attaches.
func TestPostgresProjects(t *testing.T) {
	dir := os.Getenv("WEIR_TEST_PGCLIENTS")
	if dir == "" {
		t.Skip("make test-pgclients runs it")
	}
	a := attachClientsShop(t)
	run := func(name string, args ...string) {
		t.Run(name, func(t *testing.T) {
			for _, port := range []int{a.port, a.Port} {
				args = append(args, fmt.Sprintf("postgresql://weir@127.0.0.1:%d/postgres", port))
			}
			out, err := exec.CommandContext(t.Context(), filepath.Join(dir, "bin", "python"), args...).CombinedOutput()
			if err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
	run("dbt", pgClients+"builds.py") // first, since the others create tables with the names of its sources
	run("django", pgClients+"orms.py", "django")
	run("sqlalchemy", pgClients+"orms.py", "sqlalchemy")
}

func TestPostgresUUIDsAndDerivedKeys(t *testing.T) {
	const ann = "a0000000-0000-0000-0000-000000000001"
	s := attachClientsShop(t).s
	s.expect(`CREATE MATERIALIZED VIEW c AS TABLE shop.customers; CREATE VIEW v AS TABLE c;
		CREATE MATERIALIZED VIEW counts AS SELECT c.id, name, count(*) FROM c JOIN shop.orders ON c.id = customer_id GROUP BY c.id`, "")
	s.await("SELECT name, max(count) FROM c JOIN (SELECT id AS k, count FROM counts) n ON k = id GROUP BY id ORDER BY 1", "Ann|15 Bob|16")
	s.expect("SELECT data_type FROM information_schema.columns WHERE column_name = 'id'", "uuid uuid uuid")
	for query, want := range map[string]uint32{
		"SELECT id FROM c WHERE id = $1":                                                        pgtype.UUIDOID,
		"SELECT id FROM v WHERE id = $1::uuid":                                                  pgtype.UUIDOID,
		"SELECT id FROM shop.shop.customers WHERE id = $1":                                      pgtype.UUIDOID,
		"SELECT max(id::text) FROM c WHERE id = $1":                                             pgtype.TextOID,
		"SELECT id::text FROM c WHERE id = $1":                                                  pgtype.TextOID,
		"SELECT id::text FROM c WHERE id = $1 GROUP BY id::text":                                pgtype.TextOID,
		"SELECT id::text FROM (SELECT id FROM c WHERE id = $1) s UNION SELECT 'all' ORDER BY 1": pgtype.TextOID,
	} {
		rows, err := s.Query(t.Context(), query, ann)
		if err != nil {
			t.Fatal(err)
		}
		var oid uint32
		got, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (string, error) {
			oid = r.FieldDescriptions()[0].DataTypeOID
			return pgx.RowTo[string](r)
		})
		if err != nil || oid != want || got[0] != ann {
			t.Errorf("%s: got %v of type %d, %v", query, got, oid, err)
		}
	}
}

func TestPostgresViewWithUnreadColumns(t *testing.T) {
	s := attachClientsShop(t).s
	s.expect(`CREATE VIEW staged AS SELECT id, state, cents FROM shop.orders;
		CREATE MATERIALIZED VIEW total AS SELECT sum(cents) FROM staged`, "")
	s.await("TABLE total", "18352")
}

func TestAddressesReachClientsWithTheirType(t *testing.T) {
	a := attachShop(t, `CREATE TABLE t (id int PRIMARY KEY, ip inet, net cidr);
		INSERT INTO t VALUES (1, '10.0.0.9', '10.0.0.0/8'), (2, '2001:db8::1/64', '::ffff:1.2.3.0/120'), (3, NULL, NULL)`)
	a.create("m", "TABLE shop.public.t", "")
	a.s.await("SELECT count(*) FROM m", "3")
	a.s.expect("SELECT data_type FROM information_schema.columns WHERE table_name = 'm' ORDER BY 1", "cidr inet integer")
	for _, table := range []string{"m", "shop.public.t"} {
		for id, want := range map[int]string{
			1: "10.0.0.9/32 10.0.0.0/8", 2: "2001:db8::1/64 ::ffff:1.2.3.0/120", 3: "invalid Prefix invalid Prefix",
		} {
			var ip, net netip.Prefix // pgx asks for the binary format
			err := a.s.QueryRow(t.Context(), "SELECT ip, net FROM "+table+" WHERE id = $1", id).Scan(&ip, &net)
			if got := ip.String() + " " + net.String(); err != nil || got != want {
				t.Errorf("row %d of %s: got %s, %v; want %s", id, table, got, err, want)
			}
		}
	}
}
