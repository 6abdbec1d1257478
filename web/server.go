package web

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"reflect"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web/internal/connlimit"
)

// Config is what a Server needs.
type Config struct {
	Cluster Cluster
	Clock   timeservice.Clock
	Log     *slog.Logger
	// Token, if not "", is the bearer token that all requests but those for health must have. Nodes use it among themselves.
	Token string
	// OtherTokens are accepted besides Token, while it is being rotated.
	OtherTokens []string
	// Guard, if not nil, admits users besides the holders of Token, and limits what they may do. It needs Token and PeersKnown.
	Guard *security.Guard
	// Hosts are the names that requests may ask for, besides addresses and localhost; AnyHost for all.
	Hosts []string
	// PeersKnown says that members have shown that they belong, by TLS or by the key of gossip: so they may be sent the token.
	PeersKnown bool
	// Submit says that programs can be uploaded: Flink's dashboard asks for that.
	Submit bool
	// StrictSecrets gives the passwords of the catalog only to requests with SecretsHeader.
	StrictSecrets bool
	// TLS, if not nil, is served. With GetCertificate in it the certificate may change while the server runs.
	TLS *tls.Config
	// PeerTLS is for requests to other nodes; nil trusts the machine's authorities.
	PeerTLS *tls.Config
	// MaxConnections is how many may be open at once; 0 is DefaultConnections.
	MaxConnections int
	// HeaderTime is how long a client has for TLS and the head of a request; 0 is 10 s.
	HeaderTime time.Duration
	// ElectionWait is how long a request for the leader waits while there is none; 0 refuses it at once.
	ElectionWait time.Duration
	// Network carries the requests to other nodes; nil is that of the operating system.
	Network network.Network
}

// Limits of a connection.
const (
	// DefaultConnections is plenty for people and scrapers, and 512 × 100 KB of buffers and stacks.
	DefaultConnections = 512
	headerTime         = 10 * time.Second
	readTime           = 30 * time.Second
	writeTime          = requestTime + 30*time.Second // an answer, forwarded once
	idleTime           = 60 * time.Second
	maxHeader          = 32 << 10 // bytes
)

// Server answers HTTP for one node.
type Server struct {
	cfg      Config
	mux      *http.ServeMux
	http     *http.Server
	tokens   []string // all that are accepted
	origins  *http.CrossOriginProtection
	peers    *peers
	triggers *triggers
	streams  chan struct{} // one token per open stream
	large    chan struct{} // one token per large body
	asking   chan struct{} // one token per answer that is made of all members'
	uploads  chan struct{} // one token per file that is being read
	noise    *connlimit.Log
	limit    *connlimit.Limit
	// openPatterns says of each pattern of mux whether it needs no token.
	openPatterns map[string]bool
	// optional has cfg.Cluster as each of the optional interfaces that it implements.
	optional map[reflect.Type]any
	// metricsPorts has the ports of ServeMetrics as keys.
	metricsPorts sync.Map
	// life ends with Shutdown: streams and triggered work end with it.
	life context.Context
	end  context.CancelFunc
	// work counts goroutines of triggers; Shutdown awaits them.
	work sync.WaitGroup
}

// New makes a Server. It does not listen yet.
func New(cfg Config) (*Server, error) {
	switch {
	case cfg.Cluster == nil, cfg.Clock == nil, cfg.Log == nil:
		return nil, errors.New("web: Cluster, Clock and Log must be given")
	case strings.ContainsAny(cfg.Token, " \t\r\n"):
		return nil, errors.New("web: the token contains spaces or line breaks: it could never be sent")
	case cfg.Guard != nil && (cfg.Token == "" || !cfg.PeersKnown):
		return nil, errors.New("web: a Guard needs Token and PeersKnown")
	case cfg.MaxConnections < 0:
		return nil, fmt.Errorf("web: MaxConnections is %d: it must not be negative", cfg.MaxConnections)
	case cfg.MaxConnections == 0:
		cfg.MaxConnections = DefaultConnections
	}
	s := &Server{
		cfg: cfg, mux: http.NewServeMux(), tokens: append([]string{cfg.Token}, cfg.OtherTokens...), origins: http.NewCrossOriginProtection(),
		peers: newPeers(cfg), triggers: newTriggers(cfg.Clock), streams: make(chan struct{}, maxStreams),
		large: make(chan struct{}, maxLarge), asking: make(chan struct{}, maxAnswers), uploads: make(chan struct{}, maxUploads),
		noise: connlimit.NewLog(cfg.Log, cfg.Clock), openPatterns: map[string]bool{}, optional: resolveOptional(cfg.Cluster),
	}
	s.life, s.end = context.WithCancel(context.Background())
	for _, t := range routes {
		for _, p := range t.patterns() {
			s.openPatterns[p] = t.open
			s.mux.HandleFunc(p, func(w http.ResponseWriter, r *http.Request) { s.serve(&t, w, r) })
		}
	}
	s.http = &http.Server{
		Handler: s, ReadHeaderTimeout: cmp.Or(cfg.HeaderTime, headerTime), ReadTimeout: readTime, WriteTimeout: writeTime, IdleTimeout: idleTime,
		MaxHeaderBytes: maxHeader, ErrorLog: log.New(s.noise, "", 0), ConnContext: connlimit.ConnContext, ConnState: connlimit.ConnState,
	}
	s.limit = connlimit.New(s.cfg.MaxConnections, s.noise)
	return s, nil
}

// Serve answers what comes in on l, which it closes. It returns nil after Shutdown.
func (s *Server) Serve(l net.Listener) error {
	l = s.limit.Listener(l)
	if s.cfg.TLS != nil {
		c := s.cfg.TLS.Clone()
		if len(c.NextProtos) == 0 {
			c.NextProtos = []string{"http/1.1"} // a stream per connection: limits count what they say
		}
		l = tls.NewListener(l, c)
	}
	if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("web: serve %s: %w", l.Addr(), err)
	}
	return nil
}

// ServeMetrics is Serve for the TCP port of a Prometheus reporter: every path of it is /metrics.
func (s *Server) ServeMetrics(l net.Listener) error {
	s.metricsPorts.Store(l.Addr().(*net.TCPAddr).Port, true)
	return s.Serve(l)
}

// Shutdown ends streams and triggered work, waits for requests until ctx ends, and then closes what is left.
func (s *Server) Shutdown(ctx context.Context) error {
	s.end()
	err := s.http.Shutdown(ctx)
	if err != nil {
		_ = s.http.Close() // the error of Shutdown is returned
	}
	s.peers.close()
	done := make(chan struct{})
	go func() { // ends when the last trigger has, which life told to
		s.work.Wait()
		close(done)
	}()
	select {
	case <-done:
		return err
	case <-ctx.Done():
		return errors.Join(err, ctx.Err())
	}
}

// ServeHTTP answers one request: authentication, then the route; a panic is answered 500 and logged once.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	connlimit.MarkRequest(r.Context())
	if at, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ok {
		if _, only := s.metricsPorts.Load(at.Port); only {
			r.URL.Path, r.URL.RawPath = "/metrics", ""
		}
	}
	adaptJolokia(r)
	sent := &sentWriter{ResponseWriter: w}
	defer func() {
		s.logChange(r, sent)
		s.audit(sent, r)
	}()
	defer s.recovered(sent, r)
	s.enter(sent, r)
}

// recovered ends the answer of a handler that has panicked.
func (s *Server) recovered(sent *sentWriter, r *http.Request) {
	p := recover()
	if p == nil {
		return
	}
	if p == http.ErrAbortHandler {
		panic(p) // net/http's own way to cut a connection
	}
	s.cfg.Log.Error("a handler has panicked: this is a bug", "method", r.Method, "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
	if sent.begun {
		panic(http.ErrAbortHandler)
	}
	s.send(sent, reply{status: http.StatusInternalServerError, body: failures{[]string{"internal error: the node's log says more"}}})
}

func (s *Server) enter(w *sentWriter, r *http.Request) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	handler, pattern := s.mux.Handler(r)
	if !s.openPatterns[pattern] && !s.knowsHost(r.Host) {
		s.refuse(w, r, http.StatusMisdirectedRequest, fmt.Sprintf("this node is not known as %.256q: ask it by its address, or add the name to weir.http.hosts", r.Host))
		return
	}
	if s.page(w, r) || s.cfg.Guard != nil && s.cfg.Guard.ServeLogin(w, r) {
		return
	}
	if s.cfg.Guard != nil && !s.openPatterns[pattern] {
		if r = s.authenticate(w, r); r == nil {
			return
		}
	}
	switch {
	case s.cfg.Guard == nil && r.Header.Get(security.UserHeader) != "":
		s.refuse(w, r, http.StatusForbidden, "node "+s.cfg.Cluster.Self().Member+" cannot check a user's rights: give all nodes weir.access.file")
	case s.cfg.Guard == nil && !s.mayEnter(r, pattern):
		h.Set("WWW-Authenticate", `Bearer realm="weir"`)
		s.refuse(w, r, http.StatusUnauthorized, "a valid bearer token is needed: send Authorization: Bearer TOKEN")
	case pattern == "":
		s.noRoute(w, r, handler)
	default:
		if err := s.origins.Check(r); err != nil {
			s.refuse(w, r, http.StatusForbidden, err.Error()+": a page of another site may not change this cluster")
			return
		}
		s.mux.ServeHTTP(w, r)
	}
}

// mayEnter checks the token, in a time that says nothing about it.
func (s *Server) mayEnter(r *http.Request, pattern string) bool {
	if s.cfg.Token == "" || s.openPatterns[pattern] {
		return true
	}
	return secret.HasBearer(r.Header.Get("Authorization"), s.tokens...) || s.proven(r)
}

// noRoute gives what the multiplexer says about an unknown path or method the form of our errors.
func (s *Server) noRoute(w http.ResponseWriter, r *http.Request, h http.Handler) {
	said := &statusWriter{header: http.Header{}}
	h.ServeHTTP(said, r)
	text := fmt.Sprintf("%s %.256s is not a route of this API: GET /weir/v1/openapi.yaml lists all", r.Method, r.URL.Path)
	if said.status == http.StatusMethodNotAllowed {
		allow := said.header.Get("Allow")
		w.Header().Set("Allow", allow)
		text = fmt.Sprintf("%.256s takes %s, not %s", r.URL.Path, allow, r.Method)
	}
	s.send(w, reply{status: max(said.status, http.StatusBadRequest), body: failures{[]string{text}}})
}

// statusWriter keeps what a handler says and drops its body.
type statusWriter struct {
	header http.Header
	status int
}

func (w *statusWriter) Header() http.Header         { return w.header }
func (w *statusWriter) WriteHeader(status int)      { w.status = status }
func (w *statusWriter) Write(b []byte) (int, error) { return len(b), nil }

// sentWriter knows whether an answer has begun.
type sentWriter struct {
	http.ResponseWriter
	begun  bool
	status int // 0: nothing was answered
	// streams have writeTime for each write instead of one for the answer.
	stream bool
	event  *security.Event // nil without a Guard
}

func (w *sentWriter) WriteHeader(status int) {
	w.begun, w.status = true, status
	w.ResponseWriter.WriteHeader(status)
}

func (w *sentWriter) Write(b []byte) (int, error) {
	w.begun, w.status = true, cmp.Or(w.status, http.StatusOK)
	if w.stream {
		// On a closed connection Write fails too.
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(writeTime))
	}
	return w.ResponseWriter.Write(b)
}

// Unwrap is for http.ResponseController.
func (w *sentWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func typeName(v any) string { return fmt.Sprintf("%T", v) }
