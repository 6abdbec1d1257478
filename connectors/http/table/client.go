package table

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/secret"
)

const (
	// maxResponse bounds the body of a response, after decompression.
	maxResponse = 16 << 20
	// maxRetryAfter bounds the pause that a server can ask for.
	maxRetryAfter = time.Minute
	// maxConcurrency bounds the requests that one subtask has in flight.
	maxConcurrency = 1000
	maxRedirects   = 5
)

// endpoint is a server with the rules for calling it.
type endpoint struct {
	method             string
	header             http.Header
	tls                *tls.Config
	token              *tokenRequest // nil without OIDC
	timeout            time.Duration // of one attempt
	concurrency        int
	interval           time.Duration // between the starts of two requests
	success, transient statusSet
	retry              retryPolicy
	obeysRetryHints    bool // X-Should-Retry overrides transient, as in OpenAI's clients
}

type retryPolicy struct {
	retries        int
	first, longest time.Duration
	factor         float64
}

// client is one subtask's use of an endpoint. It is safe for concurrent use.
type client struct {
	endpoint
	http   *http.Client
	tokens tokenCache
	// beforeAttempt may be nil.
	beforeAttempt func() error

	mu       sync.Mutex // guards what follows
	earliest time.Time  // start of the next request
	skipped  []error
}

func (e endpoint) connect() *client {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: e.tls.Clone(), IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: e.concurrency,
		ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: e.timeout / 2, PingTimeout: e.timeout / 2},
	}
	return &client{endpoint: e, http: &http.Client{Transport: transport, CheckRedirect: sameOrigin}}
}

// sameOrigin follows a redirect only within the server (I1), and never turns a POST into a GET, which loses its body.
func sameOrigin(r *http.Request, via []*http.Request) error {
	first := via[0]
	if len(via) > maxRedirects || r.URL.Scheme != first.URL.Scheme || r.URL.Host != first.URL.Host || r.Method != first.Method {
		return http.ErrUseLastResponse
	}
	return nil
}

type request struct {
	url  string
	body []byte
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// call sends a request until its status is a success, or the retries are used up.
func (c *client) call(ctx context.Context, r request) (response, error) {
	pause := c.retry.first
	for attempt := 1; ; attempt++ {
		got, again, err := c.attempt(ctx, r)
		if err == nil {
			return got, nil
		}
		// The random part keeps the requests of all subtasks from returning at once.
		if !again || attempt > c.retry.retries || !backoff.Sleep(ctx, pause+rand.N(pause/4+1)) {
			return got, fmt.Errorf("%s %s, attempt %d: %w", c.method, originOf(r.url), attempt, err)
		}
		pause = time.Duration(min(float64(pause)*c.retry.factor, float64(c.retry.longest)))
	}
}

func originOf(address string) string {
	u, err := url.Parse(address)
	if err != nil { // the error would quote the URL, which may hold a secret
		return "an invalid URL"
	}
	return u.Scheme + "://" + u.Host
}

func (c *client) attempt(ctx context.Context, r request) (got response, again bool, err error) {
	header := c.header.Clone()
	if err = c.awaitTurn(ctx); err == nil && c.token != nil {
		err = c.authorize(ctx, header)
	}
	if err == nil && c.beforeAttempt != nil {
		if err := c.beforeAttempt(); err != nil {
			return got, false, err
		}
	}
	if err == nil {
		got, err = c.exchange(ctx, c.method, header, r)
	}
	if err != nil || c.success[got.status] {
		return got, !connectors.IsPermanent(err), err
	}
	err = refusal(got, header, r.url)
	c.holdBack(got.header)
	transient := c.transient[got.status]
	if hint := got.header.Get("X-Should-Retry"); c.obeysRetryHints && (hint == "true" || hint == "false") {
		transient = hint == "true"
	}
	switch got.status {
	case http.StatusUnauthorized:
		c.tokens.expire(header)
		again = c.token != nil
	case http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType,
		http.StatusUnprocessableEntity:
		if !transient { // a restart would send the same request
			err = connectors.Permanent(err)
		}
	}
	return got, again || transient, err
}

// exchange makes one request, and reads its whole response within the timeout.
func (c *client) exchange(ctx context.Context, method string, header http.Header, r request) (got response, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, fmt.Errorf("no complete response within %v", c.timeout))
	defer cancel()
	out, err := http.NewRequestWithContext(ctx, method, r.url, bytes.NewReader(r.body))
	if err != nil {
		return got, connectors.Permanent(errors.New("the URL is invalid"))
	}
	if err := confine.CheckHost(out.URL); err != nil {
		return got, connectors.Permanent(err)
	}
	out.Header = header
	in, err := c.http.Do(out)
	if err == nil {
		defer in.Body.Close()
		got.status, got.header = in.StatusCode, in.Header
		got.body, err = io.ReadAll(io.LimitReader(in.Body, maxResponse+1))
	}
	if withURL, ok := errors.AsType[*url.Error](err); ok { // I2
		err = withURL.Err
	}
	if err != nil {
		c.http.CloseIdleConnections() // they have probably gone the same way
	} else if len(got.body) > maxResponse {
		err = connectors.Permanent(fmt.Errorf("the response is larger than %d MiB", maxResponse>>20))
	}
	return got, err
}

// refusal describes a response. Servers quote the request, so its possible secrets are masked (I2).
func refusal(got response, sent http.Header, address string) error {
	const shortestSecret, examined = 6, 8 << 10
	parts := strings.FieldsFunc(address, func(c rune) bool { return strings.ContainsRune("/?&=:@", c) })
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		parts = append(parts, strings.Fields(sent.Get(name))...)
	}
	slices.SortStableFunc(parts, func(a, b string) int { return len(b) - len(a) }) // a short part may occur within a longer one
	text := secret.ScrubKnown(string(got.body[:min(len(got.body), examined)]))
	for _, part := range parts {
		if len(part) >= shortestSecret {
			text = strings.ReplaceAll(text, part, secret.Mask)
		}
	}
	if got.header.Get("Location") != "" {
		text = "redirects to another server or method are not followed; give the final URL"
	}
	text = strings.Join(strings.Fields(secret.Hide("", text)), " ")
	return fmt.Errorf("status %d %s: %.300q", got.status, http.StatusText(got.status), text)
}

// awaitTurn waits for the rate limit, and for the end of a pause that the server has asked for.
func (c *client) awaitTurn(ctx context.Context) error {
	c.mu.Lock()
	now := time.Now()
	wait := max(0, c.earliest.Sub(now))
	c.earliest = now.Add(wait + c.interval)
	c.mu.Unlock()
	if wait > 0 {
		backoff.Sleep(ctx, wait)
	}
	return context.Cause(ctx)
}

// holdBack delays all further requests as the header Retry-After-Ms or Retry-After says.
func (c *client) holdBack(h http.Header) {
	retryAfter := h.Get("Retry-After")
	wait, err := time.ParseDuration(h.Get("Retry-After-Ms") + "ms")
	if err != nil {
		wait, err = time.ParseDuration(retryAfter + "s")
	}
	if err != nil {
		at, _ := http.ParseTime(retryAfter) // the zero time is in the past
		wait = time.Until(at)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := time.Now().Add(min(wait, maxRetryAfter)); wait > 0 && at.After(c.earliest) {
		c.earliest = at
	}
}

// each calls f for 0 to n-1, with the endpoint's concurrency. The first error cancels the other calls.
func (c *client) each(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(n, c.concurrency) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(n) && ctx.Err() == nil; i = next.Add(1) - 1 {
				if err := kit.Guard(func() error { return f(ctx, int(i)) }); err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// tolerate notes err as skipped if the user has asked for that. A denied host always fails.
func (c *client) tolerate(err error, asked bool) error {
	if err == nil || !asked || errors.Is(err, confine.ErrDenied) {
		return err
	}
	c.skip(err)
	return nil
}

func (c *client) skip(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.skipped = append(c.skipped, why)
}

// Skipped is called by the operator, which counts and logs the errors.
func (c *client) Skipped() (all []error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all, c.skipped = c.skipped, nil
	return all
}

// caller is the client of a plan.RemoteLookup, whose Close ends the requests in flight.
type caller struct {
	*client
	ctx    context.Context
	cancel context.CancelFunc
}

func (e endpoint) open() caller {
	ctx, cancel := context.WithCancel(context.Background())
	return caller{e.connect(), ctx, cancel}
}

func (c caller) Close() error {
	c.cancel()
	c.http.CloseIdleConnections()
	return nil
}

// Capacity implements plan.RemoteLookup. With several rounds in a call, one slow response leaves few requests idle.
func (e endpoint) Capacity() int {
	const rounds = 8
	return min(rounds*e.concurrency, maxConcurrency)
}
