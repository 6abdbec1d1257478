package server

import (
	"context"
	"net"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/web"
)

// httpGrace is how long requests that run have to end.
const httpGrace = 2 * time.Second

// electionWait is longer than an election takes, and shorter than people wait without a word.
const electionWait = 5 * time.Second

// openHTTP makes the HTTP server.
func (s *Server) openHTTP() (err error) {
	c := s.Credentials
	cfg := web.Config{
		Cluster: s.API.Cluster(), Submit: s.Set.Submit, StrictSecrets: s.Set.StrictSecrets, Clock: s.Clock, Log: s.Log,
		HeaderTime: s.Set.HandshakeTimeout, ElectionWait: electionWait, Hosts: s.ownHosts(s.API.Access.Address),
		PeersKnown: c.HTTPS() || s.Set.GossipKeysFile != "" || c.Secret != nil, Network: s.Network,
	}
	if cfg.Token, cfg.OtherTokens, err = c.HTTPTokens(); err != nil {
		return err
	}
	if c.HTTPS() {
		cfg.TLS, cfg.PeerTLS = c.TLS.HTTPServer(s.Set.TLS.RESTMutual), c.TLS.Client()
	}
	if err := s.API.Access.OpenGuard(&cfg, s.Dir.Path()); err != nil {
		return err
	}
	s.http, err = web.New(cfg)
	s.API.Access.HTTP = s.http
	return err
}

// ownHosts are the names that requests over HTTP may have for this node: those of the settings, of the machine, and of
// its address at.
func (s *Server) ownHosts(at string) []string {
	all := slices.Clone(s.Set.HTTPHosts)
	if name, err := os.Hostname(); err == nil { // a name that is left out is refused, never accepted
		all = append(all, name)
	}
	if u, err := url.Parse(at); err == nil { // a name that is left out is refused, never accepted
		all = append(all, u.Hostname())
	}
	if host, _, err := net.SplitHostPort(s.Set.HTTP.Bind); err == nil { // a name that is left out is refused, never accepted
		all = append(all, host)
	}
	return all
}

// serveHTTP answers on ln until the process is closed. Open connections outlive a restart of the service.
func (s *Server) serveHTTP(ln net.Listener) {
	s.StartLoop(proc.PortLoop("http", ln, func(ctx context.Context, ln net.Listener) {
		if err := s.http.Serve(ln); err != nil && ctx.Err() == nil && s.Ctx.Err() == nil {
			s.MustEnd("its HTTP server has failed: " + err.Error())
		}
	}))
	s.Go(func() { // only waits for the end. It is not the loop's Close, because at the limit of connections only Shutdown ends Serve
		<-s.Ctx.Done()
		ctx, cancel := context.WithTimeout(context.Background(), httpGrace)
		defer cancel()
		_ = s.http.Shutdown(ctx) // what is still open then is cut
	})
}
