package binlog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file applies logged statements to the tables of the position. DDL updates their layouts. A statement that changes rows without row
// events leaves a gap: Capture then reads the table again, and the other sources report the gap to their consumer.
//
// An online schema change, as by gh-ost, alters the table t by creating a working table such as _t_gho, altering and filling that, and
// renaming it to t. The working table is tracked as a shadow: its DDL is followed and its rows are ignored, so its layout is known at the
// swap.

// statement applies a statement of the log to the captured tables.
func (f *follower) statement(ctx context.Context, s loggedStatement) error {
	if foreignKeyWords.MatchString(s.text) {
		if err := f.followCascades(ctx, s.text); err != nil {
			return err
		}
	}
	p, strict := s.tokens(), s.mode&modeStrict != 0
	if p.accept("SET", "STATEMENT") {
		strict = strict && !slices.ContainsFunc(p.rest, func(t token) bool { return strings.EqualFold(t.text, "sql_mode") })
		p.skipPast("FOR")
	}
	if p.accept("WITH") { // MySQL allows common table expressions before UPDATE and DELETE
		for len(p.rest) > 0 && !p.peek().isAny("UPDATE", "DELETE") {
			if p.group() == nil {
				p.next()
			}
		}
	}
	switch verb := p.next(); {
	case verb.is("TRUNCATE"):
		p.skip("TABLE")
		name := p.table()
		if id := f.id(name); (f.inSnapshot(id) || f.inRanges(id)) && (f.Keyless || !f.pending(id)) {
			return nil
		} else if f.Options != nil && !f.pending(id) {
			f.hold(capture.EventTruncate, f.At.Captured[id].Definition, nil)
			return nil
		} else if f.Options == nil && f.At.Captured[id] != nil && !f.At.Captured[id].Shadow {
			return f.Send(ctx, f.Truncation(f.Selection, name))
		}
		return f.lose(ctx, name, "the table was truncated")
	case verb.isAny("DROP", "CREATE", "ALTER", "RENAME") && (f.surveyed() || f.repeatsDDL()):
	case verb.is("DROP"):
		return f.drop(ctx, p)
	case verb.is("CREATE"):
		return f.create(ctx, p)
	case verb.is("ALTER"):
		return f.alter(ctx, p, strict)
	case verb.is("RENAME") && p.peek().isAny("TABLE", "TABLES"):
		p.next()
		p.conditional()
		var pairs [][2]capture.QualifiedName
		for _, pair := range p.list() {
			from := pair.table()
			pair.skipPast("TO")
			pairs = append(pairs, [2]capture.QualifiedName{from, pair.table()})
		}
		return f.rename(ctx, pairs)
	case verb.isAny("INSERT", "REPLACE", "UPDATE", "DELETE", "LOAD"): // a session may set its own binlog_format
		write := *p
		for len(p.rest) > 0 && !p.peek().isAny("(", "SET", "SELECT", "VALUE", "VALUES", "WHERE") {
			if p.peek().quote == '\'' {
				p.next()
			} else if err := f.miss(ctx, p.table(), "the table was changed by a statement that was logged without its rows"); err != nil {
				return err
			}
		}
		return f.followIndirectWrite(ctx, write)
	case verb.isAny("SELECT", "DO"): // the call of a stored function that writes
		return f.followIndirectWrite(ctx, tokens{})
	}
	return nil
}

// lose reports a gap, if the table is captured.
func (f *follower) lose(ctx context.Context, name capture.QualifiedName, what string) error {
	if t := f.At.Captured[f.id(name)]; t == nil || t.Shadow {
		return nil
	}
	return f.sendGap(ctx, name, what)
}

// forget removes a table that no longer exists from the position. Capture emits an EventDrop, and the other sources report a gap.
func (f *follower) forget(ctx context.Context, name capture.QualifiedName, what string) (err error) {
	if t := f.At.Captured[f.id(name)]; t != nil && f.Options != nil {
		f.holdGone(t.Definition)
	} else {
		err = f.lose(ctx, name, what)
	}
	if id := f.id(name); f.At.Captured[id] != nil {
		f.vacate(id)
	}
	return err
}

func (f *follower) drop(ctx context.Context, p *tokens) (err error) {
	switch what := p.next(); {
	case what.isAny("TABLE", "TABLES"):
		p.conditional()
		for _, item := range p.list() {
			err = cmp.Or(err, f.forget(ctx, item.table(), "the table was dropped"))
		}
	case what.isAny("DATABASE", "SCHEMA"):
		p.conditional()
		err = f.dropDatabase(ctx, p.next().text)
	case what.is("INDEX") && p.skipPast("ON"):
		err = f.change(ctx, p.table(), tableChange{dropsIndex: true})
	}
	return err
}

func (f *follower) dropDatabase(ctx context.Context, schema string) (err error) {
	for _, id := range f.At.CapturedIDs() {
		if name := f.At.Captured[id].QualifiedName; f.id(capture.QualifiedName{Schema: schema, Name: name.Name}) == id {
			err = cmp.Or(err, f.forget(ctx, name, "the table's database was dropped"))
		}
	}
	return err
}

// shadows reports whether a table is the working copy of a captured one.
func (f *follower) shadows(name capture.QualifiedName) bool {
	original, ok := capture.ShadowOf(name)
	return ok && f.At.Captured[f.id(original)] != nil
}

func (f *follower) create(ctx context.Context, p *tokens) error {
	replaces := p.accept("OR", "REPLACE")
	unique := p.accept("UNIQUE")
	p.skip("FULLTEXT", "SPATIAL")
	switch what := p.next(); {
	case what.is("INDEX") && p.skipPast("ON"): // it may add a hidden column
		return f.change(ctx, p.table(), tableChange{unique: unique})
	case what.isAny("DATABASE", "SCHEMA") && replaces:
		return f.dropDatabase(ctx, p.next().text)
	case !what.is("TABLE"):
		return nil
	}
	conditional, name := p.conditional(), p.table()
	if replaces {
		if err := f.forget(ctx, name, "the table was replaced"); err != nil {
			return err
		}
	}
	if f.Logs() {
		return f.createForLog(ctx, p, name, conditional)
	}
	if conditional && f.At.Captured[f.id(name)] != nil || !f.selects(name) && !f.shadows(name) {
		return nil
	}
	if f.Options != nil && f.selects(name) {
		return f.arrive(ctx, name, "it was created")
	}
	t, err := f.created(ctx, name, cmp.Or(p.group(), p), p)
	switch {
	case err != nil:
		return err
	case t.Layout == nil:
		err = f.assume(ctx, name)
	default:
		f.redefine(t)
	}
	if err != nil || !f.selects(name) {
		return err
	}
	return cmp.Or(f.alignWithCatalog(ctx, name), f.checkLogged(ctx, name))
}

// created returns the definition of a new table. Its Layout is nil if the statement does not tell.
func (f *follower) created(ctx context.Context, name capture.QualifiedName, elements, options *tokens) (t capture.Table, _ error) {
	if elements.accept("LIKE") {
		if like := f.At.Captured[f.id(elements.table())]; like != nil {
			t = *like
		}
	} else if elements != options {
		if t.Charset = options.tableCharset(); t.Charset == "" {
			rows, err := f.query(ctx, "SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = ?", name.Schema)
			if err != nil {
				return t, err
			} else if len(rows) > 0 {
				t.Charset = *rows[0][0]
			}
		}
		var c tableChange
		c.addColumns(elements.list(), false)
		t.Layout, _ = c.apply(nil, t.Charset, f.flavor == protocol.MariaDBFlavor)
	}
	t.QualifiedName, t.Shadow, t.Assumed, t.Definition = name, !f.selects(name), false, nil
	return t, nil
}

func (f *follower) alter(ctx context.Context, p *tokens, strict bool) error {
	p.skip("ONLINE")
	ignores := p.accept("IGNORE")
	if !p.accept("TABLE") {
		return nil
	}
	p.conditional()
	name := p.table()
	c := p.alterTable(name)
	c.ignores, c.coerces = ignores, ignores || !strict
	if ignores && c.unique { // the server deletes the rows that violate the new key
		c.losses = append(c.losses, name)
	}
	if id := f.id(name); c.shrinks && f.Options != nil && f.Options.IgnoresTruncate && f.At.Captured[id] != nil {
		f.hold(capture.EventTruncate, f.At.Captured[id].Definition, nil)
		c.losses = nil
	}
	for _, lost := range c.losses {
		const what = "ALTER TABLE has removed or exchanged rows of the table or of a partition"
		if f.Reloads && f.selects(lost) && f.At.Captured[f.id(lost)] != nil {
			f.ReadAgain(f.Selection, capture.Snapshot{Table: f.id(lost)}, what)
		} else if err := f.lose(ctx, lost, what); err != nil {
			return err
		}
	}
	if c.rename == nil || f.id(*c.rename) == f.id(name) {
		return f.change(ctx, name, c)
	}
	if f.Options != nil { // its columns are looked up under the new name
		if err := f.rename(ctx, [][2]capture.QualifiedName{{name, *c.rename}}); err != nil {
			return err
		}
		return f.change(ctx, *c.rename, c)
	}
	if err := f.change(ctx, name, c); err != nil {
		return err
	}
	return f.rename(ctx, [][2]capture.QualifiedName{{name, *c.rename}})
}

// change applies the clauses of an ALTER TABLE to a table, if it is captured.
func (f *follower) change(ctx context.Context, name capture.QualifiedName, c tableChange) error {
	old := f.At.Captured[f.id(name)]
	if old == nil {
		return nil
	}
	// included says that the layout was read from the catalog after this statement, and so already has its effect.
	t, included := *old, !old.Described.Before(f.here)
	if included && t.Assumed && slices.ContainsFunc(c.columns, func(c columnChange) bool { return c.from != "" || c.first || c.after != "" }) {
		return errUnknownLayout(name)
	}
	if !included {
		var ok bool
		t.Declared = f.declare(old, c)
		t.Charset, t.Hidden, t.Older, t.Assumed = cmp.Or(c.charset, t.Charset), nil, nil, false
		if mariadb := f.flavor == protocol.MariaDBFlavor; t.Partial {
			t.Layout, ok = c.applyToPart(t.Layout, t.Charset, mariadb)
		} else {
			c.effective(t.Layout)
			t.Layout, ok = c.apply(t.Layout, t.Charset, mariadb)
		}
		c.coerced = c.findCoerced(old.Layout, t.Layout)
		if ok && old.Layout != nil && !c.versions {
			f.redefine(t)
		} else if err := f.assume(ctx, name); err != nil {
			return err
		}
	}
	if t.Shadow {
		return f.changeShadow(ctx, old, c)
	}
	loss := ""
	if c.ignores && !c.unique { // alter has reported that one
		drops, err := f.mayDropRows(ctx, name, c, old.Layout, f.At.Captured[f.id(name)].Layout)
		if err != nil {
			return err
		} else if drops {
			loss = "ALTER IGNORE TABLE may have dropped rows"
		}
	}
	switch {
	case c.dropsIndex && old.UniqueKey:
		return f.altered(ctx, name, old, "the index that stands in for its primary key may have been dropped")
	case f.Options != nil:
		return f.altered(ctx, name, old, cmp.Or(c.doubt(), loss))
	case loss != "":
		return f.replace(ctx, name, loss)
	}
	return f.followRewrites(ctx, name, c, old.Layout)
}

// changeShadow records whether a change of a working table, which was old before it, will make the swap change or drop rows.
func (f *follower) changeShadow(ctx context.Context, old *capture.Table, c tableChange) error {
	t := *f.At.Captured[f.id(old.QualifiedName)]
	original, _ := capture.ShadowOf(t.QualifiedName)
	drops, err := f.mayDropRows(ctx, original, c, old.Layout, t.Layout) // the working table may be gone by now
	if f.Options != nil {
		t.Doubt = cmp.Or(old.Doubt, c.doubt())
	} else {
		t.Doubt = cmp.Or(old.Doubt, f.shadowDoubt(c))
	}
	if c.unique {
		t.Doubt = cmp.Or(t.Doubt, "an online schema change has added a unique key, and may have dropped duplicates")
	} else if drops {
		t.Doubt = cmp.Or(t.Doubt, "an online schema change may have dropped rows that do not fit the new definition")
	}
	f.redefine(t)
	return err
}

// recheck fails if DDL has made a table unfit for capture. If it is gone by now, the log will say so.
func (f *follower) recheck(ctx context.Context, name capture.QualifiedName) error {
	t, err := f.describe(ctx, name)
	if err != nil || t == nil {
		return err
	}
	if _, err := f.inspect(ctx, name); err != nil {
		return err
	}
	return f.align(ctx, t)
}

// rename handles the pairs of one RENAME TABLE. A swap with the working table of an online schema change keeps all
// rows. Any other table that takes a selected name is read from scratch.
func (f *follower) rename(ctx context.Context, pairs [][2]capture.QualifiedName) (err error) {
	online := map[string]bool{}
	for _, pair := range pairs {
		if original, ok := capture.ShadowOf(pair[0]); ok && f.id(original) == f.id(pair[1]) && f.At.Captured[f.id(original)] != nil {
			online[f.id(original)] = true
		}
	}
	for i := 0; err == nil && i < len(pairs); i++ {
		from, to := pairs[i][0], pairs[i][1]
		if online[f.id(from)] {
			continue // the pair that gives its name to the working table replaces it
		}
		if f.Options != nil {
			err = f.moved(ctx, from, to, online[f.id(to)])
			continue
		}
		old, replaced := f.At.Captured[f.id(from)], f.At.Captured[f.id(to)]
		if err = f.forget(ctx, from, "the table was renamed or replaced"); err != nil || !f.selects(to) { // err ends the loop
			continue
		}
		if old != nil && old.Layout != nil {
			t := *old
			t.QualifiedName, t.Shadow, t.Doubt = to, false, ""
			f.redefine(t)
		} else {
			err = f.assume(ctx, to)
		}
		if err == nil && online[f.id(to)] {
			err = f.swapped(ctx, to, old, replaced)
		} else {
			f.At.Schedule(capture.Snapshot{Table: f.id(to)})
		}
	}
	return err
}

// swapped handles a table that the working table of an online schema change has replaced. shadow is nil if that was not tracked.
func (f *follower) swapped(ctx context.Context, name capture.QualifiedName, shadow, replaced *capture.Table) error {
	differences := columnDifferences(replaced.Layout, f.At.Captured[f.id(name)].Layout)
	switch {
	case shadow != nil && shadow.Doubt != "":
		return f.replace(ctx, name, shadow.Doubt)
	case f.FollowsTruncate: // only its name suggests that a tool has given it the same rows
		return f.replace(ctx, name, "another table has been swapped in")
	}
	return f.followRewrites(ctx, name, differences, replaced.Layout)
}
