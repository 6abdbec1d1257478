package pgwire

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/session"
)

// declaration makes a query the cursor of a DECLARE. A cursor is a portal, as in PostgreSQL.
type declaration struct {
	name    string
	formats formats
	held    bool
}

// parseDeclare reads what follows the word DECLARE, and returns the text of its query.
func parseDeclare(text string) (query string, d *declaration, err error) {
	head, rest := textBefore(text, "for")
	_, query = pgcatalog.Next(rest)
	tokens, _ := pgcatalog.Scan(nil, head)
	w := words(tokens)
	d = &declaration{name: w.next()}
	for {
		switch {
		case w.accept("binary"):
			d.formats = formats{pgproto3.BinaryFormat}
		case w.accept("no scroll", "insensitive", "asensitive"):
		case w.accept("scroll"):
			return "", nil, errorf("0A000", "SCROLL is not supported: a cursor only moves forward")
		default:
			d.held = w.accept("cursor with hold")
			if (d.held || w.accept("cursor without hold", "cursor")) && len(w) == 0 && d.name != "" && len(d.name) <= maxSetting {
				return query, d, nil
			}
			return "", nil, errorf("42601", "the syntax is DECLARE name [BINARY] [NO SCROLL] CURSOR [WITH HOLD] FOR query")
		}
	}
}

// declare starts the query of a DECLARE, so that the cursor has the rows of this moment. p is the portal of the DECLARE
// statement itself. The cursor is a second portal, which outlives p.
func (c *conn) declare(ctx context.Context, p *portal) error {
	d, query := p.declares, *p.statement
	switch {
	case d.held && c.repeats():
		return errorf("0A000", "WITH HOLD is not supported in a REPEATABLE READ transaction, whose checkpoints end with it")
	case c.status == idle && !d.held:
		return errorf("25P01", "DECLARE CURSOR can only be used in transaction blocks")
	case c.portals[d.name] != nil:
		return errorf("42P03", "cursor %.80q already exists", d.name)
	case len(c.portals) >= maxPortals:
		return errorf("54000", "a connection may have %d open portals and cursors: close some", maxPortals)
	}
	query.declares = nil
	cursor := &portal{statement: &query, arguments: p.arguments, formats: d.formats, adoptsColumns: true, held: d.held}
	cursor.begin(ctx, 0)
	defer context.AfterFunc(p.ctx, cursor.cancel)()
	if err := c.open(cursor); err != nil {
		cursor.close()
		return err
	}
	c.portals[d.name] = cursor
	return nil
}

func (c *conn) cursorNames() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.portals)), func(name string) bool { return name == "" })
}

// fetch is a FETCH or a MOVE.
type fetch struct {
	cursor string
	count  int // 0 for all rows
}

// parseFetch reads what follows the word FETCH or MOVE.
func parseFetch(w words) (*fetch, error) {
	f := &fetch{count: 1}
	if len(w) > 1 && !w.accept("next") {
		w.accept("forward")
		if w.accept("all") {
			f.count = 0
		} else if len(w) > 0 && w[0].Kind == pgcatalog.Number {
			var err error
			if f.count, err = strconv.Atoi(w.next()); err != nil || f.count == 0 {
				return nil, errorf("0A000", "the number of rows of a FETCH or MOVE must be a positive integer")
			}
		}
	}
	w.accept("from", "in")
	if len(w) != 1 {
		return nil, errorf("0A000", "a cursor only moves forward: the syntax is FETCH [NEXT | count | ALL] FROM name")
	}
	f.cursor = w.next()
	return f, nil
}

// prepareFetch gives a FETCH the columns of its cursor, if that exists.
func (c *conn) prepareFetch(s *statement) {
	if cursor := c.portals[s.fetch.cursor]; cursor != nil && s.tag == "FETCH" {
		s.columns = cursor.columns
	}
}

// fetchRows runs a FETCH or a MOVE, and sends at most limit rows unless that is 0. Two portals take part: p is the
// FETCH or MOVE statement itself, and cursor is the query whose rows it consumes.
func (c *conn) fetchRows(ctx context.Context, p *portal, limit int) (sent int, err error) {
	cursor := c.portals[p.fetch.cursor]
	if cursor == nil || !cursor.hasRows() {
		return 0, errorf("34000", "cursor %.80q does not exist", p.fetch.cursor)
	}
	if p.fetch.count > 0 {
		left := p.fetch.count - p.fetched
		if left == 0 {
			return 0, nil
		} else if limit == 0 || left < limit {
			limit = left
		}
	}
	// A FETCH may name a portal that a Bind message has created and that has not run yet. Such a portal starts in two
	// steps. begin creates cursor.cancel, which must be tied to p before open, so that canceling the FETCH also
	// interrupts open.
	fresh := cursor.ctx == nil
	if fresh {
		cursor.begin(ctx, 0)
	}
	defer context.AfterFunc(p.ctx, cursor.cancel)()
	if fresh {
		cursor.failed = c.open(cursor)
	}
	emit := func(r row) error { return c.sendAs(p, cursor, r) }
	if p.tag == "MOVE" {
		emit = func(row) error { return nil }
	} else if err = c.describeFetch(p, cursor); err != nil {
		return 0, err
	}
	sent, err = c.eachRow(cursor, limit, func(r row) error {
		if cursor.subscribes() && session.IsProgress(r[0]) { // further rows may never come
			return cmp.Or(emit(r), errPause)
		}
		return emit(r)
	})
	p.fetched += sent
	if err != nil && p.ctx.Err() == nil && cursor.ctx.Err() != nil {
		err = errorf("57014", "the cursor was canceled, or has been open for its limit of %v", statementTime)
	}
	return sent, err
}

// describeFetch gives a simple FETCH the columns and the formats of its cursor. A prepared one must have these columns.
func (c *conn) describeFetch(p, cursor *portal) error {
	if p.simple {
		p.formats = cursor.formats
	}
	return c.adopt(p, cursor.columns)
}

// sendAs sends a row of a cursor in the formats of a FETCH.
func (c *conn) sendAs(p, cursor *portal, r row) (err error) {
	for i := range r {
		if format := p.formats.of(i); format != cursor.formats.of(i) {
			if r[i], err = c.convert(cursor.columns[i].OID, r[i], format); err != nil {
				return err
			}
		}
	}
	return c.queue(&pgproto3.DataRow{Values: r})
}
