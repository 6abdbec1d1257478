package servertest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
)

// Ports returns the first of nine free ports. No other test gets them, in any process, until this one ends.
func Ports(t testing.TB) int { return portblock.For(t) }

// Address is a port of the loopback.
func Address(port int) string { return portblock.Address(port) }

// Server is a process that can be killed and started again.
type Server struct {
	// Address is its HOST:PORT.
	Address string
	// T is its test, and Dir a temporary folder for its files.
	T   testing.TB
	Dir string
	// Args is its command, and Ready reports whether it has started. Set both before Start.
	Args  []string
	Ready func() bool

	launcher *launch.Launcher
	process  *launch.Process
	retries  bool // what is left of a killed server may keep the next one from starting for a moment
}

// New returns a server that is not started yet, the folder that the variable names, and the first of the server's nine
// ports. Without the variable it skips the test, and names the make target that sets it.
func New(t testing.TB, variable, target string) (s *Server, jars string, port int) {
	t.Helper()
	if jars = os.Getenv(variable); jars == "" {
		t.Skipf("make %s runs this with a real server, whose files %s names", target, variable)
	}
	port = Ports(t)
	s = &Server{Address: Address(port), T: t, Dir: t.TempDir(), launcher: launch.New()}
	t.Cleanup(func() {
		s.Kill()
		s.launcher.Close()
	})
	return s, jars, port
}

// Helper returns a further process of the server, at another of its ports. It is not started yet.
func (s *Server) Helper(port int) *Server {
	h := &Server{Address: Address(port), T: s.T, Dir: s.T.TempDir(), Ready: Listens(Address(port)), launcher: s.launcher}
	s.T.Cleanup(h.Kill)
	return h
}

// Java returns the command of a small JVM.
func Java(args ...string) []string {
	return append([]string{"java", "-Xmx384m", "-XX:TieredStopAtLevel=1"}, args...)
}

// Java17 is Java for a server that does not run on the current release. The Makefile names that JDK in WEIR_TEST_JAVA17.
func Java17(args ...string) []string {
	command := Java(args...)
	if home := os.Getenv("WEIR_TEST_JAVA17"); home != "" {
		command[0] = filepath.Join(home, "bin", "java")
	}
	return command
}

// Start starts the server, or starts it again after Kill, and waits until it is ready.
func (s *Server) Start() {
	s.T.Helper()
	run := func() {
		var err error
		if s.process, err = s.launcher.Start("server", launch.Command{Args: s.Args}, filepath.Join(s.Dir, "log")); err != nil {
			s.T.Fatal(err)
		}
	}
	run()
	failure := func(how string) error {
		log, err := os.ReadFile(s.process.Log)
		return errors.Join(fmt.Errorf("%q does not answer (%s):\n%s", s.Args, how, log), err)
	}
	wait.For(s.T, "the server is ready", func() error {
		if s.Ready() {
			return nil
		}
		how, ended := s.process.Ended()
		err := failure(how)
		if ended && !s.retries {
			s.T.Fatal(err)
		} else if ended {
			run()
		}
		return err
	})
}

// Kill ends the process as kill -9 does. Its data stay.
func (s *Server) Kill() {
	if s.process != nil {
		s.process.Kill()
	}
}
