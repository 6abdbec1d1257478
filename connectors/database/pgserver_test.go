package database_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestPoolerIsRefused(t *testing.T) {
	t.Parallel()
	program, err := exec.LookPath("/usr/sbin/pgbouncer")
	if err != nil {
		t.Skip("this needs Debian's package pgbouncer")
	}
	c := newChangeCase(t, postgres(t), "pooled")
	port := servertest.Ports(t)
	pooler := c.Helper(port)
	file := filepath.Join(pooler.Dir, "pgbouncer.ini")
	st.Must(t, os.WriteFile(file, fmt.Appendf(nil, "[databases]\npooled = host=127.0.0.1 port=%d user=weir\n[pgbouncer]\n"+
		"listen_addr = 127.0.0.1\nlisten_port = %d\nunix_socket_dir =\nauth_type = any\n", c.Port, port), 0o600))
	pooler.Args = []string{program, file}
	if os.Getuid() == 0 { // it refuses to run as root
		pooler.Args = []string{program, "--user", "postgres", file}
	}
	pooler.Start()
	config := c.pipeline()
	config.Server.URL = strings.Replace(config.Server.URL, c.Address, pooler.Address, 1)
	_, err = database.DescribeCapture(t.Context(), config)
	st.Fails(t, err, "is a connection pooler")
	c.mirrorOf(config).fails("is a connection pooler")
}

// The job is the first synchronous standby, and waits for the lock of a migration. A second job stands in for a real standby.
func TestSynchronousJobLetsMigrationCommit(t *testing.T) {
	t.Parallel()
	c := newChangeCase(t, postgres(t), "synchronous")
	standby := c.synchronousStandby()
	c.connectPhysically()
	plan, err := database.DescribeCapture(t.Context(), c.pipeline())
	st.Must(t, err)
	st.Has(t, fmt.Sprint(plan.Warnings), "synchronous_standby_names")

	c.config.URL += "?application_name=job"
	m, migration := c.postponed(false, twoUpdates)
	m.checkpoint()
	m.awaitProgress(func(p cdcprogress.Progress) bool { // the server has heard of that checkpoint
		return c.column(fmt.Sprintf("SELECT 1 FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid "+
			"WHERE slot_name = 'synchronous' AND reply_time IS NOT NULL AND confirmed_flush_lsn - '0/0' = %d", p.LSN)) != nil
	})
	standby.confirms(func() { migration("SET synchronous_commit = on; UPDATE t SET n = 7; COMMIT") })
	m.converges()
}

// The job must see a migration in the catalog before it can pass its commit.
func TestSynchronousJobAwaitsNoCommit(t *testing.T) {
	t.Parallel()
	c := newChangeCase(t, postgres(t), "synchronous")
	standby := c.synchronousStandby()
	c.connectPhysically()
	c.config.URL += "?application_name=job"
	c.run("CREATE TABLE u (id INT PRIMARY KEY)")
	m, other := c.mirrorOf(c.pipeline()).started(), c.session()
	c.run("INSERT INTO u VALUES (0)")
	m.converges()
	confirmed := fmt.Sprint("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'synchronous' AND confirmed_flush_lsn - '0/0' = ",
		m.checkpoint().LSN)
	m.until(func() bool { return c.column(confirmed) != nil })
	standby.confirms(func() {
		other.exec("SET synchronous_commit = on; ALTER TABLE u ADD a INT; INSERT INTO u VALUES (1, 1); UPDATE t SET n = 7")
	})
	m.converges()
}

func TestSynchronousJobAloneIsRefused(t *testing.T) {
	t.Parallel()
	c := newChangeCase(t, postgres(t), "alone")
	other := c.synchronousStandby()
	other.awaitWarning("release commits that no real standby has")
	c.refuses(c.pipeline(), "only synchronous standby")
	other.stop()
	wait.Until(t, "the standby is gone", func() bool { return c.column("SELECT pid FROM pg_stat_replication") == nil })
	c.refuses(c.pipeline(), "only synchronous standby")
	st.Equal(t, c.column("SELECT pubname FROM pg_publication UNION SELECT slot_name FROM pg_replication_slots"), "standby")
}

// connectPhysically opens the connection of a physical standby, which confirms nothing.
func (c *changeCase) connectPhysically() {
	conn, err := pgconn.Connect(c.t.Context(), c.config.URL+"?replication=true")
	st.Must(c.t, err)
	c.t.Cleanup(func() { _ = conn.Close(c.t.Context()) }) // the server stops next
}

// synchronousStandby returns a job for the table t that is second in synchronous_standby_names, after the application "job".
func (c *changeCase) synchronousStandby() *mirror {
	tables := []database.TableName{{Schema: "public", Name: "t"}}
	standby := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: "standby", Tables: tables}).started()
	c.run("ALTER SYSTEM SET synchronous_commit = local", "ALTER SYSTEM SET synchronous_standby_names = 'job, *'", "SELECT pg_reload_conf()")
	standby.awaitWarning("synchronous_standby_names")
	return standby
}

// confirms takes checkpoints until a transaction that sets t.n to 7 has committed.
func (m *mirror) confirms(transaction func()) {
	committed := make(chan struct{})
	go func() {
		defer close(committed)
		transaction()
	}()
	defer func() {
		m.run("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()")
		<-committed
	}()
	m.awaitProgress(func(cdcprogress.Progress) bool {
		m.checkpoint()
		return slices.Contains(m.column("SELECT n FROM t"), "7")
	})
}
