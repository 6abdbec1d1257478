package pgwire

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web/client"
)

// Limits of one connection. Drivers cache up to 512 statements, and an open portal may be a running job.
const maxStatements, maxStatementBytes, maxPortals = 2048, 16 << 20, 16

// maxArgumentBytes bounds the arguments of a portal as text, in which bytes take twice their size.
const maxArgumentBytes = 4 * maxMessage

var errorf = pgcatalog.Errorf

// refused is an error of the Gate. It ends the connection.
type refused struct{ error }

// sqlState classifies an error.
func sqlState(err error) string {
	if coded, ok := errors.AsType[*pgcatalog.Error](err); ok {
		return coded.Code
	}
	switch located, ok := errors.AsType[*ast.Error](err); {
	case errors.Is(err, queries.ErrCanceled):
		return "57014"
	case errors.Is(err, queries.ErrMemory):
		return "53200"
	case errors.Is(err, queries.ErrDisk):
		return "53100"
	case errors.Is(err, catalog.ErrRefused), ok && strings.Contains(located.Message, catalog.ErrRefused.Error()+": user "),
		client.StatusOf(err) == http.StatusForbidden:
		return "42501"
	case !ok:
		return stateOfFailure(err)
	case strings.HasPrefix(located.Message, "there is no table"):
		return "42P01"
	case strings.HasPrefix(located.Message, "there is no column"):
		return "42703"
	}
	return "42000"
}

// stateOfFailure classifies an error of a running query, for which drivers raise a data error if a row has caused it. Only the text of that
// error leaves the query's job.
func stateOfFailure(err error) string {
	cause, _, _ := strings.Cut(err.Error(), "; the row is ")
	switch {
	case !strings.Contains(err.Error(), "'table.exec.on-error'"):
		return "XX000"
	case strings.Contains(cause, "input syntax"):
		return "22P02"
	case strings.Contains(cause, "division by zero"):
		return "22012"
	}
	return "22000"
}

// answer serves a client that has logged in, until the connection ends.
func (c *conn) answer(ctx context.Context) {
	defer c.endSnapshot()
	defer c.closePortals()
	skipping := false // after an error, the extended protocol ignores all up to Sync
	for {
		m, err := c.backend.Receive()
		if err != nil {
			c.fail("FATAL", "08P01", err)
			return
		}
		_, synced := m.(*pgproto3.Sync)
		_, simple := m.(*pgproto3.Query)
		if _, leaves := m.(*pgproto3.Terminate); leaves {
			return
		} else if skipping && !synced {
			continue
		}
		if err = c.handle(ctx, m); err != nil {
			if errors.As(err, new(refused)) {
				c.fail("FATAL", "28000", err)
				return
			}
			if c.fail("ERROR", sqlState(err), err); c.status == inTransaction {
				c.status = failedTransaction
			}
		}
		c.audit(err, synced || simple)
		if skipping = err != nil && !simple; (synced || simple) && c.ready() != nil {
			return
		}
	}
}

// ready ends a round trip.
func (c *conn) ready() error {
	if c.status == idle {
		c.endPortals(false)
	}
	c.showIdle()
	c.reportSettings()
	return c.send(&pgproto3.ReadyForQuery{TxStatus: c.status})
}

// authorize asks the Gate, unless it has admitted the current statement (I1).
func (c *conn) authorize() (err error) {
	if c.admitted == nil {
		if c.admitted, err = c.admit(); err != nil {
			return refused{err}
		}
	}
	return nil
}

// audit gives the Gate the outcome of the current statement, if that has failed or is over.
func (c *conn) audit(err error, over bool) {
	if c.admitted != nil && (over || err != nil) {
		c.admitted(err)
		c.admitted = nil
	}
}

func (c *conn) handle(ctx context.Context, m pgproto3.FrontendMessage) error {
	defer c.input.unwatch()
	switch m := m.(type) {
	case *pgproto3.Sync:
		return nil
	case *pgproto3.Flush:
		return c.send()
	case *pgproto3.Query:
		return c.script(ctx, m.String)
	case *pgproto3.Parse:
		return c.parse(ctx, m)
	case *pgproto3.Bind:
		return c.bind(m)
	case *pgproto3.Describe:
		return c.describe(m)
	case *pgproto3.Execute:
		p, err := c.portal(m.Portal)
		if err != nil {
			return err
		}
		return c.execute(ctx, p, int(m.MaxRows))
	case *pgproto3.Close:
		if m.ObjectType == 'S' {
			c.closeStatement(m.Name)
		} else {
			c.closePortal(m.Name)
		}
		return c.queue(&pgproto3.CloseComplete{})
	}
	err := fmt.Errorf("the message %T is not supported", m)
	c.fail("FATAL", "08P01", err)
	return errors.Join(err, c.socket.Close())
}

// script runs the statements of a simple query until one fails. None runs if one has a syntax error.
func (c *conn) script(ctx context.Context, text string) error {
	c.closeStatement("")
	c.closePortal("")
	all, err := c.split(text, nil, true)
	if err != nil {
		return err
	}
	for _, s := range all {
		p := &portal{statement: s, simple: true, adoptsColumns: true}
		if s.copy != nil {
			p.formats = s.copy.formats()
		}
		if err := c.execute(ctx, p, 0); err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) parse(ctx context.Context, m *pgproto3.Parse) error {
	if m.Name == "" {
		c.closeStatement("")
	}
	if c.statements[m.Name] != nil {
		return errorf("42P05", "prepared statement %.80q already exists", m.Name)
	}
	all, err := c.split(m.Query, m.ParameterOIDs, false)
	if err != nil {
		return err
	}
	size := len(m.Name) + len(m.Query) + 4*len(all[0].parameters)
	if m.Name != "" && (len(c.statements) >= maxStatements || c.statementBytes+size > maxStatementBytes) {
		return errorf("54000", "a connection may have %d prepared statements of %d bytes in all: close some", maxStatements, maxStatementBytes)
	}
	if err := c.prepare(ctx, all[0]); err != nil {
		return err
	}
	all[0].size, c.statements[m.Name], c.statementBytes = size, all[0], c.statementBytes+size
	return c.queue(&pgproto3.ParseComplete{})
}

func (c *conn) statement(name string) (*statement, error) {
	if s := c.statements[name]; s != nil {
		return s, nil
	}
	return nil, errorf("26000", "prepared statement %.80q does not exist", name)
}

func (c *conn) closeStatement(name string) {
	if s := c.statements[name]; s != nil {
		c.statementBytes -= s.size
		delete(c.statements, name)
	}
}

// formats are the format codes of some values: none for text, one for all, or one each.
type formats []int16

func (f formats) of(i int) int16 {
	if len(f) == 0 {
		return pgproto3.TextFormat
	}
	return f[min(i, len(f)-1)]
}

func (f formats) fit(values int) bool {
	return (len(f) <= 1 || len(f) == values) && !slices.ContainsFunc(f, func(code int16) bool { return code != 0 && code != 1 })
}

func (c *conn) bind(m *pgproto3.Bind) error {
	if m.DestinationPortal == "" {
		c.closePortal("")
	}
	s, err := c.statement(m.PreparedStatement)
	if err == nil && s.fetch != nil { // its cursor may have been declared again
		s = new(*s)
		c.prepareFetch(s)
	}
	switch {
	case err != nil:
		return err
	case c.portals[m.DestinationPortal] != nil:
		return errorf("42P03", "portal %.80q already exists", m.DestinationPortal)
	case m.DestinationPortal != "" && len(c.portals) >= maxPortals:
		return errorf("54000", "a connection may have %d open portals: close some", maxPortals)
	case len(m.Parameters) != len(s.parameters):
		return errorf("08P01", "the Bind message has %d parameters, and the statement needs %d", len(m.Parameters), len(s.parameters))
	case !formats(m.ParameterFormatCodes).fit(len(s.parameters)) || !formats(m.ResultFormatCodes).fit(len(s.described())):
		return errorf("08P01", "the format codes do not fit %d parameters and %d columns", len(s.parameters), len(s.described()))
	}
	p := &portal{statement: s, formats: slices.Clone(m.ResultFormatCodes), arguments: make([][]byte, len(m.Parameters))}
	if s.copy != nil {
		p.formats = s.copy.formats()
	}
	size := 0
	for i, raw := range m.Parameters { // they are valid only until the next message
		if p.arguments[i] = bytes.Clone(raw); formats(m.ParameterFormatCodes).of(i) == pgproto3.BinaryFormat {
			if p.arguments[i], err = c.binaryArgument(s.parameters[i], p.arguments[i]); err != nil {
				return errorf("22P03", "parameter $%d: %v", i+1, err)
			}
		}
		if size += len(p.arguments[i]); size > maxArgumentBytes {
			return errorf("54000", "the arguments of a portal may have %d bytes as text", maxArgumentBytes)
		}
	}
	c.portals[m.DestinationPortal] = p
	return c.queue(&pgproto3.BindComplete{})
}

func (c *conn) describe(m *pgproto3.Describe) error {
	if m.ObjectType == 'S' {
		s, err := c.statement(m.Name)
		if err != nil {
			return err
		}
		return c.queue(&pgproto3.ParameterDescription{ParameterOIDs: s.parameters}, description(s.described(), nil))
	}
	p, err := c.portal(m.Name)
	if err != nil {
		return err
	}
	return c.queue(description(p.described(), p.formats))
}
