package jars

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/subprocess"
)

const (
	// lingerTime is how long a JVM without sessions waits for a restart of its job, which is then much faster.
	lingerTime = 10 * time.Second
	// exitTime is how long a JVM may take to exit, once it was told to or has closed a connection. Main.java gives hooks less.
	exitTime = 5 * time.Second
)

// openedPackages are those of java.base that Flink's serializers and connectors access by reflection.
var openedPackages = []string{
	"java.io", "java.lang", "java.lang.reflect", "java.net", "java.nio", "java.text", "java.time", "java.util", "java.util.concurrent",
	"java.util.concurrent.atomic", "java.util.concurrent.locks", "sun.net.util", "sun.nio.ch",
}

// nativeAccess allows what Flink and its connectors do. Otherwise Java 25 prints warnings on which a user cannot act. Java 17 would
// refuse the first in the form of an option.
var nativeAccess = []string{"-Dsun.misc.unsafe.memory.access=allow", "--enable-native-access=ALL-UNNAMED"}

// fetcher is operators.Context.Fetch.
type fetcher = func(digest string, size int64, to io.Writer) error

// launch has the start parameters of a JVM.
type launch struct {
	job            flow.JobID
	release        string
	jar, graph     File   // a client has no graph
	libraries      []File // further jars of the job
	settings       map[string]string
	fetch          fetcher   // nil: the files are read at their paths
	stdout, stderr io.Writer // may be nil
	log            *slog.Logger
	progress       io.Writer // of a download of the SDK; nil for none
}

// jvm is a Java process, which the sessions of one job share (I4).
type jvm struct {
	key    jvmKey
	users  int         // guarded by jvms.mu
	linger *time.Timer // guarded by jvms.mu

	// turn is held while the process is started or a session connects. It guards started; the other fields are set before that is.
	turn     chan struct{}
	started  bool
	cmd      *exec.Cmd
	stdin    io.WriteCloser
	listener net.Listener
	stderr   subprocess.Tail
	exited   chan struct{} // closed when the process has ended and its files are removed
}

// jvmKey includes the graph, because all local runs of a job have the same ID.
type jvmKey struct {
	job   flow.JobID
	graph string
}

var jvms struct {
	// mu guards all.
	mu  sync.Mutex
	all map[jvmKey]*jvm
}

func newJVM() *jvm { return &jvm{turn: make(chan struct{}, 1), exited: make(chan struct{})} }

// acquireJVM returns the JVM of a job, which may not be started yet.
func acquireJVM(l *launch) *jvm {
	jvms.mu.Lock()
	defer jvms.mu.Unlock()
	key := jvmKey{l.job, l.graph.Digest}
	j := jvms.all[key]
	if j == nil {
		if j = newJVM(); jvms.all == nil {
			jvms.all = map[jvmKey]*jvm{}
		}
		j.key, jvms.all[key] = key, j
	}
	if j.users++; j.linger != nil {
		j.linger.Stop()
	}
	return j
}

func (j *jvm) release() {
	jvms.mu.Lock()
	defer jvms.mu.Unlock()
	if j.users--; j.users == 0 {
		j.linger = time.AfterFunc(lingerTime, func() {
			if j.forget(true) {
				j.stop()
			}
		})
	}
}

// forget makes later sessions start another JVM. If ifUnused is set, it does nothing while j has sessions.
func (j *jvm) forget(ifUnused bool) bool {
	jvms.mu.Lock()
	defer jvms.mu.Unlock()
	if ifUnused && j.users > 0 {
		return false
	}
	if jvms.all[j.key] == j {
		delete(jvms.all, j.key)
	}
	return true
}

// StopIdle ends the JVMs that wait for a restart of their job, and returns when they have ended.
func StopIdle() {
	jvms.mu.Lock()
	var idle []*jvm
	for key, j := range jvms.all {
		if j.users == 0 {
			idle = append(idle, j)
			delete(jvms.all, key)
		}
	}
	jvms.mu.Unlock()
	for _, j := range idle {
		j.stop()
	}
}

// stop ends the process, if it was started.
func (j *jvm) stop() {
	j.turn <- struct{}{}
	defer func() { <-j.turn }()
	if j.started {
		_ = j.stdin.Close() // it may have ended
		j.await(exitTime)
	}
}

// await waits for the end of the process, and kills it after some time.
func (j *jvm) await(patience time.Duration) {
	select {
	case <-j.exited:
	case <-time.After(patience):
		subprocess.KillGroup(j.cmd.Process)
		<-j.exited
	}
}

// ended is the error of a session whose connection broke. The process is of no use then.
func (j *jvm) ended() error {
	j.await(exitTime)
	return fmt.Errorf("the JVM (process %d) has ended: %s%s", j.cmd.Process.Pid, j.cmd.ProcessState, j.stderr.Text())
}

// connect returns the connection of a new session, and starts the process if necessary.
func (j *jvm) connect(ctx context.Context, l *launch) (*net.UnixConn, error) {
	select {
	case j.turn <- struct{}{}:
		defer func() { <-j.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if !j.started {
		if err := j.start(ctx, l); err != nil {
			return nil, err
		}
	}
	if _, err := j.stdin.Write([]byte{0}); err != nil {
		return nil, j.ended()
	}
	accepted := make(chan struct{})
	defer close(accepted)
	defer context.AfterFunc(ctx, func() { // a JVM that does not answer must not hold up a restart
		select {
		case <-accepted:
		case <-time.After(closeTime):
			subprocess.KillGroup(j.cmd.Process)
		}
	})()
	conn, err := j.listener.Accept()
	if err != nil {
		return nil, j.ended()
	}
	socket := conn.(*net.UnixConn)
	_ = socket.SetWriteBuffer(socketBytes) // a smaller buffer is only slower
	return socket, nil
}

func (j *jvm) start(ctx context.Context, l *launch) (err error) {
	dir, err := os.MkdirTemp("", "weir-jar-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(dir) // it is in the temporary directory
		}
	}()
	if j.cmd, err = l.command(ctx, dir); err != nil {
		return err
	}
	if j.listener, err = net.Listen("unix", filepath.Join(dir, "socket")); err != nil {
		return fmt.Errorf("%w; if the path is too long for a socket, set TMPDIR to a shorter one", err)
	}
	j.cmd.Stdout, j.cmd.Stderr, j.cmd.WaitDelay = l.stdout, &j.stderr, time.Second
	j.stderr.To = l.stderr
	subprocess.OwnGroup(j.cmd)
	if j.stdin, err = j.cmd.StdinPipe(); err == nil {
		err = j.cmd.Start()
	}
	if err != nil {
		return errors.Join(fmt.Errorf("cannot start Java: %w", err), j.listener.Close())
	}
	j.started = true
	l.log.Info("started the JVM of a jar", "pid", j.cmd.Process.Pid)
	go func() { // ends with the process
		_ = j.cmd.Wait() // ended reports the status
		subprocess.KillGroup(j.cmd.Process)
		j.forget(false)
		_, _ = j.listener.Close(), os.RemoveAll(dir) // the JVM may have removed both
		close(j.exited)
	}()
	return nil
}

// command puts the JVM's files into dir.
func (l *launch) command(ctx context.Context, dir string) (*exec.Cmd, error) {
	java, err := subprocess.FindJava(l.settings)
	if err != nil {
		return nil, connectors.Permanent(fmt.Errorf("cannot start Java: %v; a jar needs Java 25, or at least 17, on the client and on every "+
			"node: install it, or set JAVA_HOME or %s", err, subprocess.JavaHome))
	}
	sdk, err := findSDK(ctx, l.release, l.log, l.progress)
	if err != nil {
		return nil, err
	}
	runner := filepath.Join(dir, "runner.jar")
	if err := os.WriteFile(runner, bundled(l.release, "runner.jar"), 0o600); err != nil {
		return nil, err
	}
	jar, err := l.jar.local(l.fetch, filepath.Join(dir, "job.jar"))
	if err != nil {
		return nil, err
	}
	for i, library := range l.libraries {
		path, err := library.local(l.fetch, filepath.Join(dir, fmt.Sprintf("library%d.jar", i)))
		if err != nil {
			return nil, err
		}
		jar += "\n" + path
	}
	if slices.ContainsFunc(strings.Split(jar, "\n"), hasNewerScala) {
		sdk = slices.DeleteFunc(sdk, func(path string) bool { return scalaOfSDK.MatchString(filepath.Base(path)) })
	}
	classPath, module := withHadoop(append([]string{runner}, sdk...))
	main := []string{"-cp", strings.Join(classPath, string(os.PathListSeparator)), "weir.jars.Main", dir, jar}
	if l.graph.Digest != "" {
		graph, err := l.graph.local(l.fetch, filepath.Join(dir, "graph.zip"))
		if err != nil {
			return nil, err
		}
		main = append(main, graph)
	}
	own, err := logOptions(dir)
	if err != nil {
		return nil, err
	}
	if module != "" {
		own = append(own, "-Dweir.hadoopModule="+module)
	}
	for _, name := range openedPackages {
		own = append(own, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	return exec.Command(java, slices.Concat(nativeAccess, own, subprocess.JavaOptions(l.settings), main)...), nil
}
