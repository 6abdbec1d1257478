package pgwire

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

const (
	readOnly, isolation = "transaction_read_only", "transaction_isolation"
	// maxSetting is the most bytes of a value.
	maxSetting = 1024
)

// defaults are the settings of PostgreSQL that a connection has. apply says which can change.
var defaults = map[string]string{
	"server_version": "15.0 (Weir)", "server_version_num": "150000", "server_encoding": "UTF8", "client_encoding": "UTF8",
	"datestyle": "ISO, MDY", "intervalstyle": "postgres", "timezone": "UTC", "integer_datetimes": "on", "bytea_output": "hex",
	"standard_conforming_strings": "on", "extra_float_digits": "1", "application_name": "", "search_path": "", "statement_timeout": "0",
	"client_min_messages": "notice", "max_identifier_length": "63", "max_index_keys": "32", "is_superuser": "off", "jit": "off",
	"lock_timeout": "0", "idle_in_transaction_session_timeout": "0", "in_hot_standby": "off", "default_table_access_method": "heap",
	readOnly: "off", "default_" + readOnly: "off", isolation: "read committed", "default_" + isolation: "read committed",
}

// synonyms are other values that a fixed setting satisfies.
var synonyms = map[string][]string{
	"client_encoding": {"utf-8", "'utf-8'", "unicode", "sql_ascii"}, "datestyle": {"iso"}, "extra_float_digits": {"2", "3"},
}

// reported are the settings that a client is told without asking.
var reported = []string{
	"server_version", "server_encoding", "client_encoding", "DateStyle", "IntervalStyle", "TimeZone", "integer_datetimes",
	"standard_conforming_strings", "application_name", "is_superuser", "in_hot_standby", "default_" + readOnly,
}

func (w *words) settingName() string {
	switch {
	case w.accept("time zone"):
		return "timezone"
	case w.accept("schema"):
		return "search_path"
	case w.accept("names"):
		return "client_encoding"
	case w.accept("transaction isolation level"):
		return isolation
	}
	return strings.ToLower(w.next())
}

// settingCommand leaves Flink's statements alone, whose keys are strings or have dots.
func settingCommand(w *words) *command {
	if len(*w) < 2 || (*w)[1].Kind == pgcatalog.String || len(*w) > 2 && ((*w)[2].Is(".") || (*w)[2].Is("-")) {
		return nil
	}
	switch {
	case w.accept("show"):
		name := w.settingName()
		if _, known := defaults[name]; known {
			return &command{tag: "SHOW", show: name}
		}
	case w.accept("reset all"):
		return &command{tag: "RESET", run: func(c *conn) error {
			initial := maps.Clone(c.initial)
			delete(initial, isolation) // a transaction keeps its level
			return c.restore(initial)
		}}
	case w.accept("reset"):
		name := w.settingName()
		return &command{tag: "RESET", run: func(c *conn) error { return c.set(name, c.initial[name], false) }}
	case w.accept("set"):
		local := !w.accept("session") && w.accept("local")
		name := w.settingName()
		if w.accept("to", "="); w.accept("default", "local") {
			return &command{tag: "SET", run: func(c *conn) error { return c.set(name, c.initial[name], local) }}
		}
		values := []string{w.next()}
		for w.accept(",") {
			values = append(values, w.next())
		}
		return &command{tag: "SET", run: func(c *conn) error { return c.set(name, strings.Join(values, ", "), local) }}
	}
	return nil
}

// set changes a setting, until the end of the transaction if local is true.
func (c *conn) set(name, value string, local bool) error {
	old, known := c.settings[name]
	switch {
	case !known:
		return errorf("42704", "unrecognized configuration parameter %.80q; Weir's own are set with SET 'key' = 'value'", name)
	case len(value) > maxSetting:
		return errorf("22023", "the value of %s has more than %d bytes", name, maxSetting)
	case name == isolation && c.queried && !strings.EqualFold(value, old):
		return errorf("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query")
	case local && c.status == idle:
		c.report("WARNING", "25P01", "a local setting has no effect outside a transaction")
		return nil
	}
	if err := c.apply(name, strings.Clone(value)); err != nil {
		return err
	}
	if _, replaced := c.local[name]; !local {
		delete(c.local, name)
	} else if !replaced {
		c.local[name] = old
	}
	return nil
}

func (c *conn) restore(settings map[string]string) (err error) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if settings[name] != c.settings[name] {
			err = errors.Join(err, c.apply(name, settings[name]))
		}
	}
	return err
}

func (c *conn) apply(name, value string) error {
	lower := strings.ToLower(value)
	switch name {
	case "timezone":
		return c.tellSession(&ast.Set{Key: "table.local-time-zone", Value: flipOffset(value)})
	case "search_path":
		return c.usePath(value)
	case "statement_timeout":
		d, err := types.ParseDuration(value)
		if err != nil || d < 0 || d > statementTime {
			return errorf("22023", "statement_timeout must be a duration of at most %v, or 0 for that limit", statementTime)
		}
		c.timeout = d
	case readOnly, "default_" + readOnly:
		on, ok := pgcatalog.ParseBool(value)
		if !ok {
			return errorf("22023", "%s must be on or off", name)
		}
		if value = map[bool]string{false: "off", true: "on"}[on]; c.status == idle {
			c.settings[readOnly] = value
		}
	case isolation, "default_" + isolation:
		value = strings.Replace(lower, "uncommitted", "committed", 1)
		if value != repeatableRead && value != defaults[name] {
			return errorf("0A000", "the isolation level %q is not supported: use READ COMMITTED or REPEATABLE READ", value)
		}
		if name == isolation && c.status == idle {
			return nil // as in PostgreSQL, it has ended with its statement
		} else if c.status == idle {
			c.settings[isolation] = value
		}
	case "client_min_messages":
		c.quiet.Store(lower == "warning" || lower == "error")
	case "application_name", "lock_timeout": // nothing waits for a lock
	default:
		if !strings.EqualFold(value, defaults[name]) && !slices.Contains(synonyms[name], lower) {
			return errorf("0A000", "%s is always %q in Weir, and cannot be %q", name, defaults[name], value)
		}
		return nil
	}
	c.settings[name], c.unreported = value, true
	return nil
}

// flipOffset converts a zone between PostgreSQL, whose GMT+01:00 is west of Greenwich, and Flink. A bare number of
// hours means the same to both.
func flipOffset(zone string) string {
	if _, err := strconv.Atoi(zone); err == nil || strings.Trim(zone, "GMTUC+-:0123456789") != "" { // it only tests for a number
		return zone
	}
	return strings.NewReplacer("+", "-", "-", "+").Replace(zone)
}

// usePath selects the first database of a search path that exists. If none does, the schemas that every PostgreSQL has
// stand for the default database. In PostgreSQL's dialect, the later databases are searched too.
func (c *conn) usePath(path string) (err error) {
	if c.hasDialect() {
		names := strings.Split(path, ",")
		for i, name := range names {
			names[i] = strings.Trim(name, `" `)
		}
		if exists, err := c.session.Catalog.SetSearchPath(names); exists || err != nil {
			c.readSession()
			return err
		}
	}
	use := func(name string) error { return c.tellSession(&ast.Use{Name: ast.Name{Parts: []string{name}}}) }
	standard := false
	for name := range strings.SplitSeq(path, ",") {
		name = strings.Trim(name, `" `)
		if err = use(name); err == nil {
			return nil
		}
		standard = standard || slices.Contains([]string{"", "public", "pg_catalog", "information_schema", "$user"}, name)
	}
	if standard {
		return use(catalog.DefaultDatabase)
	}
	return err
}

func (c *conn) tellSession(st ast.Statement) error {
	defer c.quiet.Store(c.quiet.Swap(true))
	if err := c.session.Execute(context.Background(), parser.Parsed{Statement: st}, ""); err != nil {
		return errorf("22023", "%v", err)
	}
	c.readSession()
	return nil
}

// readSession copies the settings that Flink's SET and USE change too.
func (c *conn) readSession() {
	path := c.session.Catalog.SearchPath()
	for i, name := range path {
		path[i] = pgcatalog.QuoteName(name)
	}
	c.zone, c.unreported = c.session.Settings.Zone(), true
	c.settings["timezone"], c.settings["search_path"] = flipOffset(c.zone.String()), strings.Join(path, ", ")
}

func (c *conn) reportSettings() {
	if !c.unreported {
		return
	}
	for _, name := range reported {
		value := c.settings[strings.ToLower(name)]
		if old, ok := c.told[name]; !ok || old != value {
			c.told[name] = value
			_ = c.queue(&pgproto3.ParameterStatus{Name: name, Value: cString(value)}) // the next send fails too
		}
	}
	c.unreported = false
}

// configure applies the settings of a startup message, and those in its options: -c name=value.
func (c *conn) configure(parameters map[string]string) error {
	c.settings, c.told, c.timeout = maps.Clone(defaults), map[string]string{}, 0
	c.newSession()
	for _, option := range strings.Fields(parameters["options"]) {
		if name, value, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(option, "-c"), "--"), "="); name != "" {
			parameters[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if name == "user" || name == "database" || name == "options" || strings.HasPrefix(name, protocolOption) {
			continue
		}
		if err := c.set(strings.ToLower(name), parameters[name], false); err != nil {
			return err
		}
	}
	c.initial = maps.Clone(c.settings)
	return nil
}

// configuration is the settings of a connection.
type configuration struct {
	// settings are the current values, initial those after the login, and told those that the client knows.
	settings, initial, told map[string]string
	unreported              bool
	zone                    *time.Location
	timeout                 time.Duration
}
