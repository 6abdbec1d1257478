package pgwire

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

// watchAfter is how long a statement runs before its connection is watched. Shorter ones are spared the goroutine.
const watchAfter = 200 * time.Millisecond

// clientReader is the input of a connection. While a query runs it reads ahead, because only a read shows that the client has gone.
type clientReader struct {
	socket net.Conn
	ahead  bytes.Buffer
	timer  *time.Timer // nil unless the client is watched
	done   chan struct{}
}

// Read must not be called between watch and unwatch.
func (r *clientReader) Read(b []byte) (int, error) {
	if r.ahead.Len() > 0 {
		return r.ahead.Read(b)
	}
	return r.socket.Read(b)
}

// watch calls gone if the client closes the connection before unwatch. It gives up once the client has sent maxMessage bytes.
func (r *clientReader) watch(gone func()) {
	if r.timer != nil {
		return
	}
	r.done = make(chan struct{})
	r.timer = time.AfterFunc(watchAfter, func() {
		defer close(r.done)
		_, err := io.CopyN(&r.ahead, r.socket, int64(maxMessage-r.ahead.Len()))
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			gone()
		}
	})
}

func (r *clientReader) unwatch() {
	if r.timer != nil && !r.timer.Stop() {
		_ = r.socket.SetReadDeadline(time.Now()) // it fails only on a closed socket, whose read ends too
		<-r.done
		_ = r.socket.SetReadDeadline(time.Time{}) // likewise
	}
	r.timer = nil
}
