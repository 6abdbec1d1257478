package s3test

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// The server's account, and the bucket that it is started with.
const (
	Key    = "weir"
	Secret = "weir-secret"
	Bucket = "weir"
)

// shared is the server of a process' tests.
type shared struct {
	endpoint string
	stop     func() // keeps the server's stdin from being collected, which would close it
}

// startTries is how often the server is started: another process may take the port that it has chosen.
const startTries = 3

var server = sync.OnceValues(func() (s shared, err error) {
	for range startTries {
		if s.endpoint, s.stop, err = Start(os.Getenv("WEIR_S3_SERVER")); err == nil {
			break
		}
	}
	return s, err
})

// Start starts a server of the caller's own. It ends when stop is called, and at the latest with this process, which has its stdin.
func Start(binary string) (endpoint string, stop func(), err error) {
	cmd := exec.Command(binary, "-bucket", Bucket)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	lifeline, err := cmd.StdinPipe()
	if err != nil {
		return "", nil, err
	}
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	line, err := bufio.NewReader(out).ReadString('\n') // a server that does not come up ends by itself
	if err != nil {
		lifeline.Close()
		err = cmd.Wait()
		return "", nil, fmt.Errorf("the server ended with %v: %s", err, &complaints)
	}
	return strings.TrimSpace(line), func() {
		lifeline.Close()
		_ = cmd.Wait() // it has deleted its objects, or cannot
	}, nil
}

// Endpoint is the URL of the server.
func Endpoint(t testing.TB) string {
	t.Helper()
	if os.Getenv("WEIR_S3_SERVER") == "" {
		t.Skip("needs a real S3 server: run make test-all, or name its binary in WEIR_S3_SERVER")
	}
	s, err := server()
	if err != nil {
		t.Fatalf("WEIR_S3_SERVER: %v", err)
	}
	return s.endpoint
}

var dirs atomic.Int64

// Dir is the URL of an empty directory in the bucket. The AWS_* variables point to the server until the test ends.
func Dir(t testing.TB) string {
	t.Helper()
	t.Setenv("AWS_ENDPOINT_URL_S3", Endpoint(t))
	t.Setenv("AWS_REGION", "us-east-1")
	t.Setenv("AWS_ACCESS_KEY_ID", Key)
	t.Setenv("AWS_SECRET_ACCESS_KEY", Secret)
	t.Setenv("AWS_SESSION_TOKEN", "")
	return fmt.Sprintf("s3://%s/dir-%d", Bucket, dirs.Add(1))
}
