package jdbc

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// Tables returns the database of c as the target of a pipeline. It is for package pipeline. c.Table is not used.
func Tables(c Config) (journal.Server, error) {
	s, err := c.server()
	if err == nil {
		err = s.Check()
	}
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, errors.New("the URL is invalid")
	}
	home := strings.TrimPrefix(u.Path, "/")
	if c.isPostgres() {
		home, _, _ = strings.Cut(cmp.Or(u.Query().Get("search_path"), "public"), ",")
	} else if home == "" {
		return nil, fmt.Errorf("the URL must name a database, which gets the table %s", journal.Table)
	}
	return &tablesServer{Server: s, config: c, home: home}, nil
}

var ownTable = regexp.MustCompile(`^_weir_(?:[0-9a-f]+(?:_old)?|moved)$`)

// IsOwnTable reports whether a name is one that a pipeline gives to its progress and to its copies. It is for package pipeline.
func IsOwnTable(name string) bool { return name == journal.Table || ownTable.MatchString(name) }

// tablesServer is a journal.Server.
type tablesServer struct {
	database.Server
	config Config
	home   string // the schema or database of names without one
}

func (s *tablesServer) Place(name replica.Name) replica.Name {
	name.Database = cmp.Or(name.Database[strings.LastIndex(name.Database, ".")+1:], s.home)
	return name
}

func (s *tablesServer) Beside(name replica.Name, id uint64) replica.Name {
	return replica.Name{Database: name.Database, Table: fmt.Sprintf("_weir_%x", id)}
}

func (s *tablesServer) Open(connectors.WriterContext) (journal.Store, error) {
	db, err := s.Server.Open()
	if err != nil {
		return nil, err
	}
	return &store{tablesServer: s, db: db, batches: map[batchKey]*batch{}, lostWork: map[uint64]time.Duration{}}, nil
}

// store is a journal.Store.
type store struct {
	*tablesServer
	db *database.DB
	// tx is the connection of the current transaction, and is valid only within Do. It is not a sql.Tx because Do
	// begins and commits with statements of its own, and releases the MySQL lock on the same connection afterwards.
	tx      *sql.Conn
	ready   bool   // the table of entries exists
	binary  string // MySQL's collation that tells all strings apart
	batches map[batchKey]*batch
	// lostWork has for how long the last try of a step has worked before it gave up on a lock, by the step's version.
	lostWork map[uint64]time.Duration
}

// batch writes to one table. declared has the types of its columns, by name.
type batch struct {
	*database.Batch
	declared map[string]string
	folded   string // see foldedKey
}

// batchKey has the target too, because another may adopt a table that exists, with its columns in another order.
type batchKey struct {
	target uint64
	table  replica.Name
}

func (s *store) Close() error        { return s.db.Close() }
func (s *store) Transactional() bool { return true }

func (s *store) quoted(name replica.Name) string {
	return s.db.Names(name.Database) + "." + s.db.Names(name.Table)
}

func (s *store) entries() string {
	return s.quoted(replica.Name{Database: s.home, Table: journal.Table})
}

// exec runs statements without a time limit, since one may rewrite a table.
func (s *store) exec(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := s.tx.ExecContext(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// execInTime runs a statement with a timeout: the server's base timeout plus an allowance for each of rows. With 0
// rows, only the base timeout applies. See database.DB.InTime.
func (s *store) execInTime(ctx context.Context, rows int, text string, args ...any) (result sql.Result, err error) {
	err = s.db.InTime(ctx, rows, func(ctx context.Context) (err error) {
		result, err = s.tx.ExecContext(ctx, text, args...)
		return err
	})
	return result, err
}

// entryRows sets the timeout for reading or writing a journal entry, and for a COMMIT. An entry may hold a whole step,
// so these statements get as much time as a write of this many rows.
const entryRows = 10_000

// queryValue reads the only value of a query. It leaves into as it is if there is no row.
func (s *store) queryValue(ctx context.Context, into any, text string, args ...any) error {
	return s.db.InTime(ctx, entryRows, func(ctx context.Context) error {
		if err := s.tx.QueryRowContext(ctx, text, args...).Scan(into); !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		return nil
	})
}

func (s *store) Do(ctx context.Context, lock string, work func(ctx context.Context) error) error {
	return s.db.Again(ctx, "the pipeline's target "+s.String(), func(ctx context.Context) (err error) {
		if err := s.db.InTime(ctx, 0, func(ctx context.Context) (err error) {
			s.tx, err = s.db.Conn(ctx)
			return err
		}); err != nil {
			return err
		}
		defer s.tx.Close()
		if err = s.begin(ctx, lock); err == nil {
			err = work(ctx)
		}
		if err == nil {
			_, err = s.execInTime(ctx, entryRows, "COMMIT")
		}
		if err == nil && lock != "" && s.db.IsMySQL() {
			_, err = s.execInTime(ctx, 0, "DO RELEASE_LOCK(?)", "weir/"+lock)
		}
		if err != nil {
			s.ready = false
			// This closes the connection, which rolls back and releases the lock.
			_ = s.tx.Raw(func(any) error { return driver.ErrBadConn })
		}
		return err
	})
}

// mysqlSession makes the server refuse values that do not fit. Without autocommit, a transaction also begins after each DDL statement.
const mysqlSession = "SET SESSION autocommit = 0, time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO'"

// begin starts a transaction that has a lock. In MySQL the lock is the session's, so that it outlasts the commits of DDL statements.
func (s *store) begin(ctx context.Context, lock string) error {
	if !s.db.IsMySQL() {
		_, err := s.execInTime(ctx, 0, "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL TimeZone = 'UTC'; SET "+s.lockSettings(lockWait))
		if err == nil && lock != "" {
			_, err = s.execInTime(ctx, 0, "SELECT pg_advisory_xact_lock(hashtext('weir'), hashtext($1))", lock)
		}
		return err
	}
	if _, err := s.execInTime(ctx, 0, mysqlSession+", "+s.lockSettings(lockWait)); err != nil || lock == "" {
		return err
	}
	var got sql.NullInt64
	if err := s.queryValue(ctx, &got, "SELECT GET_LOCK(?, 30)", "weir/"+lock); err != nil || got.Int64 == 1 {
		return err
	}
	return fmt.Errorf("a session of an earlier attempt still has the lock weir/%s: %w", lock, context.DeadlineExceeded)
}

// prepare creates the table of entries, outside of the transaction.
func (s *store) prepare(ctx context.Context) error {
	if s.ready {
		return nil
	}
	name, columns := replica.Name{Database: s.home, Table: journal.Table}, `(id text COLLATE "C" PRIMARY KEY, value bytea NOT NULL)`
	if s.db.IsMySQL() {
		columns = "(id VARBINARY(255) PRIMARY KEY, value LONGBLOB NOT NULL) ENGINE = InnoDB"
	}
	stored, err := s.Describe(ctx, name)
	if err == nil && stored == nil {
		// CREATE may fail if another session creates the table at the same time. Its error therefore counts only if the
		// table is still missing afterwards.
		createErr := s.db.InTime(ctx, 0, func(ctx context.Context) error {
			_, err := s.db.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS "+s.entries()+" "+columns)
			return err
		})
		if stored, err = s.Describe(ctx, name); err == nil && stored == nil { // another session may have been faster
			err = createErr
		}
	}
	s.ready = err == nil
	return err
}

func (s *store) Load(ctx context.Context, key string) (value []byte, err error) {
	if err = s.prepare(ctx); err == nil {
		err = s.queryValue(ctx, &value, "SELECT value FROM "+s.entries()+" WHERE id = "+s.db.Place(1), key)
	}
	return value, err
}

func (s *store) Save(ctx context.Context, key string, value []byte) error {
	text := " VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET value = EXCLUDED.value"
	if s.db.IsMySQL() {
		text = " VALUES (?, ?) ON DUPLICATE KEY UPDATE value = VALUES(value)"
	}
	err := s.prepare(ctx)
	if err == nil {
		_, err = s.execInTime(ctx, entryRows, "INSERT INTO "+s.entries()+text, key, value)
	}
	return err
}

func (s *store) Discard(ctx context.Context, from, to string) error {
	_, err := s.tx.ExecContext(ctx, "DELETE FROM "+s.entries()+" WHERE id >= "+s.db.Place(1)+" AND id < "+s.db.Place(2), from, to)
	return err
}

func (s *store) columns(ctx context.Context, name replica.Name) ([]database.ColumnInfo, error) {
	return s.db.Describe(ctx, database.TableName{Schema: name.Database, Name: name.Table})
}

func keyOf(columns []database.ColumnInfo) (names []string) {
	for _, c := range slices.SortedFunc(slices.Values(columns), func(a, b database.ColumnInfo) int { return a.KeyPosition - b.KeyPosition }) {
		if c.KeyPosition > 0 {
			names = append(names, c.Name)
		}
	}
	return names
}

func (s *store) Describe(ctx context.Context, name replica.Name) (*journal.Stored, error) {
	if s.checkNames(name.Database, name.Table) != nil { // PostgreSQL would find the table whose name is a prefix
		return nil, nil
	}
	columns, err := s.columns(ctx, name)
	if err != nil || len(columns) == 0 {
		return nil, cmp.Or(err, s.checkVisible(ctx, name))
	}
	stored := &journal.Stored{Key: keyOf(columns)}
	stored.Check = func(ctx context.Context, _ *journal.Step) error { return s.checkCascades(ctx, name) }
	for _, c := range columns {
		stored.Columns = append(stored.Columns, c.Name)
	}
	return stored, nil
}

func (s *store) HasRows(ctx context.Context, name replica.Name) (bool, error) {
	var one int
	table, err := s.relationOf(ctx, s.tx, name)
	if err == nil {
		err = s.queryValue(ctx, &one, "SELECT 1 FROM "+table.only()+" LIMIT 1")
	}
	return one == 1, err
}

func (s *store) Apply(ctx context.Context, step *journal.Step) (err error) {
	if step.Action == journal.Write {
		err = s.write(ctx, step)
	} else {
		clear(s.batches)
		err = s.definePatiently(ctx, step)
	}
	if s.db.Refuses(err) {
		return journal.Refusef("%w", err)
	}
	return err
}

func (s *store) Keeps(types.Type) bool { return true }

func (s *store) Read(ctx context.Context, name replica.Name, columns []types.Field, each func([]types.Value) error) error {
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	// Closing the connection ends PostgreSQL's transaction, outside of which a pool may give each statement another session.
	defer func() { _ = conn.Raw(func(any) error { return driver.ErrBadConn }) }()
	session := "BEGIN READ ONLY; SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = ISO; SET LOCAL extra_float_digits = 3"
	if s.db.IsMySQL() {
		session = "SET time_zone = '+00:00'"
	}
	if _, err := conn.ExecContext(ctx, session); err != nil {
		return err
	}
	// An argument selects MySQL's binary protocol. In the other one a FLOAT has only six digits.
	return s.readWhere(ctx, conn, name, columns, "1 = "+s.db.Place(1), []any{1}, each)
}

// readWhere is Read for the rows that meet a condition. The session must be in UTC.
func (s *store) readWhere(
	ctx context.Context, conn *sql.Conn, name replica.Name, columns []types.Field, where string, args []any, each func([]types.Value) error,
) error {
	read := slices.Clone(columns)
	for i, c := range columns {
		if s.storesText(c.Type) || c.Type.Kind == types.TimestampLtz && s.db.IsMySQL() {
			read[i].Type = types.Type{Kind: types.Varchar, Length: types.MaxLength}
		}
	}
	table, err := s.relationOf(ctx, conn, name)
	if err != nil {
		return err
	}
	rows, err := conn.QueryContext(ctx, "SELECT "+selected(s.db, read)+" FROM "+table.only()+" WHERE "+where, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	raw, places, values := make([]any, len(columns)), make([]any, len(columns)), make([]types.Value, len(columns))
	for i := range raw {
		places[i] = &raw[i]
	}
	for rows.Next() {
		if err := rows.Scan(places...); err != nil {
			return err
		}
		for i, c := range columns {
			if values[i], err = s.readValue(c.Type, raw[i]); err != nil {
				return fmt.Errorf("column %s of %s: %w", c.Name, name, err)
			}
		}
		if err := each(values); err != nil {
			return err
		}
	}
	return rows.Err()
}

func (s *store) readValue(t types.Type, v any) (types.Value, error) {
	if b, ok := v.([]byte); ok {
		v = string(b)
	}
	text, isText := v.(string)
	if isText && (s.storesText(t) || journal.IsText(t) || t.Kind == types.Decimal || t.IsTemporal() && strings.HasSuffix(text, "infinity")) {
		return journal.ParseText(t, text)
	}
	return fromDriver(t, v)
}
