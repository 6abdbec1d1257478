package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/ast"
)

// defaultLSNTimeout is that of WAIT FOR LSN.
const defaultLSNTimeout = "30 s"

// LSNWaiter is a Materializer that supports WAIT FOR LSN.
type LSNWaiter interface {
	// AwaitLSN returns when queries of a table see all commits up to a position in its source's log, or ctx is done. It then
	// returns the position that they see. id is catalog.Materialized.ID.
	AwaitLSN(ctx context.Context, table, id string, lsn uint64) (visible uint64, err error)
}

// constantText returns the value of a string literal; "" for another expression.
func constantText(x ast.Expr) string {
	if cast, ok := x.(*ast.Cast); ok { // as the value of a parameter is written
		x = cast.X
	}
	if l, ok := x.(*ast.Literal); ok && l.Kind == ast.String {
		return l.Text
	}
	return ""
}

// parseLSN reads PostgreSQL's text of a pg_lsn.
func parseLSN(x ast.Expr) (uint64, error) {
	before, after, _ := strings.Cut(constantText(x), "/")
	high, badHigh := strconv.ParseUint(before, 16, 32)
	low, badLow := strconv.ParseUint(after, 16, 32)
	if badHigh == nil && badLow == nil {
		return high<<32 | low, nil
	}
	return 0, ast.Errorf(x, "an LSN is a string such as '0/16B3748', as pg_current_wal_lsn() returns it")
}

func lsnText(lsn uint64) string { return fmt.Sprintf("%X/%X", lsn>>32, uint32(lsn)) }

func (s *Session) waitForLSN(ctx context.Context, st *ast.WaitForLSN) error {
	lsn, err := parseLSN(st.LSN)
	if err != nil {
		return err
	}
	timeout, err := jobconfig.ParseDuration(cmp.Or(st.Timeout, defaultLSNTimeout))
	if err != nil || timeout <= 0 {
		return ast.Errorf(st, "TIMEOUT takes a positive duration, such as '5 s'")
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	s.statement = limited
	e, _, err := s.findMaterialized(st.Table)
	if err != nil {
		return err
	}
	engine, ok := s.config.Engine.(LSNWaiter)
	if !ok {
		return ast.Errorf(st, "WAIT FOR LSN needs a SQL session on a cluster")
	}
	visible, err := engine.AwaitLSN(limited, e.Name(), e.Materialized.ID, lsn)
	switch {
	case err == nil:
		s.config.Notes("materialized table " + e.Path[2] + " is at LSN " + lsnText(visible))
		return nil
	case ctx.Err() != nil || !errors.Is(limited.Err(), context.DeadlineExceeded):
		return fmt.Errorf("cannot wait for materialized table %s: %w", e.Path[2], err)
	}
	return fmt.Errorf("materialized table %s has not reached LSN %s within %v, and is at %s: %w", e.Path[2], lsnText(lsn),
		timeout.Round(time.Millisecond), lsnText(visible), err)
}
