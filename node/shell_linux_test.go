package node

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
)

// terminal is a command that runs on a pseudo-terminal of its own.
type terminal struct {
	t      *testing.T
	cmd    *exec.Cmd
	master *os.File
	screen *logLines
	seen   int // bytes of screen that expect has consumed
}

// onTerminal starts this test's binary as the command line of a node.
func onTerminal(t *testing.T, args ...string) *terminal {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminals: %v", err)
	}
	t.Cleanup(func() { _ = master.Close() })
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fd := int(master.Fd())
	must(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: 400}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	must(err)
	slave, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	must(err)
	defer slave.Close()

	x := &terminal{t: t, cmd: exec.Command(os.Args[0], args...), master: master, screen: &logLines{}}
	x.cmd.Env = append(os.Environ(), asNode+"=1", "XDG_CONFIG_HOME="+t.TempDir())
	x.cmd.Stdin, x.cmd.Stdout, x.cmd.Stderr = slave, slave, slave
	x.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true} // so that Ctrl-C is a signal
	must(x.cmd.Start())
	go func() { _, _ = io.Copy(x.screen, master) }() // ends with the command
	t.Cleanup(func() {
		_ = x.cmd.Process.Kill() // it may have ended
		_ = x.cmd.Wait()
		if t.Failed() {
			t.Logf("the terminal shows:\n%s", x.screen)
		}
	})
	return x
}

// press types keys, and waits until the texts have appeared in this order.
func (x *terminal) press(keys string, texts ...string) {
	x.t.Helper()
	if _, err := x.master.WriteString(keys); err != nil {
		x.t.Fatal(err)
	}
	for _, text := range texts {
		wait.Until(x.t, fmt.Sprintf("%q after %q", text, keys), func() bool {
			at := strings.Index(x.screen.String()[x.seen:], text)
			if at >= 0 {
				x.seen += at + len(text)
			}
			return at >= 0
		})
	}
}

// The interactive shell uses the tables of a cluster, also after Ctrl-C has ended a query.
func TestShellOnCluster(t *testing.T) {
	t.Parallel()
	const prompt, ctrlC, ctrlD = "weir> ", "\x03", "\x04"
	n := startNode(t, nil).leads(1)
	x := onTerminal(t, "sql", "--data-dir", n.dir)
	x.press("", prompt)
	x.press("CREATE TABLE numbered (n INT) WITH ('connector' = 'datagen',\r", "    > ")
	x.press("'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '100');\r", "table numbered is created", prompt)
	x.press("SHOW TABLES;\r", "numbered", prompt)
	x.press("SELECT SUM(n) FROM numb\t", "numbered ")
	x.press(";\r", "5050", prompt)
	x.press("SELECT * FROM numbred;\r", "did you mean numbered?", prompt)

	x.press("CREATE TABLE endless (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '20');\r", "is created", prompt)
	x.press("SELECT UPPER('a row'), n FROM endless;\r", "A ROW")
	x.press(ctrlC, prompt)
	x.press("SELECT half a statement"+ctrlC, "\r\n", prompt)

	x.press("CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole');\r", "table nowhere is created", prompt)
	x.press("INSERT INTO nowhere SELECT n FROM endless;\r", "job id", prompt)
	x.press(ctrlD)
	if err := x.cmd.Wait(); err != nil {
		t.Errorf("Ctrl-D: %v", err)
	}
	n.await("the INSERT runs on the cluster after the shell has ended", func() bool {
		jobs, err := n.Jobs(n.ctx)
		return err == nil && len(jobs) == 1 && jobs[0].State == "RUNNING"
	})
	if code, out, errOut := node(t, nil, "sql", "--data-dir", n.dir, "-e", "SHOW TABLES;"); code != 0 || !strings.Contains(out, "nowhere") {
		t.Errorf("another session: status %d\n%s%s", code, out, errOut)
	}
}

// A bounded job draws a progress bar: in the shell, on a cluster and with --local, and under the table of run.
func TestProgressOnTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("an estimate takes some seconds")
	}
	t.Parallel()
	const script = "CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '20', 'number-of-rows' = '10000');" +
		"CREATE TABLE hole (n INT) WITH ('connector' = 'blackhole'); SET 'table.dml-sync' = 'true'; INSERT INTO hole SELECT n FROM slow"
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "taskmanager.numberOfTaskSlots=2").leads(2)
	run := func(place ...string) []string {
		return append([]string{"run", "numbers", "--param", "output=" + t.TempDir(), "--param", "count=10000", "--param", "rate=20"}, place...)
	}
	var all []*terminal
	for _, args := range [][]string{
		{"sql", "--local", "-e", script}, {"sql", "--data-dir", n.dir, "-e", script}, run("--local"), run("--data-dir", n.dir),
	} {
		all = append(all, onTerminal(t, args...))
	}
	for _, x := range all {
		x.press("", "-] ", "% of the input read, about ", " left")
	}
}

// A node refuses a data directory that it cannot write in one line, and changes nothing in it.
func TestReadOnlyDataDir(t *testing.T) {
	t.Parallel()
	n := startNode(t, nil).leads(1)
	const create = "CREATE TABLE kept (n INT) WITH ('connector' = 'datagen')"
	if code, _, errOut := node(t, nil, "sql", "--data-dir", n.dir, "-e", create); code != 0 {
		t.Fatal(errOut)
	}
	n.p.Close()
	chmod := func(files, dirs fs.FileMode) {
		t.Helper()
		err := filepath.WalkDir(filepath.Dir(filepath.Dir(n.dir)), func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if d.IsDir() {
				return os.Chmod(path, dirs)
			}
			return os.Chmod(path, files)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	chmod(0o444, 0o555)
	t.Cleanup(func() { chmod(0o600, 0o700) })
	for _, dir := range []string{n.dir, filepath.Join(n.dir, "new")} {
		cmd := exec.Command("/proc/self/exe", "start", "--data-dir", dir)
		cmd.Env, cmd.Dir = append(os.Environ(), asNode+"=1"), "/"
		if os.Getuid() == 0 { // root may write anywhere
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		}
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Skipf("no process can be started as another user: %v", err)
		}
		text := string(out)
		if cmd.ProcessState.ExitCode() != 1 || strings.Count(text, "\n") != 1 || !strings.Contains(text, "data directory "+dir) ||
			!strings.Contains(text, "permission denied; use a path that this user can write to") {
			t.Errorf("%v:\n%s", err, text)
		}
	}
	chmod(0o600, 0o700)
	startNode(t, nil, "weir.node.data-dir="+n.dir).leads(1)
	if _, out, errOut := node(t, nil, "sql", "--data-dir", n.dir, "-e", "SHOW TABLES"); !strings.Contains(out, "kept") {
		t.Errorf("the catalog has\n%s%s", out, errOut)
	}
}
