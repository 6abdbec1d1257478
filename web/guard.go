package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Who may ask. A request must name this node as its host, as a page elsewhere can lead a browser here by a name of its own. It must
// have the token, where there is one, or the proof of another member that it has it, too.

// AnyHost among Config.Hosts lets requests name any host.
const AnyHost = "*"

// knowsHost reports whether a request to host (with or without a port) means this node. Addresses do: no other site has one of
// ours. A page does not know a token, so where one is needed names do not matter.
func (s *Server) knowsHost(host string) bool {
	if s.cfg.Token != "" || slices.Contains(s.cfg.Hosts, AnyHost) {
		return true
	}
	if h, _, err := net.SplitHostPort(host); err == nil { // the port is optional
		host = h
	}
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	// It only tests for an IP address.
	if _, err := netip.ParseAddr(host); err == nil || host == "" || strings.EqualFold(host, "localhost") {
		return true
	}
	return slices.ContainsFunc(s.cfg.Hosts, func(own string) bool { return strings.EqualFold(own, host) })
}

// proofHeader says that a member knows the token, without the token: a time, and a code made of it, the request and the token. It
// holds for one host and path, so that who gets it can do nothing with it elsewhere.
const proofHeader = "Weir-Proof"

// proofTime is how far the clocks of two members may be apart.
const proofTime = 5 * time.Minute

func proof(token, method, host, uri, at string) string {
	m := hmac.New(sha256.New, []byte(token))
	_, _ = fmt.Fprintf(m, "weir-proof-1\n%s\n%s\n%s\n%s", method, host, uri, at) // a hash takes all
	return hex.EncodeToString(m.Sum(nil))
}

// prove adds the proof to a request to another member.
func (p *peers) prove(r *http.Request) {
	at := strconv.FormatInt(int64(p.clock.Now())/1000, 10)
	r.Header.Set(proofHeader, at+" "+proof(p.token, r.Method, r.URL.Host, r.URL.RequestURI(), at))
}

// proven reports whether r has the proof of a member, in a time that says nothing about the token.
func (s *Server) proven(r *http.Request) bool {
	at, code, ok := strings.Cut(r.Header.Get(proofHeader), " ")
	if !ok {
		return false
	}
	seconds, err := strconv.ParseInt(at, 10, 64)
	apart := int64(s.cfg.Clock.Now())/1000 - seconds
	want := proof(s.cfg.Token, r.Method, r.Host, r.RequestURI, at)
	return subtle.ConstantTimeCompare([]byte(code), []byte(want)) == 1 && err == nil && max(apart, -apart) <= int64(proofTime.Seconds())
}

// refuse answers a request that may not enter, and has it in the log.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, text string) {
	s.noise.Warn("refused an HTTP request", "status", status, "method", r.Method, "path", fmt.Sprintf("%.256s", r.URL.Path),
		"host", fmt.Sprintf("%.256s", r.Host), "from", r.RemoteAddr)
	s.send(w, reply{status: status, body: failures{[]string{text}}})
}

// note has a request in the log that may have changed something: who sent it, and what came of it. Its parameters may be secret.
func (s *Server) note(r *http.Request, sent *sentWriter) {
	status := sent.status
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return
	}
	if r.URL.Path == jolokiaPath { // its POST only reads
		return
	}
	switch status {
	case 0, http.StatusUnauthorized, http.StatusForbidden, http.StatusMisdirectedRequest: // see refuse
		return
	}
	by := "anybody"
	switch {
	case sent.event != nil:
		by = sent.event.User
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		by = "certificate " + r.TLS.PeerCertificates[0].Subject.String()
	case s.cfg.Token != "":
		by = "token"
	}
	args := []any{"method", r.Method, "path", fmt.Sprintf("%.256s", r.URL.Path), "status", status, "from", r.RemoteAddr, "by", by}
	if m := r.Header.Get(forwardedHeader); m != "" {
		args = append(args, "through", fmt.Sprintf("%.128s", m))
	}
	s.cfg.Log.Info("HTTP request that changes something", args...)
}
