package pgwire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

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
	// adoptsColumns says that the client has been told of none, so that they may differ from those of the statement.
	adoptsColumns bool
	// held is set for a cursor WITH HOLD, and committed once that has outlived its transaction.
	held, committed bool

	ctx     context.Context // nil until it runs
	cancel  context.CancelFunc
	pending []row
	job     *output // of a query that still runs
	failed  error   // ends its rows
	fetched int     // the rows that a FETCH has sent
}

func (c *conn) portal(name string) (*portal, error) {
	if p := c.portals[name]; p != nil {
		return p, nil
	}
	return nil, errorf("34000", "portal %.80q does not exist", name)
}

// begin gives a portal its context. A timeout of 0 stands for the default, which is none for a subscription.
func (p *portal) begin(ctx context.Context, timeout time.Duration) {
	if timeout == 0 && p.subscribes() {
		p.ctx, p.cancel = context.WithCancel(ctx)
	} else {
		p.ctx, p.cancel = context.WithTimeout(ctx, cmp.Or(timeout, statementTime))
	}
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

// endPortals closes the portals that end with their transaction.
func (c *conn) endPortals(rollBack bool) {
	for name, p := range c.portals {
		p.committed = p.committed || p.held && !rollBack
		if !p.committed {
			c.closePortal(name)
		}
	}
}

// execute sends the next rows of a portal, or all if limit is 0.
func (c *conn) execute(ctx context.Context, p *portal, limit int) (err error) {
	if p.command == nil && p.system == nil && p.template == nil && p.fetch == nil {
		return c.queue(&pgproto3.EmptyQueryResponse{})
	}
	if err := c.mayRun(p.statement); err != nil {
		return err
	}
	fresh, tag := p.ctx == nil, p.tag
	if fresh {
		p.begin(ctx, c.timeout)
	}
	if tag == "COMMIT" && c.status == failedTransaction {
		tag = "ROLLBACK"
	}
	c.running.Store(&p.cancel)
	defer c.running.Store(nil)
	defer c.input.unwatch()
	c.showActive(p.statement)
	if p.copy != nil || p.tag == "MOVE" {
		limit = 0
	}
	sent, err := c.proceed(ctx, p, fresh, limit)
	switch c.audit(err, true); {
	case err == nil && limit > 0 && sent == limit:
		return c.queue(&pgproto3.PortalSuspended{})
	case err == nil:
		if p.copy != nil || p.fetch != nil {
			tag += " " + strconv.Itoa(sent)
		} else if p.described() != nil && p.command == nil {
			tag = "SELECT " + strconv.Itoa(sent)
		}
		err = c.queue(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	case errors.Is(p.ctx.Err(), context.DeadlineExceeded):
		err = errorf("57014", "the statement was canceled after its timeout of %v", cmp.Or(c.timeout, statementTime))
	case p.ctx.Err() != nil:
		err = errorf("57014", "the statement was canceled")
	}
	p.close()
	p.failed = err
	return err
}

// proceed opens a portal if it is fresh, and sends its next rows.
func (c *conn) proceed(ctx context.Context, p *portal, fresh bool, limit int) (sent int, err error) {
	switch {
	case p.fetch != nil:
		return c.fetchRows(ctx, p, limit)
	case !fresh && (p.declares != nil || p.copy != nil):
		return 0, errorf("55000", "the portal of a %s cannot be run again", p.tag)
	case p.declares != nil:
		return 0, c.declare(ctx, p)
	case fresh:
		if err := c.open(p); err != nil {
			return 0, err
		}
	}
	if p.copy != nil {
		return c.copyOut(p)
	}
	var m pgproto3.DataRow
	return c.eachRow(p, limit, func(r row) error {
		m.Values = r
		return c.queue(&m)
	})
}

// recheckTime is how long a statement sends or awaits rows before the Gate is asked again.
const recheckTime = time.Second

// errPause makes eachRow return after a row that was emitted, as its limit does.
var errPause = errors.New("no more rows for now")

// eachRow takes the next rows of a portal, or all if limit is 0. After an error it has no more.
func (c *conn) eachRow(p *portal, limit int, emit func(row) error) (sent int, _ error) {
	var recheck <-chan time.Time
	if p.job != nil {
		recheck = time.Tick(recheckTime)
		c.input.watch(c.hangUp)
	}
	for p.failed == nil && (limit == 0 || sent < limit) {
		switch {
		case len(p.pending) > 0:
			sent, p.failed, p.pending = sent+1, emit(p.pending[0]), p.pending[1:]
			if errors.Is(p.failed, errPause) {
				p.failed = nil
				return sent, nil
			}
		case p.job == nil:
			return sent, nil
		default:
			if err := c.send(); err != nil { // the next rows may take long
				return sent, err
			}
			select {
			case p.pending = <-p.job.batches:
			case <-p.job.done:
				p.failed = p.job.err
				return sent, p.failed
			case <-recheck:
				if _, err := c.admit(); err != nil { // the statement is audited once, when it ends
					p.failed = refused{err}
				}
			}
		}
	}
	return sent, p.failed
}

// errChangedResult has PostgreSQL's words, by which drivers know that they must prepare the statement again.
var errChangedResult = errorf("0A000", "cached plan must not change result type")

// open runs a statement, or starts its job.
func (c *conn) open(p *portal) (err error) {
	if p.subscribes() && c.repeats() {
		return errorf("25001", "SUBSCRIBE follows the latest rows, so it cannot run in a REPEATABLE READ transaction")
	}
	if p.template != nil && p.isQuery() {
		if err := c.beginQuery(); err != nil {
			return err
		}
	}
	columns := p.columns
	switch {
	case p.command != nil:
		p.pending, err = p.command.execute(c)
	case p.system != nil:
		p.pending, err = c.querySystem(p)
	default:
		out := &output{formats: p.formats, zone: c.zone, dialect: c.hasDialect()}
		if err = c.openTemplate(p, out); returnsRows(p.template.Statement) {
			columns, p.pending = out.columns, out.rows
			break
		}
		for _, r := range out.rows { // such as the id of an INSERT's job, where drivers expect no rows
			c.notice(out.columns[0].Name + ": " + string(r[0]))
		}
	}
	if err != nil || columns == nil {
		return err
	}
	return c.adopt(p, columns)
}

// adopt makes columns those of a portal's result, unless the client expects others (I4).
func (c *conn) adopt(p *portal, columns []pgcatalog.Column) error {
	same := func(a, b pgcatalog.Column) bool { return a.OID == b.OID && a.Name == b.Name }
	if !p.adoptsColumns && !slices.EqualFunc(columns, p.columns, same) {
		return errChangedResult
	}
	if p.adoptsColumns {
		p.columns = columns
	}
	if p.simple && p.copy == nil {
		return c.queue(description(columns, p.formats))
	}
	return nil
}

// lookupOf returns nil unless a statement only reads some keys or an index of a materialized table, at its latest checkpoint.
func (c *conn) lookupOf(s *statement) *session.Lookup {
	if c.repeats() || slices.ContainsFunc(s.template.Slots, func(slot parser.Slot) bool { return slot.RowCount }) {
		return nil
	}
	return c.session.PlanLookup(s.template.Statement)
}

func (c *conn) openTemplate(p *portal, out *output) error {
	if err := c.resolve(p.statement); err != nil {
		return err
	}
	if p.types == nil && len(p.template.Slots) > 0 {
		described := p.columns
		if err := c.infer(p.ctx, p.statement); err != nil {
			p.types = nil
			return err
		}
		if !p.adoptsColumns {
			p.columns = described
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
	parsed[0].Ignored = p.template.Ignored
	hasArray := slices.ContainsFunc(p.template.Slots, func(s parser.Slot) bool { return p.types[s.Parameter].Kind == types.Array })
	if hasArray && !c.repeats() { // a list of keys is known only now
		if lookup := c.session.PlanLookup(parsed[0].Statement); lookup != nil {
			if ran, err := lookup.Run(p.ctx, nil, out); ran || err != nil {
				return err
			}
		}
	}
	c.output = out
	if p.subscribes() && p.simple && p.copy == nil {
		c.notice("a subscription has no end, and psql shows no rows before that: use COPY (SUBSCRIBE …) TO STDOUT, or a cursor")
	}
	if p.isQuery() {
		return c.startQuery(p, parsed[0], text)
	}
	c.wrote = c.wrote || writes(parsed[0].Statement)
	defer c.readSession()
	return c.session.Execute(c.supervised(p.ctx, p.statement), parsed[0], text)
}

// startQuery returns when the job of a query runs. The session is then free for other statements.
func (c *conn) startQuery(p *portal, query parser.Parsed, text string) error {
	out := c.output
	out.ctx, out.batches, out.started, out.done = p.ctx, make(chan []row), make(chan struct{}), make(chan struct{})
	p.job = out
	ctx := c.supervised(p.ctx, p.statement)
	go func() { // portal.close ends it
		defer close(out.done)
		defer func() {
			if r := recover(); r != nil {
				c.log.Error("a query has ended with a panic: this is a bug", "panic", r, "stack", string(debug.Stack()))
				out.err = fmt.Errorf("this is a bug: %v", r)
			}
		}()
		out.err = c.session.Execute(ctx, query, text)
	}()
	select {
	case <-out.started:
		return nil
	case <-out.done:
		return out.err
	}
}
