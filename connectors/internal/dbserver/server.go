package dbserver

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/weirstream/weir/internal/confine"
)

func (s *Server) openMySQL() (*sql.DB, error) {
	c, stores, err := s.parseMySQL()
	if err == nil { // a job is also checked on machines that lack its certificates
		err = c.Apply(mysql.BeforeConnect(func(_ context.Context, c *mysql.Config) error { return s.loadStores(c, stores) }))
	}
	if err != nil {
		return nil, err
	}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, fmt.Errorf("database: %v: %w", s, err)
	}
	return sql.OpenDB(connector), nil
}

// CheckPostgresFiles fails if an option of the URL would make the driver read a file that package confine forbids.
func (s *Server) CheckPostgresFiles() error {
	address := strings.ReplaceAll(s.URL+"&", "sslrootcert=system&", "&") // that names the machine's authorities
	return confine.CheckParameters(address, "sslrootcert", "sslcert", "sslkey", "passfile", "servicefile")
}

func (s *Server) openPostgres() (*sql.DB, error) {
	if err := s.CheckPostgresFiles(); err != nil {
		return nil, fmt.Errorf("database: %w", err)
	}
	db, err := sql.Open("pgx", s.URL)
	if err != nil {
		return nil, fmt.Errorf("database: invalid options in the URL of %v", s) // the driver's error would show the password
	}
	return db, nil
}

// DefaultGiveUp is the default of Server.GiveUp.
const DefaultGiveUp = time.Minute

// Server has the fields of database.Server, which documents them.
type Server struct {
	URL    string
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

// Open returns a pool that connects on first use.
func (s *Server) Open() (*sql.DB, error) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" {
		return nil, errors.New("database: the server's URL is not postgres://USER:PASSWORD@HOST:PORT/DATABASE, or mysql://…")
	}
	switch u.Scheme {
	case "postgres", "postgresql":
		return s.openPostgres()
	case "mysql", "mariadb":
		return s.openMySQL()
	}
	return nil, fmt.Errorf("database: unsupported URL scheme %q; use postgres or mysql", u.Scheme)
}

func (s *Server) IsMySQL() bool {
	scheme, _, _ := strings.Cut(s.URL, ":")
	return !strings.EqualFold(scheme, "postgres") && !strings.EqualFold(scheme, "postgresql")
}

// MySQLConfig returns the driver's configuration, and reads the certificates that the URL names.
func (s *Server) MySQLConfig() (*mysql.Config, error) {
	c, stores, err := s.parseMySQL()
	if err != nil {
		return nil, err
	}
	return c, s.loadStores(c, stores)
}

func (s *Server) parseMySQL() (c *mysql.Config, stores map[string]string, _ error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, nil, errors.New("database: the server's URL is not mysql://USER:PASSWORD@HOST:PORT/DATABASE")
	}
	query, stores, err := cutStores(u.RawQuery)
	if err == nil {
		c, err = mysql.ParseDSN("tcp(" + u.Host + ")/?" + query) // TLS takes the server's name from there
	}
	if err != nil {
		return nil, nil, fmt.Errorf("database: the options of %v: %w", s, err)
	}
	c.User, c.DBName, c.ParseTime = u.User.Username(), strings.TrimPrefix(u.Path, "/"), true
	c.Passwd, _ = u.User.Password()
	return c, stores, nil
}

// Check validates the URL without connecting.
func (s *Server) Check() error {
	db, err := s.Open()
	if err != nil {
		return err
	}
	return db.Close()
}

// IdleConns is the number of idle connections in a pool, which is the default of database/sql.
const IdleConns = 2
