package database

import (
	"database/sql"
	"database/sql/driver"
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/binlog"
	"github.com/weirstream/weir/connectors/internal/capture/postgres"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

func (s *Server) backend() capture.Backend {
	if s.endpoint().IsMySQL() {
		return binlog.Backend{}
	}
	return postgres.Backend{}
}

// DefaultGiveUp is how long an unreachable server is retried. It is longer than a typical restart.
const DefaultGiveUp = dbserver.DefaultGiveUp

// Server identifies a database and how to connect to it.
type Server struct {
	// URL is postgres://USER:PASSWORD@HOST:PORT/DATABASE, or the same with mysql://. Driver options follow a '?'.
	// With the option tls, MySQL also takes the keys of package tlsconfig, such as ssl.truststore.location.
	URL string
	// GiveUp is how long an unreachable server is retried before the job fails; DefaultGiveUp for 0.
	GiveUp time.Duration
}

// String omits the password.
func (s Server) String() string { return dbserver.Server(s).String() }

// GoString omits the password.
func (s Server) GoString() string { return s.String() }

func (s *Server) endpoint() *dbserver.Server { return (*dbserver.Server)(s) }

// Instant is an argument that is a point in time, whatever the time zone of the session is. MySQL takes a time.Time as a local time.
type Instant struct{ time.Time }

// Value implements driver.Valuer.
func (t Instant) Value() (driver.Value, error) { return t.UTC(), nil }

// open returns a pool that connects on first use.
func (s *Server) open() (*sql.DB, syntax, error) {
	db, err := s.endpoint().Open()
	if s.endpoint().IsMySQL() {
		return db, mysqlSQL, err
	}
	return db, postgresSQL, err
}

// alreadyThere reports whether CREATE TABLE failed because another session has just created the table.
func alreadyThere(err error) bool {
	var pg *pgconn.PgError
	return errors.As(err, &pg) && (pg.Code == "23505" || pg.Code == "42P07" || pg.Code == "42710")
}
