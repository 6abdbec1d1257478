package bind

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Binder turns the statements of one job into logical plans.
type Binder struct {
	catalog  contract.Catalog
	settings contract.Settings
	mode     func(history bool) logical.Mode
	last     *pass     // the latest pass
	now      time.Time // see pass.now
	// ticksStamps is logical.Planner.TicksStamps.
	ticksStamps bool
	spelling    spelling
}

// New returns a binder. mode is asked for the Mode of a job that does, or does not, read the history of a table.
func New(c contract.Catalog, s contract.Settings, mode func(history bool) logical.Mode) *Binder {
	b := &Binder{catalog: c, settings: s, mode: mode}
	kept := needs{names: map[string]bool{}}
	for name := range strings.Lines(s.KeptColumns) {
		kept.names[strings.TrimSuffix(name, "\n")] = true
	}
	b.restart(kept)
	return b
}

// restart begins a pass that reads the columns which are known to be needed.
func (b *Binder) restart(n needs) {
	b.last = &pass{
		Planner: &logical.Planner{
			Settings: b.settings, Mode: b.mode(n.history), Constants: expr.NewConstants(b.settings.Pool), TicksStamps: b.ticksStamps,
		},
		catalog: b.catalog, withHistory: b.mode(true), needs: n,
		scans: map[string]*logical.Node{}, planned: map[string]*sharedPlan{}, logs: map[string]map[string]*ast.CreateTable{},
		joinOperands: map[*ast.TableRef]bool{}, now: b.now, spelling: b.spelling,
		needDomain: map[*ast.Query]bool{}, failures: map[*ast.Query]int{}, revised: map[*ast.Query]bool{},
		shadowed: map[*ast.Query]map[string]bool{}, orderAsked: map[ast.TableExpr]bool{},
	}
}

// bind calls once for each pass over statements that end with q. once returns their plans.
//
// A pass is repeated if a view has named more columns, so that each table is read by one scan, or if the job turns out
// to read the history of a table. The names cannot be collected ahead of binding: a view of which nothing is named so
// far keeps its first column, so released plans depend on the order in which the binder meets views.
func (b *Binder) bind(q *ast.Query, once func(p *pass) ([]*logical.Node, error)) error {
	b.last.needs.of(q, !b.settings.PrunesUnderStar || !HasPrunableStar(q))
	for {
		n := b.last.needs
		known := len(n.names)
		b.restart(n)
		roots, err := once(b.last)
		switch now := b.last.needs; {
		case now.history != n.history:
		case b.last.needsDecimals && b.spelling == spellingUntried:
			b.spelling = spellingOn
		case err != nil && b.spelling == spellingOn:
			b.spelling = spellingFailed
		case err != nil: // with all columns the error can say more, and a field of a ROW is found by its name alone
			b.restart(needs{all: true, history: now.history, onlyVitalOrders: now.onlyVitalOrders})
			b.last.complete = true
			_, err = once(b.last)
			return err
		case b.last.JoinsClock() && !b.ticksStamps && slices.ContainsFunc(roots, logical.Ages):
			b.ticksStamps = true
		case now.all == n.all && len(now.names) == known:
			return nil
		}
	}
}

// Query returns the plan of a query.
func (b *Binder) Query(q *ast.Query) (*logical.Node, error) {
	if q.RepeatsNames && b.settings.Batch && b.settings.Now != nil { // it is not stored, so no other process plans it
		b.now = b.settings.Now()
	}
	needed := b.last.needs
	needed.names = maps.Clone(needed.names)
	n, err := b.query(q)
	if err != nil && b.last.keepsOrders { // a sort key that cannot be computed must not cost the client its rows
		needed.onlyVitalOrders = true
		b.restart(needed)
		return b.query(q)
	}
	return n, err
}

func (b *Binder) query(q *ast.Query) (n *logical.Node, _ error) {
	err := b.bind(q, func(p *pass) ([]*logical.Node, error) {
		p.forClient = q.RepeatsNames
		r, err := p.query(q, nil, orderOfFinal)
		if err == nil {
			n = p.whole(r)
		}
		return []*logical.Node{n}, err
	})
	if err != nil {
		return nil, err
	}
	return n, b.last.typeCheck.checkKeys(n, q)
}

// Inserts returns the sink of each INSERT. All but the last have been passed before; they are bound again, so that
// the plans share their common parts.
func (b *Binder) Inserts(all []*ast.Insert) ([]*logical.Node, error) {
	sinks := make([]*logical.Node, len(all))
	err := b.bind(all[len(all)-1].Query, func(p *pass) (_ []*logical.Node, err error) {
		for k, i := range all {
			if sinks[k], err = p.insert(i); err != nil {
				return nil, err
			}
		}
		return sinks, nil
	})
	if err != nil {
		return nil, err
	}
	if b.settings.SourceTypes == nil { // stored types were checked when the job was created
		return sinks, b.last.checkStoredTypes()
	}
	for k, i := range all {
		if err := b.last.typeCheck.checkKeys(b.last.typeCheck.inserted[k], i.Query); err != nil {
			return nil, err
		}
	}
	return sinks, nil
}

// Records returns the node that passes the rows of in to r. Errors refer to the position of q.
func (b *Binder) Records(in *logical.Node, q ast.Node, r *contract.Records) (*logical.Node, error) {
	in, time, err := b.last.records(in, q, r)
	if err != nil {
		return nil, err
	}
	op := &logical.RecordsOp{Records: r, Time: time}
	return &logical.Node{Kind: logical.KindRecords, Inputs: []*logical.Node{in}, Columns: in.Columns, Updating: in.Updating, Op: op}, nil
}

// Planner returns the planner that has created the latest plan.
func (b *Binder) Planner() *logical.Planner { return b.last.Planner }

// Names reports whether the statements may read a column of this name.
func (b *Binder) Names(column string) bool { return b.last.needs.has(column) }

// Rescan returns a scan of the table of n with only the named columns, its key and its event time. It returns nil if
// that saves no column, or if the source cannot do with fewer.
func (b *Binder) Rescan(n *logical.Node, columns map[string]bool) *logical.Node {
	op, wanted := n.Scan(), &needs{names: columns}
	if shown, _ := wanted.columns(op.Relation.Table); len(shown) >= len(n.Columns) {
		return nil
	}
	scan, _ := b.last.newScan(op.Relation, op.Ref, op.From, wanted) // it is nil after an error
	return scan
}

// pass is one pass over the statements of a job.
type pass struct {
	*logical.Planner
	catalog contract.Catalog
	// withHistory is the mode after needHistory.
	withHistory logical.Mode
	scans       map[string]*logical.Node               // by table, columns and options: equal ones run once
	logs        map[string]map[string]*ast.CreateTable // the tables that read each shared log, by name and options
	with        *named
	depth       int
	constants   *expr.Budget           // of all VALUES together; nil before the first
	views       []string               // being planned
	planned     map[string]*sharedPlan // views, by their names
	needs       needs
	insertNeeds *needs // of the current INSERT alone; nil outside an INSERT, and within views, which all INSERTs share
	asked       *asked // of the current SELECT
	alive       *lifetimes
	complete    bool // all columns stay: an error can say more then
	forClient   bool // the statement is a query in PostgreSQL's dialect that is not stored
	dialect     dialect
	typeCheck   typeCheck
	// now is the time of a query in PostgreSQL's dialect, which is the same for all rows; zero for a job that reads the clock.
	now time.Time
	// joinOperands has the tables that are named in a join.
	joinOperands map[*ast.TableRef]bool
	// needDomain has the queries that could not be planned without a domain. Each is tried once, or nested ones would double the work.
	needDomain map[*ast.Query]bool
	// shadowed has the names that are known to mean a correlated query's own columns, and so stay out of its domain.
	shadowed map[*ast.Query]map[string]bool
	failures map[*ast.Query]int
	givenUp  error // of the query that has had maxFailures
	// selecting is the SELECT whose FROM is being planned, with its ORDER BY.
	selecting *ast.Query
	// orderAsked has the tables whose reader depends on the order of their rows. See inputorder.go.
	orderAsked  map[ast.TableExpr]bool
	keepsOrders bool // such a table has an ORDER BY
	// revised has the subqueries whose joins must not take the state of older releases. See revised.go.
	revised map[*ast.Query]bool
	// operands are the tables of the inner joins that are being reordered, planned ahead. See joinorder.go.
	operands map[ast.TableExpr]rel
	// needsDecimals says that an expression asks for a pass with spellingOn. See spelled.go.
	needsDecimals bool
	spelling      spelling
}

// needHistory records that the job reads the changes of a table, and not only its final rows. If operators block, the
// statement is then bound again, with retractions.
func (p *pass) needHistory() {
	if p.Mode.Blocking {
		p.needs.history, p.Mode = true, p.withHistory
	}
}
