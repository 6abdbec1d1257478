package pgwire

import (
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
)

// The states of a connection, as ReadyForQuery has them.
const idle, inTransaction, failedTransaction = 'I', 'T', 'E'

// maxSavepoints is for one transaction. The oldest are forgotten, since some drivers never release theirs.
const maxSavepoints = 1000

// transaction groups queries. A rollback restores only settings.
type transaction struct {
	status     byte
	wrote      bool              // a statement has done what a rollback cannot undo
	queried    bool              // its isolation level is fixed
	snapshot   *snapshot         // nil under READ COMMITTED
	savepoints []savepoint       // the first is the BEGIN
	local      map[string]string // the values that SET LOCAL has replaced
}

type savepoint struct {
	name     string
	settings map[string]string
}

// command is one of PostgreSQL's statements about the connection.
type command struct {
	tag  string
	run  func(c *conn) error
	show string // the setting of a SHOW, which has no run
}

func (m *command) columns() []pgcatalog.Column {
	if m.show == "" {
		return nil
	}
	return []pgcatalog.Column{{Name: m.show, OID: pgtype.TextOID, Modifier: -1}}
}

func (m *command) execute(c *conn) ([]row, error) {
	if m.show != "" {
		return []row{{[]byte(c.settings[m.show])}}, nil
	}
	return nil, m.run(c)
}

// words are the tokens of a command that have not been read.
type words []pgcatalog.Token

// accept takes the first of some phrases that follows.
func (w *words) accept(phrases ...string) bool {
next:
	for _, phrase := range phrases {
		rest := *w
		for word := range strings.SplitSeq(phrase, " ") {
			if len(rest) == 0 || !rest[0].Is(word) {
				continue next
			}
			rest = rest[1:]
		}
		*w = rest
		return true
	}
	return false
}

func (w *words) next() (text string) {
	if len(*w) > 0 {
		text, *w = (*w)[0].Text, (*w)[1:]
	}
	return text
}

// parseCommand returns nil for a statement of another kind.
func parseCommand(w words) (*command, error) {
	if w[0].Is("select") {
		return nil, nil
	}
	if first := w[0].Text; w.accept("listen", "notify", "prepare") {
		return nil, errorf("0A000", "%s is not supported: use SELECT, with the driver's parameters", strings.ToUpper(first))
	}
	for _, parse := range []func(*words) *command{transactionCommand, settingCommand, cleanupCommand} {
		rest := w
		if m := parse(&rest); m != nil && len(rest) > 0 {
			return nil, errorf("42601", "the syntax of %s at %.40q is wrong, or not supported", m.tag, rest[0].Text)
		} else if m != nil {
			return m, nil
		}
	}
	return nil, nil
}

func transactionCommand(w *words) *command {
	switch {
	case w.accept("begin statement"):
	case w.accept("begin transaction", "begin work", "begin", "start transaction"):
		setModes := transactionModes(w, "")
		return &command{tag: "BEGIN", run: func(c *conn) error { c.begin(); return setModes(c) }}
	case w.accept("set transaction"):
		return &command{tag: "SET", run: transactionModes(w, "")}
	case w.accept("set session characteristics as transaction"):
		return &command{tag: "SET", run: transactionModes(w, "default_")}
	case w.accept("commit", "end"):
		w.accept("transaction", "work")
		return &command{tag: "COMMIT", run: func(c *conn) error { return c.end(c.status == failedTransaction) }}
	case w.accept("rollback to savepoint", "rollback to"):
		return savepointCommand("ROLLBACK", w.next())
	case w.accept("rollback", "abort"):
		w.accept("transaction", "work")
		return &command{tag: "ROLLBACK", run: func(c *conn) error { return c.end(true) }}
	case w.accept("savepoint"):
		return savepointCommand("SAVEPOINT", w.next())
	case w.accept("release savepoint", "release"):
		return savepointCommand("RELEASE", w.next())
	}
	return nil
}

// transactionModes reads modes, and returns what sets them: for the transaction, or with a prefix for the session.
func transactionModes(w *words, prefix string) func(*conn) error {
	var modes [][2]string
	for {
		switch {
		case w.accept("read only"):
			modes = append(modes, [2]string{readOnly, "on"})
		case w.accept("read write"):
			modes = append(modes, [2]string{readOnly, "off"})
		case w.accept("isolation level serializable"):
			modes = append(modes, [2]string{isolation, "serializable"})
		case w.accept("isolation level"):
			modes = append(modes, [2]string{isolation, w.next() + " " + w.next()})
		case !w.accept(",", "deferrable", "not deferrable"):
			return func(c *conn) error {
				for _, mode := range modes {
					if err := c.set(prefix+mode[0], mode[1], prefix == ""); err != nil {
						return err
					}
				}
				return nil
			}
		}
	}
}

func savepointCommand(tag, name string) *command {
	return &command{tag: tag, run: func(c *conn) error {
		at := len(c.savepoints) - 1
		for at > 0 && c.savepoints[at].name != name {
			at--
		}
		switch {
		case c.status == idle:
			return errorf("25P01", "savepoints can only be used in a transaction")
		case name == "" || len(name) > maxSetting:
			return errorf("42601", "a savepoint needs a name of at most %d bytes", maxSetting)
		case tag == "SAVEPOINT":
			if c.savepoints = append(c.savepoints, savepoint{strings.Clone(name), maps.Clone(c.settings)}); len(c.savepoints) > maxSavepoints {
				c.savepoints = slices.Delete(c.savepoints, 1, 2)
			}
		case at == 0:
			return errorf("3B001", "savepoint %.80q does not exist", name)
		case tag == "RELEASE":
			c.savepoints = c.savepoints[:at]
		default:
			c.status, c.savepoints = inTransaction, c.savepoints[:at+1]
			return c.rollBack(c.savepoints[at])
		}
		return nil
	}}
}

// cleanupCommand reads what pools send before they reuse a connection.
func cleanupCommand(w *words) *command {
	deallocate := func(c *conn) error {
		clear(c.statements)
		c.statementBytes = 0
		return nil
	}
	switch {
	case w.accept("discard all"):
		return &command{tag: "DISCARD ALL", run: func(c *conn) error {
			if c.status != idle {
				return errorf("25001", "DISCARD ALL cannot run in a transaction")
			}
			c.closePortals()
			c.newSession()
			_ = deallocate(c) // it cannot fail
			return c.restore(c.initial)
		}}
	case w.accept("deallocate all", "deallocate prepare all"):
		return &command{tag: "DEALLOCATE ALL", run: deallocate}
	case w.accept("deallocate prepare", "deallocate"):
		name := w.next()
		return &command{tag: "DEALLOCATE", run: func(c *conn) error {
			_, err := c.statement(name)
			c.closeStatement(name)
			return err
		}}
	case w.accept("close all"):
		return &command{tag: "CLOSE CURSOR ALL", run: func(c *conn) error { c.closePortals(); return nil }}
	case w.accept("close"):
		name := w.next()
		return &command{tag: "CLOSE CURSOR", run: func(c *conn) error {
			if p := c.portals[name]; p == nil || !p.hasRows() {
				return errorf("34000", "cursor %.80q does not exist", name)
			}
			c.closePortal(name)
			return nil
		}}
	case w.accept("unlisten *"):
		return &command{tag: "UNLISTEN", run: func(*conn) error { return nil }}
	}
	return nil
}

// mayRun checks a statement against the Gate and the transaction.
func (c *conn) mayRun(s *statement) error {
	switch err := c.authorize(); {
	case err != nil:
		return err
	case c.status == failedTransaction && s.tag != "COMMIT" && s.tag != "ROLLBACK":
		return errorf("25P02", "current transaction is aborted, commands ignored until end of transaction block")
	case s.template == nil:
		return nil
	}
	if _, waits := s.template.Statement.(*ast.WaitForLSN); waits && c.snapshot != nil {
		return errorf("25001", "WAIT FOR LSN must come before the first query of a REPEATABLE READ transaction")
	}
	if err := c.engine().MayRun(s.template.Statement); err != nil {
		return errorf("42501", "%v", err)
	} else if writes(s.template.Statement) && c.settings[readOnly] == "on" {
		return errorf("25006", "a read-only transaction can run only queries")
	}
	return nil
}

func (c *conn) begin() {
	if c.status == idle {
		c.transaction = transaction{status: inTransaction, savepoints: []savepoint{{"", maps.Clone(c.settings)}}, local: map[string]string{}}
	}
}

func (c *conn) end(rollBack bool) (err error) {
	if c.status == idle {
		return nil
	}
	c.endPortals(rollBack)
	c.endSnapshot()
	if rollBack {
		err = c.rollBack(c.savepoints[0])
	} else {
		err = c.restore(c.local)
	}
	c.transaction, c.settings[readOnly] = transaction{status: idle}, c.settings["default_"+readOnly]
	c.settings[isolation] = c.settings["default_"+isolation]
	return err
}

func (c *conn) rollBack(to savepoint) error {
	if c.wrote {
		c.report("WARNING", "01000", "a rollback does not undo changes to tables and jobs: they took effect at once")
	}
	return c.restore(to.settings)
}
