package servertest

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"testing"

	"github.com/weirstream/weir/internal/launch"
)

// Database is a server of PostgreSQL or MariaDB from Debian's packages. The test binary must link their drivers.
type Database struct {
	*Server
	Port int
	// DB is a connection as the superuser, who needs no password.
	DB *sql.DB
	// URL is that of package database.
	URL string

	as []string // runs a command as the server's user
}

// newDatabase makes a folder that belongs to the server's user: neither server runs as root.
func newDatabase(t testing.TB, owner string) *Database {
	t.Helper()
	if os.Getenv("WEIR_TEST_DATABASES") == "" {
		t.Skip("make test-all runs this with PostgreSQL and MariaDB")
	}
	dir, err := os.MkdirTemp("", "weir-"+owner)
	if err != nil {
		t.Fatal(err)
	}
	port := Ports(t)
	d := &Database{Server: &Server{Address: Address(port), T: t, Dir: dir, launcher: launch.New(), retries: true}, Port: port}
	t.Cleanup(func() {
		d.Kill()
		d.launcher.Close()
		_ = os.RemoveAll(dir) // processes of a killed server may still write
	})
	if os.Getuid() != 0 {
		return d
	}
	u, err := user.Lookup(owner)
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	if err := os.Chown(dir, uid, -1); err != nil {
		t.Fatal(err)
	}
	d.as = []string{"setpriv", "--reuid", u.Uid, "--regid", u.Gid, "--clear-groups", "--pdeathsig", "KILL"}
	return d
}

// start runs the command that makes the data directory, and then the server.
func (d *Database) start(initialize, server []string, driver, dsn string) {
	d.T.Helper()
	initialize, d.Args = append(d.as[:len(d.as):len(d.as)], initialize...), append(d.as, server...)
	cmd := exec.CommandContext(d.T.Context(), initialize[0], initialize[1:]...)
	cmd.Dir, cmd.Env = d.Dir, append(os.Environ(), "TMPDIR="+d.Dir)
	runtime.LockOSThread() // --pdeathsig kills the command when this thread ends, which a launcher that took it over would cause
	out, err := cmd.CombinedOutput()
	runtime.UnlockOSThread()
	if err == nil && driver != "" {
		d.DB, err = sql.Open(driver, dsn)
	}
	if err != nil {
		d.T.Fatalf("%q: %v\n%s", initialize, err, out)
	}
	if driver == "" {
		d.Ready = func() bool { return exec.CommandContext(d.T.Context(), "pg_isready", "-d", dsn).Run() == nil }
		d.Start()
		return
	}
	d.T.Cleanup(func() { _ = d.DB.Close() })
	d.Ready = func() bool {
		fresh, err := sql.Open(driver, dsn) // a connection of DB may lead to a process that has outlived its killed server
		return err == nil && errors.Join(fresh.Ping(), fresh.Close(), d.DB.Ping()) == nil
	}
	d.Start()
}

// Postgres starts PostgreSQL with logical decoding. Its superuser is weir, and DB is connected to the database postgres.
func Postgres(t testing.TB) *Database {
	t.Helper()
	return postgres(t, "pgx")
}

// PostgresWithoutDriver is Postgres for a test that uses psql. DB is nil.
func PostgresWithoutDriver(t testing.TB) *Database {
	t.Helper()
	return postgres(t, "")
}

func postgres(t testing.TB, driver string) *Database {
	t.Helper()
	d := newDatabase(t, "postgres")
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		t.Fatal("there is no PostgreSQL in /usr/lib/postgresql")
	}
	bin, data := found[len(found)-1], d.Dir+"/data"
	d.URL = "postgres://weir@" + d.Address + "/postgres?sslmode=disable"
	d.start([]string{bin + "/initdb", "-D", data, "-A", "trust", "-U", "weir", "--no-sync", "-E", "UTF8", "--locale=C"}, []string{
		bin + "/postgres", "-D", data, "-p", strconv.Itoa(d.Port), "-h", "127.0.0.1", "-k", d.Dir, "-c", "wal_level=logical", "-c", "fsync=off",
		"-c", "max_replication_slots=100", "-c", "max_wal_senders=30",
	}, driver, d.URL)
	return d
}

// MariaDB starts MariaDB with more options, or the server of MySQL that WEIR_TEST_MYSQLD names. Its superuser is root, and DB is connected
// to the database mysql. It takes several statements at once.
//
// Each server has its own folder for temporary tables, also while it is initialized: at startup, MariaDB deletes all that it finds there.
func MariaDB(t testing.TB, options ...string) *Database {
	t.Helper()
	d := newDatabase(t, "mysql")
	binary, data := "/usr/sbin/mariadbd", "--datadir="+d.Dir+"/data"
	initialize := []string{"mariadb-install-db", "--no-defaults", data, "--auth-root-authentication-method=normal", "--skip-test-db"}
	if mysqld := os.Getenv("WEIR_TEST_MYSQLD"); mysqld != "" {
		binary, options = mysqld, append(options, "--loose-mysqlx=OFF")
		initialize = []string{binary, "--no-defaults", "--initialize-insecure", data}
	}
	d.URL = "mysql://root@" + d.Address + "/mysql"
	server := []string{
		binary, "--no-defaults", data, fmt.Sprint("--port=", d.Port), "--bind-address=127.0.0.1", "--socket=" + d.Dir + "/socket",
		"--tmpdir=" + d.Dir,
	}
	d.start(initialize, append(server, options...), "mysql", "root@tcp("+d.Address+")/mysql?multiStatements=true")
	return d
}

// ShutDown asks PostgreSQL for a fast shutdown. The channel is closed when it has ended.
func (d *Database) ShutDown() <-chan struct{} {
	if err := d.process.Signal(syscall.SIGINT); err != nil {
		d.T.Fatal(err)
	}
	return d.process.Done()
}
