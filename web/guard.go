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

// This file has two checks of incoming requests, and logs the requests that are refused or change something.
//
// The Host header must name this node. That prevents DNS rebinding, in which a foreign web page points its own host
// name at the node. If the cluster has a token, a request must carry that token, or a proof that its sender is a member
// who knows it.

// AnyHost among Config.Hosts lets requests name any host.
const AnyHost = "*"

// knowsHost reports whether host, with or without a port, names this node. IP addresses and localhost always do,
// because they cannot be rebound. With a token any name is accepted, because a foreign page does not have the token.
func (s *Server) knowsHost(host string) bool {
	if s.cfg.Token != "" || slices.Contains(s.cfg.Hosts, AnyHost) {
		return true
	}
	if h, _, err := net.SplitHostPort(host); err == nil { // the port is optional
		host = h
	}
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	// An error only means that host is a name.
	if _, err := netip.ParseAddr(host); err == nil || host == "" || strings.EqualFold(host, "localhost") {
		return true
	}
	return slices.ContainsFunc(s.cfg.Hosts, func(own string) bool { return strings.EqualFold(own, host) })
}

// proofHeader shows that a member knows the token, without sending the token. It has a time, and an HMAC of that time
// and of the method, host and URI. So its receiver cannot use it for another host or URI.
const proofHeader = "Weir-Proof"

// maxClockSkew is how far the clocks of two members may be apart.
const maxClockSkew = 5 * time.Minute

// proof computes the HMAC of proofHeader. at is the time in Unix seconds.
func proof(token, method, host, uri, at string) string {
	m := hmac.New(sha256.New, []byte(token))
	_, _ = fmt.Fprintf(m, "weir-proof-1\n%s\n%s\n%s\n%s", method, host, uri, at) // writing to a hash cannot fail
	return hex.EncodeToString(m.Sum(nil))
}

// prove adds the proof to a request to another member.
func (p *peers) prove(r *http.Request) {
	at := strconv.FormatInt(int64(p.clock.Now())/1000, 10)
	r.Header.Set(proofHeader, at+" "+proof(p.token, r.Method, r.URL.Host, r.URL.RequestURI(), at))
}

// proven reports whether r has a valid and recent proof. It compares in constant time, so its duration does not reveal
// the token.
func (s *Server) proven(r *http.Request) bool {
	at, code, ok := strings.Cut(r.Header.Get(proofHeader), " ")
	if !ok {
		return false
	}
	seconds, err := strconv.ParseInt(at, 10, 64)
	apart := int64(s.cfg.Clock.Now())/1000 - seconds
	want := proof(s.cfg.Token, r.Method, r.Host, r.RequestURI, at)
	return subtle.ConstantTimeCompare([]byte(code), []byte(want)) == 1 && err == nil && max(apart, -apart) <= int64(maxClockSkew.Seconds())
}

// refuse logs a request that has failed a check, and answers it with an error.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, text string) {
	s.noise.Warn("refused an HTTP request", "status", status, "method", r.Method, "path", fmt.Sprintf("%.256s", r.URL.Path),
		"host", fmt.Sprintf("%.256s", r.Host), "from", r.RemoteAddr)
	s.send(w, reply{status: status, body: failures{[]string{text}}})
}

// logChange logs the sender and the status of a request that may have changed something. It omits the parameters, which
// may be secret.
func (s *Server) logChange(r *http.Request, sent *sentWriter) {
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
