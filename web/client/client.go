package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/internal/network"
)

// Config says whom to call.
type Config struct {
	// Addresses are host:port or URLs, tried in turn, beginning with the one that has answered last.
	Addresses []string
	// Token, if not "", is sent as bearer token.
	Token string
	// Signer, if not nil, adds other credentials to each request.
	Signer *Signer
	// TLS, if not nil, makes host:port addresses https.
	TLS *tls.Config
	// Learn has the Client ask the cluster once for the addresses of its other nodes, before calls that take long or must not be made
	// twice, so that it can go on with them when the one that it knows dies.
	Learn bool
	// Timeout bounds one try of one call; 0 is DefaultTimeout.
	Timeout time.Duration
	// Warn, if not nil, is told what the cluster says of a job that it starts all the same.
	Warn func(text string)
	// Network carries the requests; nil is that of the operating system.
	Network network.Network
	// Transport, if not nil, replaces the client's own connections.
	Transport http.RoundTripper
}

// Signer adds credentials to requests.
type Signer struct {
	// Sign is called before each attempt, from any goroutine.
	Sign func(*http.Request) error
}

const (
	// DefaultTimeout is above what a node takes to forward and to answer: web gives a request 30 s.
	DefaultTimeout = 40 * time.Second
	dialTimeout    = 3 * time.Second
	// maxAnswer, in bytes: the actors of a very large cluster.
	maxAnswer = 256 << 20
	// maxErrorBody, in bytes.
	maxErrorBody = 64 << 10
)

// Client calls one cluster.
type Client struct {
	mu        sync.Mutex // guards addresses
	addresses []string   // URLs without a slash at the end: only ever longer
	learns    bool
	learned   sync.Once
	token     string
	signer    *Signer
	timeout   time.Duration
	http      *http.Client
	warn      func(string)
	last      atomic.Int32 // the index of the address that has answered last
}

// Error is an error that a server has answered.
type Error struct {
	Status  int    // HTTP
	Address string // of the node asked
	Errors  []string
}

func (e *Error) Error() string { return strings.Join(e.Errors, "; ") }

// StatusOf is the HTTP status of an error of a server; 0 for other errors.
func StatusOf(err error) int {
	var e *Error
	if errors.As(err, &e) {
		return e.Status
	}
	return 0
}

// New makes a Client. It connects to nobody yet.
func New(cfg Config) (*Client, error) {
	if len(cfg.Addresses) == 0 {
		return nil, errors.New("no address of a node was given")
	}
	c := &Client{token: cfg.Token, signer: cfg.Signer, timeout: cfg.Timeout, learns: cfg.Learn, warn: cfg.Warn}
	if c.timeout <= 0 {
		c.timeout = DefaultTimeout
	}
	for _, a := range cfg.Addresses {
		u, err := parse(a, cfg.TLS != nil)
		if err != nil {
			return nil, err
		}
		c.addresses = append(c.addresses, u)
	}
	if cfg.Transport == nil {
		cfg.Transport = &http.Transport{
			DialContext: network.ForHTTP(cfg.Network, dialTimeout), TLSClientConfig: cfg.TLS, TLSHandshakeTimeout: dialTimeout,
			IdleConnTimeout: 30 * time.Second, MaxIdleConnsPerHost: 4,
		}
	}
	c.http = &http.Client{
		Transport:     cfg.Transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

func parse(address string, secure bool) (string, error) {
	text := address
	if !strings.Contains(text, "://") {
		scheme := "http://"
		if secure {
			scheme = "https://"
		}
		text = scheme + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return "", fmt.Errorf("address %q: it must be host:port, or a URL such as http://10.0.0.1:8081", address)
	}
	return strings.TrimSuffix(u.String(), "/"), nil
}

// With returns a client that also sends a header with each request. It shares the connections of c, and needs no Close.
func (c *Client) With(header, value string) *Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	sign := func(r *http.Request) error {
		if r.Header.Set(header, value); c.signer != nil {
			return c.signer.Sign(r)
		}
		return nil
	}
	return &Client{
		addresses: slices.Clone(c.addresses), learns: c.learns, token: c.token, signer: &Signer{sign}, timeout: c.timeout, http: c.http,
		warn: c.warn,
	}
}

// Close gives idle connections up.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Request is one call of the API, as /weir/v1/openapi.yaml describes it.
type Request struct {
	// Path begins with a slash, and its parameters are escaped with url.PathEscape.
	Method, Path string
	Query        url.Values
	// Body, if not nil, is sent as JSON.
	Body any
	// Repeatable requests may be sent to a second address though the first may have begun them.
	Repeatable bool

	raw    []byte      // in the place of Body: not JSON
	header http.Header // added, if not nil
}

// Call sends a request to one address after the other until one responds, and decodes the JSON of the response. If T is []byte, it
// returns the body as it is. It serves for routes that have no method of Client.
func Call[T any](ctx context.Context, c *Client, r Request) (T, error) {
	var out T
	err := c.do(ctx, r, &out)
	return out, err
}

// do sends k to one address after the other until one answers, and decodes the answer into out, unless that is nil.
func (c *Client) do(ctx context.Context, k Request, out any) error {
	resp, err := c.open(ctx, k, c.timeout)
	if err != nil {
		return err
	}
	defer resp.close()
	if out == nil {
		return nil
	}
	b, err := io.ReadAll(io.LimitReader(resp.body, maxAnswer+1))
	switch {
	case err != nil:
		return fmt.Errorf("%s %s%s: the answer broke off: %w", k.Method, resp.address, k.Path, err)
	case len(b) > maxAnswer:
		return fmt.Errorf("%s %s%s: the answer has more than %d bytes", k.Method, resp.address, k.Path, maxAnswer)
	}
	if text, ok := out.(*[]byte); ok {
		*text = b
		return nil
	}
	if err := json.Unmarshal(b, out); err != nil {
		return fmt.Errorf("%s %s%s: the answer is not what this release expects: %w", k.Method, resp.address, k.Path, err)
	}
	return nil
}

// answer is a response whose body is still to be read.
type answer struct {
	address string
	body    io.ReadCloser
	cancel  context.CancelFunc
}

func (a *answer) close() {
	_ = a.body.Close()
	a.cancel()
}

// open returns the first answer below 300. each bounds one try up to its end; 0 does not.
func (c *Client) open(ctx context.Context, k Request, each time.Duration) (*answer, error) {
	body := k.raw
	if k.Body != nil {
		var buf bytes.Buffer
		enc := json.NewEncoder(&buf)
		enc.SetEscapeHTML(false) // six bytes for each <, > and & could take a script past the limit of a body
		if err := enc.Encode(k.Body); err != nil {
			return nil, err
		}
		body = bytes.TrimSuffix(buf.Bytes(), []byte("\n"))
	}
	var failed []error
	first := int(c.last.Load())
	addresses := c.known()
	for i := range addresses {
		at := (first + i) % len(addresses)
		a, again, err := c.try(ctx, k, addresses[at], body, each)
		if err == nil {
			c.last.Store(int32(at))
			return a, nil
		}
		if said := (*Error)(nil); errors.As(err, &said) && said.Status < 500 {
			return nil, err // a node has answered; that others do not is beside the point
		}
		failed = append(failed, err)
		if !again || ctx.Err() != nil {
			break
		}
	}
	if len(failed) == 1 {
		return nil, failed[0]
	}
	return nil, &Unreachable{failed}
}

func (c *Client) known() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addresses
}

// learnTime bounds the question for the other nodes. It is asked only once, so a busy node must have time to answer.
const learnTime = 10 * time.Second

// learn is Config.Learn.
func (c *Client) learn(ctx context.Context) {
	if !c.learns {
		return
	}
	c.learned.Do(func() {
		ctx, cancel := context.WithTimeout(ctx, learnTime)
		defer cancel()
		members, err := c.Members(ctx)
		if err != nil {
			return // the call itself will say so
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		all := slices.Clone(c.addresses)
		for _, m := range members {
			u := strings.TrimSuffix(m.HTTP, "/")
			if m.HTTP != "" && !slices.Contains(all, u) && (m.State == "alive" || m.State == "suspect") {
				all = append(all, u)
			}
		}
		c.addresses = all
	})
}

// Unreachable says why each address that was tried did not answer.
type Unreachable struct{ Tries []error }

func (e *Unreachable) Error() string {
	words := make([]string, len(e.Tries))
	for i, t := range e.Tries {
		words[i] = t.Error()
	}
	return "no node could answer: " + strings.Join(words, "; ")
}

// Unwrap returns the errors of all tries.
func (e *Unreachable) Unwrap() []error { return e.Tries }

// try sends k to one address. again says whether another one may be tried (I1).
func (c *Client) try(ctx context.Context, k Request, address string, body []byte, each time.Duration) (a *answer, again bool, err error) {
	ctx, cancel := limited(ctx, each)
	target := address + k.Path
	if len(k.Query) > 0 {
		target += "?" + k.Query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, k.Method, target, bytes.NewReader(body))
	if err == nil && c.signer != nil {
		err = c.signer.Sign(req)
	}
	if err != nil {
		cancel()
		return nil, false, err
	}
	for name, values := range k.header {
		req.Header[name] = values
	}
	switch {
	case k.raw != nil:
		req.Header.Set("Content-Type", "application/octet-stream")
	case body != nil:
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		cancel()
		dial := (*net.OpError)(nil)
		never := errors.As(err, &dial) && dial.Op == "dial"
		return nil, never || k.Repeatable, err
	}
	if resp.StatusCode < 300 {
		return &answer{address, resp.Body, cancel}, false, nil
	}
	defer cancel()
	defer func() { _ = resp.Body.Close() }()
	e := serverError(resp, address)
	return nil, k.Repeatable && e.Status >= 500, e
}

func limited(ctx context.Context, each time.Duration) (context.Context, context.CancelFunc) {
	if each > 0 {
		return context.WithTimeout(ctx, each)
	}
	return context.WithCancel(ctx)
}

// serverError reads the words of an error (I2).
func serverError(resp *http.Response, address string) *Error {
	e := &Error{Status: resp.StatusCode, Address: address}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody)) // the status is the error, with or without a text
	var said struct {
		Errors []string `json:"errors"`
	}
	if json.Unmarshal(text, &said) == nil && len(said.Errors) > 0 {
		e.Errors = said.Errors
		return e
	}
	if strings.Contains(string(text), "HTTP request to an HTTPS server") { // net/http's answer
		e.Errors = []string{address + " answers only over TLS"}
		return e
	}
	e.Errors = []string{fmt.Sprintf("%s answers %s and is not a Weir node, or is behind a proxy", address, resp.Status)}
	return e
}
