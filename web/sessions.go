package web

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"

	"github.com/weirstream/weir/security"
)

// This file serves the SQL sessions of the node's own process, whose reads need no request to that node.

// OnLeader calls do with the URL of the leader, or with "" if this node leads. It waits for an election as a request does, and calls
// do once more if that could not connect.
func (s *Server) OnLeader(ctx context.Context, do func(leader string) error) error {
	if s.cfg.Cluster.Leading() == nil {
		return do("")
	}
	for r := (&request{Request: new(http.Request).WithContext(ctx)}); ; {
		err := s.leading(r)
		if err == nil {
			return do("")
		}
		to, ok := errors.AsType[*NotLeader](err)
		if !ok || to.Leader == "" {
			return err
		}
		err = do(to.Leader)
		if dial, ok := errors.AsType[*net.OpError](err); !ok || dial.Op != "dial" || r.gone != "" {
			return err
		}
		r.gone = to.Leader
	}
}

// PeerTransport carries requests to other members, who do not forward them. They have the rights of the cluster, or those of
// their security.UserHeader.
func (s *Server) PeerTransport() http.RoundTripper { return peerTransport{s} }

type peerTransport struct{ server *Server }

func (t peerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set(forwardedHeader, t.server.cfg.Cluster.Self().Member)
	t.server.peers.authorize(r)
	return t.server.peers.transport.RoundTrip(r)
}

// ReadCatalog returns what GET /weir/v1/catalog gives to the SQL client of the user of ctx, with the same checks and audit. from is
// the address for that. Leader only.
func (s *Server) ReadCatalog(ctx context.Context, under, from string) (map[string]string, error) {
	u, known := security.UserOf(ctx)
	e := security.Event{User: u.Name, Method: u.Method, From: from, Request: "SQL session", Status: http.StatusOK}
	if known {
		e.Permission = security.Permission{Action: security.View, Kind: security.Cluster}
		if err := s.cfg.Guard.Authorize(u, e.Permission, nil); err != nil {
			e.Status, e.Reason = http.StatusForbidden, err.Error()
			s.cfg.Guard.Record(e)
			return nil, &Forbidden{err.Error()}
		}
	}
	r := &request{Request: new(http.Request).WithContext(ctx), server: s}
	all, err := r.objects(under, security.Use)
	if known && !maps.Equal(all, withoutSecrets(all)) {
		e.Permission = useSecrets
		s.cfg.Guard.Record(e)
	}
	return all, err
}
