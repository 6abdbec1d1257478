package s3

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// harm is what the proxy does to a request.
type harm int

const (
	none        harm = iota
	answer500        // does not pass it on, and answers 500
	answer503        // … with SlowDown
	stall            // does not pass it on, and does not answer either
	stallAfter       // passes it on, and does not answer
	reset            // resets the connection without passing it on
	resetAfter       // passes it on and resets the connection: the answer is lost
	cutRequest       // passes on half of the body and resets the connection to the server
	cutResponse      // passes on half of the answer's body
	acceptEarly      // does not pass it on, and answers that an upload is complete
)

func (h harm) String() string {
	return [...]string{"none", "500", "503", "stall", "stall after", "reset", "reset after", "cut request", "cut response", "early"}[h]
}

// proxy stands between a Bucket and its server. The host name that was signed is passed on as it is.
type proxy struct {
	*httptest.Server
	to   *httputil.ReverseProxy
	host string
	free chan struct{} // closed at the end: lets stalled requests go

	// Guards plan and seen: requests come from many connections.
	mu   sync.Mutex
	plan func(*http.Request) harm
	seen []string
}

// through puts a proxy before the server at endpoint. plan is asked about every request.
func through(t testing.TB, endpoint string, plan func(*http.Request) harm) *proxy {
	t.Helper()
	u, err := url.Parse(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{host: u.Host, free: make(chan struct{}), plan: plan}
	p.to = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host, r.Out.Host = u.Scheme, u.Host, r.In.Host
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}
	p.Server = httptest.NewServer(p)
	t.Cleanup(func() {
		close(p.free)
		p.Server.CloseClientConnections()
		p.Server.Close()
	})
	return p
}

// set changes the plan.
func (p *proxy) set(plan func(*http.Request) harm) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.plan, p.seen = plan, nil
}

// log is what was asked since the last set: methods, with what was done to them.
func (p *proxy) log() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.seen, ", ")
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	h := p.plan(r)
	line := r.Method
	if h != none {
		line += " " + h.String()
	}
	p.seen = append(p.seen, line)
	p.mu.Unlock()
	switch h {
	case answer500, answer503:
		io.Copy(io.Discard, r.Body)
		code, status := "InternalError", http.StatusInternalServerError
		if h == answer503 {
			code, status = "SlowDown", http.StatusServiceUnavailable
		}
		w.WriteHeader(status)
		io.WriteString(w, "<Error><Code>"+code+"</Code><Message>injected</Message></Error>")
	case acceptEarly:
		io.Copy(io.Discard, r.Body)
		io.WriteString(w, "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")
	case stall:
		p.hang(r)
	case stallAfter:
		p.to.ServeHTTP(httptest.NewRecorder(), r)
		p.hang(r)
	case reset:
		breakOff(w)
	case resetAfter:
		p.to.ServeHTTP(httptest.NewRecorder(), r)
		breakOff(w)
	case cutRequest:
		p.half(r)
		breakOff(w)
	case cutResponse:
		p.halfBack(w, r)
	default:
		p.to.ServeHTTP(w, r)
	}
}

func (p *proxy) hang(r *http.Request) {
	io.Copy(io.Discard, r.Body) // so that the server notices when the client goes
	select {
	case <-r.Context().Done():
	case <-p.free:
	}
}

// half sends half of a request to the server, byte for byte as it would be whole, and goes away.
func (p *proxy) half(r *http.Request) {
	if r.ContentLength <= 0 {
		return // half of it would be all of it
	}
	var raw bytes.Buffer
	r.URL.Scheme, r.URL.Host = "", ""
	if r.Write(&raw) != nil {
		return
	}
	conn, err := net.Dial("tcp", p.host)
	if err != nil {
		return
	}
	head := bytes.Index(raw.Bytes(), []byte("\r\n\r\n")) + 4
	conn.Write(raw.Bytes()[:head+(raw.Len()-head)/2])
	conn.Close()
}

// halfBack announces the whole answer and sends half of it.
func (p *proxy) halfBack(w http.ResponseWriter, r *http.Request) {
	whole := httptest.NewRecorder()
	p.to.ServeHTTP(whole, r)
	for key, values := range whole.Header() {
		w.Header()[key] = values
	}
	w.WriteHeader(whole.Code)
	w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// breakOff resets the connection.
func breakOff(w http.ResponseWriter) {
	conn, _, err := w.(http.Hijacker).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		tcp.SetLinger(0)
	}
	conn.Close()
}

// nth does h to the n-th request that matches.
func nth(n int, h harm, match func(*http.Request) bool) func(*http.Request) harm {
	return func(r *http.Request) harm {
		if match(r) {
			if n--; n == 0 {
				return h
			}
		}
		return none
	}
}

func always(h harm) func(*http.Request) harm { return func(*http.Request) harm { return h } }

func method(m string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == m }
}
