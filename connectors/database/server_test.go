package database_test

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/servertest"
)

// server is a database server in a process of its own.
type server struct {
	t       testing.TB
	name    string
	command func() *exec.Cmd
	running *exec.Cmd
	exited  chan struct{} // closed when running has
	config  database.Server
	db      *sql.DB // for the test's own look
}

// each runs a test against PostgreSQL and MariaDB of Debian's packages.
func each(t *testing.T, test func(t *testing.T, s *server)) {
	needsServers(t)
	t.Run("postgres", func(t *testing.T) { test(t, postgres(t)) })
	t.Run("mariadb", func(t *testing.T) { test(t, mariadb(t)) })
}

func needsServers(t *testing.T) {
	if os.Getenv("WEIR_TEST_DATABASES") == "" {
		t.Skip("make test-all runs this with PostgreSQL and MariaDB")
	}
}

// owner makes a folder that the server's user has: neither server runs as root.
func owner(t testing.TB, name string) (dir string, who *syscall.SysProcAttr) {
	t.Helper()
	dir, err := os.MkdirTemp("", "weir-"+name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	who = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if os.Getuid() != 0 {
		return dir, who
	}
	u, err := user.Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	who.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return dir, who
}

func postgres(t *testing.T) *server {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(found) == 0 {
		t.Fatal("there is no PostgreSQL in /usr/lib/postgresql")
	}
	dir, who := owner(t, "postgres")
	port := strconv.Itoa(servertest.Ports(t))
	init := exec.Command(filepath.Join(filepath.Dir(found[0]), "initdb"), "-D", dir+"/data", "-A", "trust", "-U", "weir", "--no-sync", "-E", "UTF8", "--locale=C")
	init.SysProcAttr, init.Dir = who, dir
	if out, err := init.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	s := &server{t: t, name: "pgx", config: database.Server{URL: "postgres://weir@127.0.0.1:" + port + "/postgres?sslmode=disable"}, command: func() *exec.Cmd {
		c := exec.Command(found[0], "-D", dir+"/data", "-p", port, "-h", "127.0.0.1", "-k", dir, "-c", "wal_level=logical")
		c.SysProcAttr, c.Dir = who, dir
		return c
	}}
	s.start(s.config.URL)
	return s
}

// mariadb starts MariaDB with more options. If WEIR_TEST_MYSQLD names the server of MySQL, it starts that.
func mariadb(t *testing.T, options ...string) *server {
	dir, who := owner(t, "mysql")
	port := strconv.Itoa(servertest.Ports(t))
	init := exec.Command("mariadb-install-db", "--datadir="+dir+"/data", "--auth-root-authentication-method=normal", "--skip-test-db", "--no-defaults")
	binary := "/usr/sbin/mariadbd"
	if mysqld := os.Getenv("WEIR_TEST_MYSQLD"); mysqld != "" {
		binary, options = mysqld, append(options, "--loose-mysqlx=OFF")
		init = exec.Command(binary, "--no-defaults", "--initialize-insecure", "--datadir="+dir+"/data")
	}
	init.SysProcAttr, init.Dir = who, dir
	if out, err := init.CombinedOutput(); err != nil {
		t.Fatalf("mariadb-install-db: %v\n%s", err, out)
	}
	s := &server{t: t, name: "mysql", config: database.Server{URL: "mysql://root@127.0.0.1:" + port + "/mysql"}, command: func() *exec.Cmd {
		c := exec.Command(binary, "--no-defaults", "--datadir="+dir+"/data", "--port="+port, "--bind-address=127.0.0.1", "--socket="+dir+"/socket")
		c.Args = append(c.Args, options...)
		c.SysProcAttr, c.Dir = who, dir
		return c
	}}
	s.start("root@tcp(127.0.0.1:" + port + ")/mysql")
	return s
}

func (s *server) start(dsn string) {
	s.t.Helper()
	s.run()
	db, err := sql.Open(s.name, dsn)
	if err != nil {
		s.t.Fatal(err)
	}
	s.db = db
	s.t.Cleanup(func() {
		db.Close()
		s.kill()
	})
	s.answers()
}

// run starts the server and waits until it takes connections. What is left of one that was killed can keep the next from starting for a
// moment: then it is tried again.
func (s *server) run() {
	late := time.After(time.Minute)
	for {
		s.running, s.exited = s.command(), make(chan struct{})
		if err := s.running.Start(); err != nil {
			s.t.Error(err)
			close(s.exited)
			return
		}
		go func(c *exec.Cmd, exited chan struct{}) { // ends with the server
			_ = c.Wait()
			close(exited)
		}(s.running, s.exited)
		if s.listens() {
			return
		}
		select {
		case <-late:
			s.t.Error("the server does not start")
			return
		default:
		}
	}
}

// listens waits until the server takes connections, or reports that it has ended.
func (s *server) listens() bool {
	u, err := url.Parse(s.config.URL)
	if err != nil {
		s.t.Error(err)
		return true
	}
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if c, err := net.Dial("tcp", u.Host); err == nil {
			return c.Close() == nil
		}
		select {
		case <-s.exited:
			return false
		case <-tick.C:
		}
	}
}

func (s *server) answers() {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for s.db.PingContext(ctx) != nil {
		if ctx.Err() != nil {
			s.t.Fatal("the server does not answer")
		}
	}
}

func (s *server) kill() {
	_ = s.running.Process.Kill()
	<-s.exited
}

func (s *server) exec(text string) {
	s.t.Helper()
	if _, err := s.db.Exec(text); err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
}

// list is the rows of a query, a text each.
func (s *server) list(query string) (all []string) {
	s.t.Helper()
	rows, err := s.db.Query(query)
	if err != nil {
		s.t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		var a, b string
		if err := rows.Scan(&a, &b); err != nil {
			s.t.Fatal(err)
		}
		all = append(all, fmt.Sprintf("%s %s", a, b))
	}
	return all
}
