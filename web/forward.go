package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/timeservice"
)

// forwardedHeader is on requests from node to node: its value is the member that sent them. They are not sent on again (I2).
const forwardedHeader = "Weir-Forwarded"

// Limits of what is asked of other members.
const (
	// dialTime is above any round trip; a dead host should not hold a request up.
	dialTime = 2 * time.Second
	// memberTime bounds one member's part of an answer that is made of all.
	memberTime = 3 * time.Second
	// maxAsked members are asked at once.
	maxAsked = 32
	// maxAnswers are made of all members' at once; more wait.
	maxAnswers = 4
	// maxPart, in bytes, of one member's part.
	maxPart = 8 << 20
	// maxErrorPart, in bytes, of an error of a member.
	maxErrorPart = 4 << 10
)

// otherMember is the error of a handler whose answer another member has. The request is forwarded there.
type otherMember struct{ name, url string }

func (e *otherMember) Error() string { return "member " + e.name + " at " + e.url + " has the answer" }

// peers is how this node reaches the HTTP of others.
type peers struct {
	transport *http.Transport
	token     string
	known     bool // Config.PeersKnown
	clock     timeservice.Clock
}

func newPeers(cfg Config) *peers {
	return &peers{token: cfg.Token, known: cfg.PeersKnown, clock: cfg.Clock, transport: &http.Transport{
		DialContext: network.ForHTTP(cfg.Network, dialTime), TLSClientConfig: cfg.PeerTLS, TLSHandshakeTimeout: dialTime,
		ResponseHeaderTimeout: requestTime + 5*time.Second, IdleConnTimeout: idleTime, MaxIdleConnsPerHost: 16, MaxIdleConns: 256,
		MaxResponseHeaderBytes: maxHeader, DisableCompression: true,
	}}
}

func (p *peers) close() { p.transport.CloseIdleConnections() }

// forward sends r to another process and its answer back.
func (s *Server) forward(w http.ResponseWriter, r *request, to, who string) {
	target, err := url.Parse(to)
	if err != nil || target.Host == "" {
		s.fail(w, r.Request, Unavailablef("%s offers no HTTP address that can be used (%q): set rest.address on that node", who, to))
		return
	}
	out := r.Clone(r.Context())
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(r.body)), int64(len(r.body))
	(&httputil.ReverseProxy{
		Transport: s.peers.transport,
		Rewrite: func(pr *httputil.ProxyRequest) {
			pr.SetURL(target)
			pr.Out.Header.Set(forwardedHeader, s.cfg.Cluster.Self().Member)
			pr.Out.Header.Del("Origin") // was checked here, against the address the browser knows
			pr.Out.Header.Del("Sec-Fetch-Site")
			s.peers.authorize(pr.Out)
			passUser(pr.Out)
		},
		FlushInterval: -1,
		ErrorLog:      s.http.ErrorLog,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			if s.lostLeader(w, r, to, err) {
				return
			}
			s.fail(w, r.Request, Unavailablef("%s (%s) does not answer: %v; ask again", who, to, err))
		},
	}).ServeHTTP(w, out)
}

// authorize lets r enter another member. A member that has not shown that it belongs is not sent the token: anybody could have joined.
func (p *peers) authorize(r *http.Request) {
	r.Header.Del("Authorization") // a client's
	switch {
	case p.token == "":
	case p.known:
		r.Header.Set("Authorization", "Bearer "+p.token)
	default:
		p.prove(r)
	}
}

// part is one member's answer, or why there is none.
type part[T any] struct {
	member Member
	value  T
	err    error
}

// peerRequest is a request to another member. Its body is JSON, or nil.
type peerRequest struct {
	method, path string
	body         []byte
	// forUser gives it the rights of the user of its context, instead of those of the cluster.
	forUser bool
}

// askAll gets path from all other members.
func askAll[T any](ctx context.Context, s *Server, path string) ([]part[T], error) {
	return sendToAll[T](ctx, s, peerRequest{method: get, path: path})
}

// sendToAll sends q to all other members at once and returns their answers in the order of the members.
func sendToAll[T any](ctx context.Context, s *Server, q peerRequest) ([]part[T], error) {
	select {
	case s.asking <- struct{}{}:
		defer func() { <-s.asking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	members, err := s.cfg.Cluster.Members(ctx)
	if err != nil {
		return nil, err
	}
	var parts []part[T]
	for _, m := range members {
		if !m.Self && (m.State == "alive" || m.State == "suspect") {
			parts = append(parts, part[T]{member: m})
		}
	}
	var asked sync.WaitGroup
	limit := make(chan struct{}, maxAsked)
	for i := range parts {
		limit <- struct{}{}
		asked.Go(func() { // ends after memberTime at the latest
			defer func() { <-limit }()
			parts[i].err = s.exchange(ctx, parts[i].member, q, &parts[i].value)
		})
	}
	asked.Wait()
	return parts, nil
}

// ask gets path from m as JSON.
func (s *Server) ask(ctx context.Context, m Member, path string, into any) error {
	return s.exchange(ctx, m, peerRequest{method: get, path: path}, into)
}

// exchange sends q to m, and decodes the JSON of the answer.
func (s *Server) exchange(ctx context.Context, m Member, q peerRequest, into any) error {
	if m.HTTP == "" {
		return fmt.Errorf("offers no HTTP address")
	}
	ctx, cancel := context.WithTimeout(ctx, memberTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, q.method, strings.TrimSuffix(m.HTTP, "/")+q.path, bytes.NewReader(q.body))
	if err != nil {
		return err
	}
	if q.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set(forwardedHeader, s.cfg.Cluster.Self().Member)
	s.peers.authorize(req)
	if q.forUser {
		passUser(req)
	}
	resp, err := s.peers.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorPart)) // the status is the error, with or without a text
		var f failures
		if json.Unmarshal(text, &f) == nil && len(f.Errors) > 0 {
			return &refusal{resp.StatusCode, strings.Join(f.Errors, "; ")}
		}
		return fmt.Errorf("answers %s", resp.Status)
	}
	return readPart(resp.Body, into)
}

// refusal is what a member answered instead.
type refusal struct {
	status int
	text   string
}

func (e *refusal) Error() string { return fmt.Sprintf("%d: %s", e.status, e.text) }

func readPart(r io.Reader, into any) error {
	b, err := io.ReadAll(io.LimitReader(r, maxPart+1))
	switch {
	case err != nil:
		return err
	case len(b) > maxPart:
		return fmt.Errorf("its answer has more than %d bytes", maxPart)
	}
	return json.Unmarshal(b, into)
}

// memberNamed finds a member.
func (r *request) memberNamed(name string) (Member, error) {
	members, err := r.cluster().Members(r.Context())
	if err != nil {
		return Member{}, err
	}
	for _, m := range members {
		if m.Name == name {
			return m, nil
		}
	}
	return Member{}, NotFoundf("no member is named %.128q: GET /weir/v1/members lists all", name)
}

// at returns nil when this process is m, otherwise the error that has the request forwarded to m.
func (r *request) at(m Member) error {
	switch {
	case m.Self:
		return nil
	case r.forwarded():
		return Unavailablef("the request for %s came to %s: members disagree about addresses, ask again", m.Name, r.cluster().Self().Member)
	case m.HTTP == "":
		return Unavailablef("member %s offers no HTTP address: ask it where it runs", m.Name)
	case m.State == "dead", m.State == "left":
		return Unavailablef("member %s is %s", m.Name, m.State)
	}
	return &otherMember{name: m.Name, url: m.HTTP}
}
