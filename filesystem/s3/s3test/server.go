package s3test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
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

// lifeline is the server's stdin: the server ends when that is closed, at the latest with this process.
var lifeline io.Closer

// startTries is how often the server is started: another process may take the port that it has chosen.
const startTries = 3

var server = sync.OnceValues(func() (endpoint string, err error) {
	for range startTries {
		if endpoint, err = start(); err == nil {
			break
		}
	}
	return endpoint, err
})

func start() (string, error) {
	cmd := exec.Command(os.Getenv("WEIR_S3_SERVER"), "-bucket", Bucket)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", err
	}
	if lifeline, err = cmd.StdinPipe(); err != nil {
		return "", err
	}
	if err := cmd.Start(); err != nil {
		return "", err
	}
	line, err := bufio.NewReader(out).ReadString('\n') // a server that does not come up ends by itself
	if err != nil {
		lifeline.Close()
		err = cmd.Wait()
		return "", fmt.Errorf("the server ended with %v: %s", err, &complaints)
	}
	return strings.TrimSpace(line), nil
}

// Endpoint is the URL of the server.
func Endpoint(t testing.TB) string {
	t.Helper()
	if os.Getenv("WEIR_S3_SERVER") == "" {
		t.Skip("needs a real S3 server: run make test-all, or name its binary in WEIR_S3_SERVER")
	}
	endpoint, err := server()
	if err != nil {
		t.Fatalf("WEIR_S3_SERVER: %v", err)
	}
	return endpoint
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
