//go:build linux

package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// sqlHistory is PostgreSQL, MariaDB or MySQL. The jobs connect as a user who has only the rights that the manual asks for.
//
// Besides the renamed and the dropped tables it has "keyless", "parts" with partitions, "locked", "gaps" whose grants change, and in
// PostgreSQL "large". The name of an added column begins with i for an integer, and otherwise with a key of historyTexts.
type sqlHistory struct {
	*history
	server   *servertest.Database
	db       *sql.DB
	postgres bool
	virtual  bool // PostgreSQL has virtual columns
	// publication is "" if each job creates its own.
	publication string

	conn    *sql.Conn    // of the current step
	states  []tableState // that the current step has led to
	texts   []string     // its statements
	locker  *sql.Conn    // holds the lock of "locked", unless it is nil
	revoked bool
}

const historyColumns = "id INT NOT NULL, k INT NOT NULL DEFAULT 0, v INT, n INT, note TEXT, price DECIMAL(9, 2), day DATE"

// historyTexts has MySQL's character sets, with a value of each. Those of latin1 include bytes that Windows-1252 leaves undefined.
var historyTexts = map[byte]struct{ charset, value string }{
	'l': {"latin1", "_latin1 X'819DE980'"}, 'c': {"cp1251", "'Жёлтый'"}, 'u': {"utf16", "'😀 é'"}, 's': {"sjis", "'表ソ'"},
}

// startPostgres18 starts the server in WEIR_TEST_POSTGRESQL.
func startPostgres18(t *testing.T) *servertest.Database {
	s, bin := servertest.Postgres(t), os.Getenv("WEIR_TEST_POSTGRESQL")+"/bin/"
	s.Kill()
	at := slices.IndexFunc(s.Args, func(arg string) bool { return strings.HasSuffix(arg, "/bin/postgres") })
	s.Args[at], s.Args[at+2] = bin+"postgres", s.Dir+"/recent"
	command := append(slices.Clone(s.Args[:at]), bin+"initdb", "-A", "trust", "--locale=C", "--no-sync", "-U", "weir", "-D", s.Args[at+2])
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", command, err, out)
	}
	s.Start()
	return s
}

func postgresHistories(server *servertest.Database, virtual bool) func(*history) historySource {
	return func(h *history) historySource {
		s := &sqlHistory{history: h, server: server, postgres: true, virtual: virtual}
		encoding := pickOne(h.rng, "UTF8", "WIN1252")
		s.open("pgx", fmt.Sprintf("postgres://weir@%s/%s?client_encoding=UTF8&default_query_exec_mode=simple_protocol&lock_timeout=%d",
			server.Address, h.name, historyPatience.Milliseconds()),
			"CREATE USER "+h.name+" REPLICATION", fmt.Sprintf("CREATE DATABASE %s OWNER %[1]s ENCODING '%s' TEMPLATE template0", h.name, encoding))
		h.must(s.step(func() error {
			if h.rng.IntN(2) == 0 {
				s.publication = "everything"
				h.must(s.exec("CREATE PUBLICATION everything FOR ALL TABLES"))
			}
			return errors.Join(s.createTables("large"), s.exec("ALTER TABLE keyless_a REPLICA IDENTITY FULL; "+
				"ALTER TABLE s_a REPLICA IDENTITY FULL; ALTER TABLE large_a ALTER note SET STORAGE EXTERNAL; "+
				"REVOKE SELECT ON gaps_a FROM "+h.name), s.grant())
		}))
		return s
	}
}

// mysqlHistories starts a binary of MySQL, or MariaDB for "".
func mysqlHistories(t *testing.T, mysqld string) func(*history) historySource {
	t.Setenv("WEIR_TEST_MYSQLD", mysqld)
	flags := []string{"--log-bin=log", "--binlog-format=ROW", "--server-id=1", "--sync-binlog=1", "--character-set-server=utf8mb4"}
	if mysqld != "" {
		flags = append(flags, "--gtid-mode=ON", "--enforce-gtid-consistency")
	}
	server := servertest.MariaDB(t, flags...)
	return func(h *history) historySource {
		s := &sqlHistory{history: h, server: server}
		s.open("mysql", fmt.Sprintf("root@tcp(%s)/%s?multiStatements=true&lock_wait_timeout=%.0f", server.Address, h.name,
			historyPatience.Seconds()), fmt.Sprintf(`CREATE DATABASE %s; CREATE DATABASE %[1]s_vault; CREATE USER %[1]s@'127.0.0.1';
			GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %[1]s@'127.0.0.1'; GRANT SELECT, LOCK TABLES ON %[1]s.* TO %[1]s@'127.0.0.1'`,
			h.name))
		h.must(s.step(func() error {
			if mysqld != "" {
				h.must(s.exec("GRANT XA_RECOVER_ADMIN ON *.* TO " + s.reader()))
			}
			return errors.Join(s.createTables(), s.exec("GRANT REFERENCES ON "+s.sqlName("gaps_a")+" TO "+s.reader()), s.grant())
		}))
		return s
	}
}

// open runs statements in the server's own database, and connects to the history's.
func (s *sqlHistory) open(driver, dsn string, statements ...string) {
	for _, text := range statements {
		_, err := s.server.DB.Exec(text)
		s.must(err)
	}
	var err error
	s.db, err = sql.Open(driver, dsn)
	s.must(err)
	s.t.Cleanup(func() { s.unlock(); s.db.Close() })
}

// choose returns the text for PostgreSQL or that for MySQL.
func (s *sqlHistory) choose(postgres, mysql string) string {
	if s.postgres {
		return postgres
	}
	return mysql
}

func (s *sqlHistory) reader() string { return s.name + s.choose("", "@'127.0.0.1'") }

// sqlName puts "gaps" into a database of its own in MySQL, which cannot revoke one table of a granted database.
func (s *sqlHistory) sqlName(table string) string {
	if table == "gaps_a" {
		return s.choose("", s.name+"_vault.") + table
	}
	return table
}

func (s *sqlHistory) keys(job string, excluded []string) (source, sections string) {
	schema := s.name + s.choose(".public.", "(_vault)?.")
	source = fmt.Sprintf(`type: %s, hostname: 127.0.0.1, port: %d, username: %s, password: '', tables: '%s\.*_[ab]'`,
		s.choose("postgres", "mysql"), s.server.Port, s.name, schema)
	if excluded != nil {
		source += fmt.Sprintf(", tables.exclude: '%s%s'", schema, strings.Join(excluded, "|"))
	}
	if s.publication != "" {
		source += ", debezium.publication.name: " + s.publication
	}
	const projection = "transform: [{source-table: public.gaps_a, projection: 'id, k, v, n, note, price, `day`'}]"
	return source + s.choose(", slot.name: "+job, ""), s.choose(projection, "")
}

func (s *sqlHistory) crash() {
	s.unlock()
	s.server.Kill()
	s.server.Start()
	s.db.SetMaxIdleConns(0) // this closes them
	s.db.SetMaxIdleConns(2)
	wait.For(s.t, "the server answers", s.db.Ping)
}

// step runs the statements of one connection, and records their results.
func (s *sqlHistory) step(statements func() error) (err error) {
	if s.conn, err = s.db.Conn(context.Background()); err != nil {
		return err
	}
	s.texts, s.states = nil, nil
	err = statements()
	s.add(s.states...)
	return errors.Join(err, s.conn.Close())
}

func (s *sqlHistory) exec(text string) error {
	s.texts = append(s.texts, text)
	_, err := s.conn.ExecContext(context.Background(), text)
	return err
}

// state returns a table as the current step has left it.
func (s *sqlHistory) state(target string) tableState {
	for _, state := range slices.Backward(s.states) {
		if state.target == target {
			return state
		}
	}
	return s.tables[target].tableState
}

// observe runs a statement, and reads the table that next names.
func (s *sqlHistory) observe(text string, next tableState) (err error) {
	if err = s.exec(text); err == nil && next.name != "" {
		columns := "*"
		if next.target == "gaps" {
			columns = strings.Join(lastingColumns, ", ")
		}
		next.columns, next.rows, err = queryRows(s.conn, "SELECT "+columns+" FROM "+s.sqlName(next.name))
	}
	s.states = append(s.states, next)
	return err
}

func (s *sqlHistory) createTables(more ...string) (err error) {
	for _, target := range slices.Concat([]string{"mark", "keyless", "parts", "locked", "gaps"}, renamedTables, droppedTables, more) {
		err = cmp.Or(err, s.create(target))
	}
	return err
}

const addLowPartition = "CREATE TABLE low PARTITION OF parts_a FOR VALUES FROM (MINVALUE) TO (20)"

// create creates and fills a table. Its keys begin at a multiple of 100 that no earlier table of its target has had.
func (s *sqlHistory) create(target string) error {
	name, rest := target+"_a", ", PRIMARY KEY (id))"
	switch target {
	case "keyless":
		rest = ")"
	case "gaps":
		rest = ", " + withheldColumn + " VARCHAR(9) DEFAULT 'secret'" + rest
	case "parts":
		rest += " PARTITION BY RANGE (id)" + s.choose("; CREATE TABLE rest PARTITION OF parts_a DEFAULT; "+addLowPartition+
			"; ALTER TABLE rest OWNER TO "+s.name+"; ALTER TABLE low OWNER TO "+s.name,
			" (PARTITION low VALUES LESS THAN (20), PARTITION rest VALUES LESS THAN MAXVALUE)")
	}
	text := "CREATE TABLE " + s.sqlName(name) + " (" + historyColumns + rest + s.choose("; ALTER TABLE "+name+" OWNER TO "+s.name, "")
	complete := s.round > 0 && (!s.postgres || s.publication != "")
	s.bases[target] = 100 * s.record.version
	if s.round == 0 {
		s.bases[target] = 0
	}
	if err := s.observe(text, tableState{target: target, name: name, ddl: true, complete: complete}); err != nil {
		return err
	}
	return s.observe(s.insert(target, s.nextVersion(), 0, 48), tableState{target: target, name: name})
}

// insert returns a statement that inserts those of n keys that are missing.
func (s *sqlHistory) insert(target string, version, first, n int) string {
	var keys []string
	for i := first; i < first+n; i++ {
		if keys = append(keys, fmt.Sprint("SELECT ", s.bases[target]+i, " AS x")); target == "keyless" && i%4 == 0 {
			keys = append(keys, keys[len(keys)-1])
		}
	}
	return fmt.Sprintf("INSERT INTO %s (id, v, n) SELECT x, %d, x FROM (%s) s LEFT JOIN %[1]s t ON t.id = x WHERE t.id IS NULL",
		s.sqlName(s.state(target).name), version, strings.Join(keys, " UNION ALL "))
}

// existing returns one of the targets that have a table.
func (s *sqlHistory) existing(rng *rand.Rand, more ...string) string {
	all := slices.Concat(renamedTables, droppedTables, []string{"parts", "large"}, more)
	return pickOne(rng, slices.DeleteFunc(all, func(target string) bool { return s.tables[target] == nil || s.state(target).name == "" })...)
}

// added returns those of a table's columns that DDL has added.
func (s *sqlHistory) added(target string) []string {
	return slices.DeleteFunc(slices.Clone(s.state(target).columns), func(name string) bool { return slices.Contains(lastingColumns, name) })
}

// write runs a random INSERT, UPDATE or DELETE.
func (s *sqlHistory) write(rng *rand.Rand, target string) error {
	name, v, n := s.state(target).name, s.nextVersion(), rng.IntN(64)
	some := fmt.Sprintf(" WHERE ABS(id) %% 11 = %d", n%11)
	update := fmt.Sprintf("UPDATE %s SET v = %d, ", s.sqlName(name), v)
	texts := []string{
		s.insert(target, v, n, 8), s.insert(target, v, n, 8), "DELETE FROM " + s.sqlName(name) + some,
		update + fmt.Sprintf("n = id + %d, price = %[1]d / 4.0", n) + some, update + "n = NULL, note = ''" + some,
		update + fmt.Sprintf(`note = 'é€ "%d"', day = '2024-02-29'`, v) + some,
	}
	if target != "keyless" {
		texts = append(texts, update+fmt.Sprintf("id = -%d WHERE id = %d", v, s.bases[target]+n))
	}
	if target == "large" {
		texts = append(texts, update+fmt.Sprintf("note = repeat('%d ', 3000)", v)+some)
	}
	for _, column := range s.added(target) {
		value := fmt.Sprint(v)
		if column[0] != 'i' {
			value = s.choose("'Œuvre '", historyTexts[column[0]].value)
		}
		texts = append(texts, update+column+" = "+value+some)
	}
	return s.observe(pickOne(rng, texts...), tableState{target: target, name: name})
}

// transact runs a transaction, which may be rolled back in part or as a whole.
func (s *sqlHistory) transact(rng *rand.Rand) error {
	begin, commit, rollback := "BEGIN", "COMMIT", "ROLLBACK"
	switch n := rng.IntN(8); {
	case s.postgres:
	case n == 0:
		const prepare = "XA END 'x'; XA PREPARE 'x'; "
		begin, commit, rollback = "XA START 'x'", prepare+"XA COMMIT 'x'", prepare+"XA ROLLBACK 'x'"
	case n <= 2: // this makes MariaDB log the rows that are rolled back
		begin += "; CREATE TEMPORARY TABLE scratch (i INT); DROP TEMPORARY TABLE scratch"
	}
	err := s.exec(begin)
	for range 1 + rng.IntN(3) {
		target, kept := s.existing(rng, "keyless", "gaps"), len(s.states)
		switch n := rng.IntN(10); {
		case err != nil:
		case n == 0:
			err = cmp.Or(s.exec("SAVEPOINT a"), s.write(rng, target), s.exec("ROLLBACK TO SAVEPOINT a"))
			s.states = s.states[:kept]
		case n == 1 && s.postgres:
			err = s.alter(rng, s.existing(rng))
		default:
			err = s.write(rng, target)
		}
	}
	if err != nil || rng.IntN(6) == 0 {
		s.states = nil
		return errors.Join(err, s.exec(rollback))
	}
	return s.exec(commit)
}

// alter changes the columns of a table.
func (s *sqlHistory) alter(rng *rand.Rand, target string) error {
	type change struct{ clause, column, renamed string }
	v, added := s.nextVersion(), s.added(target)
	free := func(kind string) string { // names return, after their columns are gone
		for i := 1; ; i++ {
			if name := fmt.Sprint(kind, i); !slices.Contains(added, name) {
				return name
			}
		}
	}
	number, text := free("i"), free(pickOne(rng, "l", "c", "u", "s"))
	charset := s.choose("", " CHARSET "+historyTexts[text[0]].charset)
	changes := []change{
		{"ADD " + number + " INT", number, ""}, {fmt.Sprintf("ADD %s INT NOT NULL DEFAULT %d", number, v), number, ""},
		{fmt.Sprintf("ADD %s VARCHAR(9)%s DEFAULT 'd%d'", text, charset, v), text, ""}, {"ADD " + text + " VARCHAR(9)" + charset, text, ""},
		{"ADD " + number + " INT DEFAULT " + s.choose("random() * 0 + "+fmt.Sprint(v), "(k + 1) AFTER id"), number, ""},
		{s.choose("ALTER n TYPE BIGINT USING n + 1", "MODIFY n BIGINT FIRST"), "n", ""},
		{s.choose("ALTER price TYPE DECIMAL(12, 4)", "MODIFY price DECIMAL(12, 4)"), "price", ""},
	}
	if target != "parts" { // the key of partitions keeps its type
		changes = append(changes, change{s.choose("ALTER id TYPE BIGINT", "MODIFY id BIGINT NOT NULL"), "", ""})
	}
	if len(added) > 0 {
		c := pickOne(rng, added...)
		changes = append(changes, change{"DROP " + c, c, ""}, change{"DROP " + c, c, ""},
			change{"RENAME COLUMN " + c + " TO " + free(c[:1]), c, free(c[:1])}, change{"RENAME COLUMN " + c + " TO " + free(c[:1]), c, free(c[:1])},
			change{s.choose("ALTER "+c+" TYPE TEXT", "MODIFY "+c+" VARCHAR(300) CHARSET utf8mb4"), c, ""})
		if c[0] == 'i' {
			changes = append(changes, change{fmt.Sprintf("DROP %s, ADD %[1]s INT DEFAULT %d", c, v), c, ""})
		}
	}
	c, name := changes[rng.IntN(len(changes))], s.state(target).name
	return s.observe("ALTER TABLE "+name+" "+c.clause,
		tableState{target: target, name: name, ddl: true, recopies: true, column: c.column, renamed: c.renamed})
}

// replace runs DDL on a whole table.
func (s *sqlHistory) replace(rng *rand.Rand) error {
	dropped, renamed, other := s.state(pickOne(rng, droppedTables...)), s.state(pickOne(rng, renamedTables...)), s.state(s.existing(rng))
	after := func(t tableState, recopies bool) tableState {
		return tableState{target: t.target, name: t.name, ddl: true, recopies: recopies}
	}
	switch n := rng.IntN(9); {
	case dropped.name == "":
		return s.create(dropped.target)
	case n == 0:
		return s.observe("DROP TABLE "+dropped.name, tableState{target: dropped.target, ddl: true, forgotten: s.postgres})
	case n <= 2:
		next := after(renamed, true)
		next.name = renamed.target + map[byte]string{'a': "_b", 'b': "_a"}[renamed.name[len(renamed.name)-1]]
		return s.observe("ALTER TABLE "+renamed.name+" RENAME TO "+next.name, next)
	case n <= 4: // the large value of a truncated row cannot be looked up
		return s.observe("TRUNCATE "+other.name, after(other, other.target == "large"))
	case n == 5:
		return s.observe(s.choose("DROP TABLE low; "+addLowPartition+"; ALTER TABLE low OWNER TO "+s.name,
			"ALTER TABLE parts_a TRUNCATE PARTITION low"), after(s.state("parts"), false))
	case n == 6 && !s.archives(): // another key stops an archive
		next := after(dropped, true)
		next.restarts = true
		drop := s.choose("DROP CONSTRAINT "+dropped.name+"_pkey", "DROP PRIMARY KEY")
		return s.observe("ALTER TABLE "+dropped.name+" "+drop+", ADD PRIMARY KEY ("+pickOne(rng, "id", "k, id")+")", next)
	case n == 7 && !s.postgres: // as gh-ost does it
		return s.observe(fmt.Sprintf("CREATE TABLE _%s_gho LIKE %[1]s; ALTER TABLE _%[1]s_gho MODIFY v BIGINT; "+
			"INSERT INTO _%[1]s_gho SELECT * FROM %[1]s; RENAME TABLE %[1]s TO _%[1]s_del, _%[1]s_gho TO %[1]s; DROP TABLE _%[1]s_del",
			dropped.name), after(dropped, true))
	}
	return s.observe(s.choose("VACUUM FULL ", "FLUSH BINARY LOGS; OPTIMIZE TABLE ")+other.name, after(other, true))
}

// writeUnfit writes to a table whose updates PostgreSQL would refuse if a job published it.
func (s *sqlHistory) writeUnfit() error {
	definition := "(id INT)"
	if s.virtual {
		definition = "(id INT, twice INT GENERATED ALWAYS AS (id * 2)); ALTER TABLE unfit_a REPLICA IDENTITY FULL"
	}
	return s.exec("CREATE TABLE IF NOT EXISTS unfit_a " + definition + "; ALTER TABLE unfit_a OWNER TO " + s.name +
		"; INSERT INTO unfit_a VALUES (1); UPDATE unfit_a SET id = 2; DELETE FROM unfit_a")
}

func (s *sqlHistory) grant() error {
	s.revoked = false
	return s.exec("GRANT SELECT (" + strings.Join(lastingColumns, ", ") + ") ON " + s.sqlName("gaps_a") + " TO " + s.reader())
}

func (s *sqlHistory) revoke() error {
	s.revoked, s.tables["gaps"].copiedIn[s.round] = true, true
	return s.exec("REVOKE SELECT (" + strings.Join(lastingColumns, ", ") + ") ON " + s.sqlName("gaps_a") + " FROM " + s.reader())
}

// lock locks a table as a long migration does.
func (s *sqlHistory) lock() (err error) {
	s.texts = append(s.texts, "another session locks locked_a")
	if s.locker, err = s.db.Conn(context.Background()); err == nil {
		_, err = s.locker.ExecContext(context.Background(), s.choose("BEGIN; LOCK TABLE locked_a", "LOCK TABLES locked_a WRITE"))
	}
	return err
}

func (s *sqlHistory) unlock() {
	if s.locker != nil {
		s.texts = append(s.texts, "the other session unlocks locked_a")
		_, err := s.locker.ExecContext(context.Background(), s.choose("COMMIT", "UNLOCK TABLES"))
		s.must(errors.Join(err, s.locker.Close()))
		s.locker = nil
	}
}

func (s *sqlHistory) change(rng *rand.Rand) (string, error) {
	err := s.step(func() error {
		switch n := rng.IntN(40); {
		case n == 0 && s.revoked:
			return s.grant()
		case n == 0:
			return s.revoke()
		case n == 1 && s.locker == nil:
			return s.lock()
		case n == 1:
			s.unlock()
			return s.write(rng, "locked")
		case n == 2 && s.postgres && s.publication == "":
			return s.writeUnfit()
		case n == 3 && !s.archives(): // a new copy stops an archive without a key
			return s.alter(rng, "keyless")
		case n < 10:
			return s.alter(rng, s.existing(rng))
		case n < 15:
			return s.replace(rng)
		}
		return s.transact(rng)
	})
	return strings.Join(s.texts, "; "), err
}

// mark leaves the lock in place once its table has been copied, because it must not delay the other tables.
func (s *sqlHistory) mark() error {
	return s.step(func() error {
		if !s.tables["locked"].met {
			s.unlock()
		}
		if s.revoked {
			s.must(s.grant())
		}
		return s.observe(fmt.Sprint("UPDATE mark_a SET v = ", s.nextVersion(), " WHERE id = 0"), tableState{target: "mark", name: "mark_a"})
	})
}

type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

func queryRows(db querier, query string) (columns []string, all []historyRow, _ error) {
	rows, err := db.QueryContext(context.Background(), query)
	if err != nil {
		return nil, nil, err
	}
	defer rows.Close()
	columns, err = rows.Columns()
	for err == nil && rows.Next() {
		values, places, named := make([]any, len(columns)), make([]any, len(columns)), map[string]any{}
		for i := range values {
			places[i] = &values[i]
		}
		err = rows.Scan(places...)
		for i, name := range columns {
			named[name] = values[i]
		}
		all = append(all, rowOf(named))
	}
	return columns, all, cmp.Or(err, rows.Err())
}
