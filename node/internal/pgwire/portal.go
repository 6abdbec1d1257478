package pgwire

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
)

// row has the encoded values of a DataRow.
type row = [][]byte

// portal is a statement with its arguments, and the rest of its result.
type portal struct {
	*statement
	arguments [][]byte // in the text format
	formats   formats
	simple    bool // the columns are described when it runs

	ctx     context.Context // nil until it runs
	cancel  context.CancelFunc
	pending []row
	job     *output // of a query that still runs
}

func (c *conn) portal(name string) (*portal, error) {
	if p := c.portals[name]; p != nil {
		return p, nil
	}
	return nil, errorf("34000", "portal %.80q does not exist", name)
}

// close ends the portal's job, and waits for that.
func (p *portal) close() {
	if p.cancel != nil {
		p.cancel()
	}
	if p.job != nil {
		<-p.job.done
	}
	p.job, p.pending = nil, nil
}

func (c *conn) closePortal(name string) {
	if p := c.portals[name]; p != nil {
		p.close()
		delete(c.portals, name)
	}
}

func (c *conn) closePortals() {
	for name := range c.portals {
		c.closePortal(name)
	}
}

// execute sends the next rows of a portal, or all if limit is 0.
func (c *conn) execute(ctx context.Context, p *portal, limit int) (err error) {
	if p.command == nil && p.system == nil && p.template == nil {
		return c.queue(&pgproto3.EmptyQueryResponse{})
	}
	if err := c.mayRun(p.statement); err != nil {
		return err
	}
	fresh, tag := p.ctx == nil, p.tag
	if fresh {
		p.ctx, p.cancel = context.WithTimeout(ctx, c.timeout)
	}
	if tag == "COMMIT" && c.status == failedTransaction {
		tag = "ROLLBACK"
	}
	c.running.Store(&p.cancel)
	defer c.running.Store(nil)
	if fresh {
		err = c.open(p)
	}
	sent := 0
	if err == nil {
		sent, err = c.sendRows(p, limit)
	}
	switch c.audit(err, true); {
	case err == nil && limit > 0 && sent == limit:
		return c.queue(&pgproto3.PortalSuspended{})
	case err == nil:
		if p.columns != nil && p.command == nil {
			tag = "SELECT " + strconv.Itoa(sent)
		}
		err = c.queue(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	case errors.Is(p.ctx.Err(), context.DeadlineExceeded):
		err = errorf("57014", "the statement was canceled after its timeout of %v", c.timeout)
	case p.ctx.Err() != nil:
		err = errorf("57014", "the statement was canceled")
	}
	p.close()
	return err
}

func (c *conn) sendRows(p *portal, limit int) (sent int, err error) {
	var m pgproto3.DataRow
	for err == nil && (limit == 0 || sent < limit) {
		switch {
		case len(p.pending) > 0:
			m.Values, p.pending = p.pending[0], p.pending[1:]
			sent, err = sent+1, c.queue(&m)
		case p.job == nil:
			return sent, nil
		default:
			if err := c.send(); err != nil { // the next rows may take long
				return sent, err
			}
			select {
			case p.pending = <-p.job.batches:
			case <-p.job.done:
				return sent, p.job.err
			}
		}
	}
	return sent, err
}

// errChangedResult has PostgreSQL's words, by which drivers know that they must prepare the statement again.
var errChangedResult = errorf("0A000", "cached plan must not change result type")

// open runs a statement, or starts its job.
func (c *conn) open(p *portal) (err error) {
	columns := p.columns
	switch {
	case p.command != nil:
		p.pending, err = p.command.execute(c)
	case p.system != nil:
		p.pending, err = c.querySystem(p)
	default:
		out := &output{formats: p.formats, zone: c.zone}
		if err = c.openTemplate(p, out); returnsRows(p.template.Statement) {
			columns, p.pending = out.columns, out.rows
			break
		}
		for _, r := range out.rows { // such as the id of an INSERT's job, where drivers expect no rows
			c.notice(out.columns[0].Name + ": " + string(r[0]))
		}
	}
	switch same := func(a, b pgcatalog.Column) bool { return a.OID == b.OID && a.Name == b.Name }; {
	case err != nil || columns == nil:
		return err
	case p.simple:
		p.columns = columns
		return c.queue(description(columns, nil))
	case !slices.EqualFunc(columns, p.columns, same): // I4
		return errChangedResult
	}
	return nil
}

// lookupOf returns nil unless a statement only reads one key of a materialized table.
func (c *conn) lookupOf(s *statement) *session.Lookup {
	if slices.ContainsFunc(s.template.Slots, func(slot parser.Slot) bool { return slot.RowCount }) {
		return nil
	}
	return c.session.PlanLookup(s.template.Statement)
}

func (c *conn) openTemplate(p *portal, out *output) error {
	if p.types == nil && len(p.template.Slots) > 0 {
		if err := c.infer(p.statement); err != nil {
			return err
		}
	}
	if lookup := c.lookupOf(p.statement); lookup != nil {
		value := func(x *ast.Parameter) (types.Type, types.Value, error) { return c.argument(p, x) }
		if ran, err := lookup.Run(p.ctx, value, out); ran || err != nil {
			return err
		}
	}
	text, err := c.render(p)
	if err != nil {
		return err
	}
	parsed, err := parser.Parse(text)
	if err != nil {
		return errorf("42601", "%v", err)
	}
	c.output = out
	if _, isQuery := parsed[0].Statement.(*ast.QueryStatement); isQuery {
		return c.startQuery(p, parsed[0], text)
	}
	c.wrote = c.wrote || writes(parsed[0].Statement)
	defer c.readSession()
	return c.session.Execute(p.ctx, parsed[0], text)
}

// startQuery returns when the job of a query runs. The session is then free for other statements.
func (c *conn) startQuery(p *portal, query parser.Parsed, text string) error {
	out := c.output
	out.ctx, out.batches, out.started, out.done = p.ctx, make(chan []row), make(chan struct{}), make(chan struct{})
	p.job = out
	go func() { // portal.close ends it
		defer close(out.done)
		defer func() {
			if r := recover(); r != nil {
				c.log.Error("a query has ended with a panic: this is a bug", "panic", r, "stack", string(debug.Stack()))
				out.err = fmt.Errorf("this is a bug: %v", r)
			}
		}()
		out.err = c.session.Execute(out.ctx, query, text)
	}()
	select {
	case <-out.started:
		return nil
	case <-out.done:
		return out.err
	}
}
