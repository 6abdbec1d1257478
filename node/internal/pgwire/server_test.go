package pgwire

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
)

func TestAClientThatDoesNotReadIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		if _, err := (timedWriter{ours}).Write([]byte("row")); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the write has ended with %v", err)
		}
		if _, err := theirs.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the client's read has ended with %v", err)
		}
	})
}
