package table

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/sql/plan"
)

// PostgreSQL's log does not show another collation or another order of labels. So a source polls the catalog for them, soon after its
// start and then periodically.
const firstTypeCheck, typeCheckPeriod = 3 * time.Second, 30 * time.Second

// watchTypes checks the option scan.assumed-types of all members in the background, until stop is called. It sets r.outdated, and
// r.unchecked while the database does not answer.
func (r *sharedReader) watchTypes() (stop func()) {
	members := slices.DeleteFunc(slices.Clone(r.source.members), func(m plan.SharedMember) bool {
		return len(m.Table.(*changesTable).assumed) == 0
	})
	if len(members) == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	// Ends when stop is called, or when it has found a changed type.
	go func() {
		for pause := firstTypeCheck; r.outdated.Load() == nil; pause = typeCheckPeriod {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}
			err := kit.Guard(func() error { return r.checkTypes(ctx, members) })
			if ctx.Err() != nil {
				return
			}
			r.unchecked.Store(err != nil)
			if err != nil {
				r.ctx.Log.Warn("cannot check whether the collations and enums of the captured tables have changed", "error", err)
			}
		}
		r.ctx.Wake()
	}()
	return cancel
}

// withTypeChecks returns a context whose splits report cdcreport.TypesUnchecked while the check fails, so that the job counts as degraded.
func (r *sharedReader) withTypeChecks(ctx connectors.ReaderContext) connectors.ReaderContext {
	measure := ctx.Measure
	if measure == nil {
		return ctx
	}
	ctx.Measure = func(split string, progress func() connectors.Progress) {
		measure(split, func() connectors.Progress {
			p := progress()
			if r.unchecked.Load() && p.Pending != connectors.Unreachable {
				p.Pending = cdcreport.TypesUnchecked
			}
			return p
		})
	}
	return ctx
}

func (r *sharedReader) checkTypes(ctx context.Context, members []plan.SharedMember) error {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	db, err := members[0].Table.(*changesTable).config.Server.Open()
	if err != nil {
		return err
	}
	defer db.Close() // it has only read
	for _, m := range members {
		change, err := m.Table.(*changesTable).changedType(ctx, db)
		if err != nil {
			return err
		}
		if change != "" {
			failure := fmt.Errorf("%s: RESUME a materialized table that reads it", change)
			r.outdated.Store(new(connectors.Permanent((&capture.Selection{Member: m.Name}).Blame(failure))))
			break
		}
	}
	return nil
}

// changedType describes a column whose assumed type no longer holds, if there is one. The capture itself reports a missing column.
func (p *changesTable) changedType(ctx context.Context, db *database.DB) (string, error) {
	now, err := p.textTypes(ctx, db)
	if err != nil {
		return "", err
	}
	for _, a := range p.assumed {
		if t := now[a.Column]; t != nil && !a.Holds(t) {
			return fmt.Sprintf("column %s of %s is now %s, and compares its values differently", a.Column, p.config.Table, t.Name), nil
		}
	}
	return "", nil
}
