package dbserver

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// Temporary reports whether an error is temporary: the server is unreachable or busy, or it aborted the transaction in a
// conflict.
func Temporary(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	switch {
	case ReadOnly(err), errors.As(err, &pg) && pg.Routine == "RevalidateCachedQuery": // the driver prepares the statement again
		return true
	case errors.As(err, &pg):
		return slices.Contains([]string{"08", "40", "53", "57"}, pg.Code[:min(2, len(pg.Code))]) || pg.Code == "55P03" || pg.Code == "55006"
	case errors.As(err, &my):
		return slices.Contains([]uint16{1040, 1053, 1152, 1158, 1159, 1160, 1161, 1203, 1205, 1213, 1226, 1927}, my.Number)
	}
	return errors.Is(err, io.EOF) || errors.Is(err, driver.ErrBadConn) || errors.Is(err, mysql.ErrInvalidConn) ||
		errors.As(err, new(net.Error)) ||
		errors.As(err, new(*pgconn.ConnectError)) || pgconn.SafeToRetry(err) || strings.Contains(err.Error(), "unexpected EOF")
}

// ReadOnly reports whether a server has refused a write because it is a replica, as one is for a while during a failover.
func ReadOnly(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	return errors.As(err, &pg) && pg.Code == "25006" || errors.As(err, &my) && slices.Contains([]uint16{1290, 1792, 1836}, my.Number)
}

// Bounds of the time that a server may take to answer. A server that is cut off may stay silent for as long as TCP tries.
// Only tests change them.
var (
	LeastSilence  = 30 * time.Second
	silencePerRow = 10 * time.Millisecond
)

// InTime cancels work if the server does not answer in time. The limit grows with the number of rows.
func (s *Server) InTime(ctx context.Context, rows int, work func(context.Context) error) error {
	limit := s.SilenceLimit() + time.Duration(rows)*silencePerRow
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := work(ctx)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%v has not answered within %v: %w", s, limit, ctx.Err())
	}
	return err
}

// Retry retries work while its errors are temporary, for GiveUp after the first one. It marks other errors as
// permanent.
func (s *Server) Retry(ctx context.Context, what string, work func(ctx context.Context) error) error {
	giveUp := cmp.Or(s.GiveUp, DefaultGiveUp)
	clock := timeservice.Wall{}
	var since int64
	pauses := backoff.Exponential{First: 20 * time.Millisecond, Longest: time.Second}
	for first := true; ; first = false {
		err := work(ctx)
		if first {
			since = clock.Nanos()
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case !Temporary(err):
			return connectors.Permanent(fmt.Errorf("database: %s: %w", what, err))
		case time.Duration(clock.Nanos()-since) > giveUp:
			return fmt.Errorf("database: %s: gave up after %v: %w", what, giveUp, err)
		}
		connectors.ReportRetry(ctx, err)
		if !pauses.Wait(ctx) {
			return ctx.Err()
		}
	}
}

// The numbers of the server's errors.
const DatabaseDenied, ColumnDenied, LockTimeout, DefinitionChanged = 1044, 1143, 1205, 1412

func IsMySQLError(err error, number uint16) bool {
	my, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && my.Number == number
}
