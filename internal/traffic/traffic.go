package traffic

import (
	"io"
	"net/http"
	"sync/atomic"
)

// Counters only grow. Each try of a request counts.
type Counters struct {
	// Reads are the GET and HEAD requests, and Writes all others.
	Reads, Writes atomic.Int64
	// Received is the bytes that were read of responses, and Sent the bytes of the requests that got one. Headers do
	// not count.
	Received, Sent atomic.Int64
}

// Stores counts for all object stores of this process.
var Stores Counters

// Count returns a transport that adds the traffic of t to c.
func (c *Counters) Count(t *http.Transport) http.RoundTripper { return transport{t, c} }

type transport struct {
	*http.Transport // embedded for CloseIdleConnections
	counters        *Counters
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	c := t.counters
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		c.Reads.Add(1)
	} else {
		c.Writes.Add(1)
	}
	response, err := t.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if c.Sent.Add(max(r.ContentLength, 0)); response.Body != http.NoBody {
		response.Body = body{response.Body, &c.Received}
	}
	return response, nil
}

type body struct {
	io.ReadCloser
	bytes *atomic.Int64
}

func (b body) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	b.bytes.Add(int64(n))
	return n, err
}
