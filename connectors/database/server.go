package database

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// DefaultGiveUp is how long an unreachable server is retried. It is longer than a typical restart.
const DefaultGiveUp = time.Minute

// Server identifies a database and how to connect to it.
type Server struct {
	// URL is postgres://USER:PASSWORD@HOST:PORT/DATABASE, or the same with mysql://. Driver options follow a '?'.
	URL string
	// GiveUp is how long an unreachable server is retried before the job fails; DefaultGiveUp for 0.
	GiveUp time.Duration
}

// String omits the password.
func (s Server) String() string {
	u, err := url.Parse(s.URL)
	if err != nil { // the error would quote the password
		return "a database server"
	}
	return u.Scheme + "://" + u.Host + u.Path
}

// GoString omits the password.
func (s Server) GoString() string { return s.String() }

// Instant is an argument that is a point in time, whatever the time zone of the session is. MySQL takes a time.Time as a local time.
type Instant struct{ time.Time }

// Value implements driver.Valuer.
func (t Instant) Value() (driver.Value, error) { return t.UTC(), nil }

// open returns a pool that connects on first use.
func (s *Server) open() (*sql.DB, syntax, error) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" {
		return nil, syntax{}, errors.New("database: the server's URL is not postgres://USER:PASSWORD@HOST:PORT/DATABASE, or mysql://…")
	}
	d, ok := map[string]syntax{"postgres": postgresSQL, "postgresql": postgresSQL, "mysql": mysqlSQL, "mariadb": mysqlSQL}[u.Scheme]
	if !ok {
		return nil, d, fmt.Errorf("database: unsupported URL scheme %q; use postgres or mysql", u.Scheme)
	}
	db, err := d.open(s)
	return db, d, err
}

func (s *Server) isMySQL() bool { return !strings.HasPrefix(s.URL, "postgres") }

func (s *Server) mysqlConfig() (*mysql.Config, error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, errors.New("database: the server's URL is not mysql://USER:PASSWORD@HOST:PORT/DATABASE")
	}
	c, err := mysql.ParseDSN("tcp(" + u.Host + ")/?" + u.RawQuery) // TLS takes the server's name from there
	if err != nil {
		return nil, fmt.Errorf("database: the options of %v: %w", s, err)
	}
	c.User, c.DBName, c.ParseTime = u.User.Username(), strings.TrimPrefix(u.Path, "/"), true
	c.Passwd, _ = u.User.Password()
	return c, nil
}

func (s *Server) check() error {
	db, _, err := s.open()
	if err != nil {
		return err
	}
	return db.Close()
}

// passing reports whether an error is temporary: the server is unreachable or busy, or it aborted the transaction in a
// conflict.
func passing(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	switch {
	case readOnly(err), errors.As(err, &pg) && pg.Routine == "RevalidateCachedQuery": // the driver prepares the statement again
		return true
	case errors.As(err, &pg):
		return slices.Contains([]string{"08", "40", "53", "57"}, pg.Code[:min(2, len(pg.Code))]) || pg.Code == "55P03" || pg.Code == "55006"
	case errors.As(err, &my):
		return slices.Contains([]uint16{1040, 1053, 1152, 1158, 1159, 1160, 1161, 1203, 1205, 1213, 1226, 1927}, my.Number)
	}
	return errors.Is(err, io.EOF) || errors.Is(err, driver.ErrBadConn) || errors.Is(err, mysql.ErrInvalidConn) || errors.As(err, new(net.Error)) ||
		errors.As(err, new(*pgconn.ConnectError)) || pgconn.SafeToRetry(err) || strings.Contains(err.Error(), "unexpected EOF")
}

// readOnly reports whether a server has refused a write because it is a replica, as one is for a while during a failover.
func readOnly(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	return errors.As(err, &pg) && pg.Code == "25006" || errors.As(err, &my) && slices.Contains([]uint16{1290, 1792, 1836}, my.Number)
}

// alreadyThere reports whether CREATE TABLE failed because another session has just created the table.
func alreadyThere(err error) bool {
	var pg *pgconn.PgError
	return errors.As(err, &pg) && (pg.Code == "23505" || pg.Code == "42P07" || pg.Code == "42710")
}

// Bounds of the time that a server may take to answer. A server that is cut off may stay silent for as long as TCP tries.
// Only tests change them.
var (
	leastSilence  = 30 * time.Second
	silencePerRow = 10 * time.Millisecond
)

// inTime cancels work if the server does not answer in time. The limit grows with the number of rows.
func (s *Server) inTime(ctx context.Context, rows int, work func(context.Context) error) error {
	limit := s.silenceLimit() + time.Duration(rows)*silencePerRow
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := work(ctx)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%v has not answered within %v: %w", s, limit, ctx.Err())
	}
	return err
}

// again retries work while its errors are temporary, for GiveUp after the first one. It marks other errors as
// permanent.
func (s *Server) again(ctx context.Context, what string, work func(ctx context.Context) error) error {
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
		case !passing(err):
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
