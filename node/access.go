package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// The audit log is rotated at auditBytes, and auditFiles older files are kept.
const auditBytes, auditFiles = 100 << 20, 20

// openGuard loads weir.access.file, if that is set, and completes the HTTP server's configuration with it.
func (p *process) openGuard(cfg *web.Config) error {
	switch {
	case p.set.AccessFile == "" && p.set.AuditFile != "":
		return errors.New("weir.audit.file needs weir.access.file: without users there is nothing to audit")
	case p.set.AccessFile == "":
		return nil
	case p.secret == nil && (cfg.Token == "" || p.tls == nil || !p.set.TLS.Internal || p.set.GossipKeysFile == ""):
		return errors.New("weir.access.file needs weir.secret.file, or else a token, TLS and gossip keys: users could bypass it through " +
			"the node's other ports")
	}
	audit, err := logging.OpenFile(cmp.Or(p.set.AuditFile, filepath.Join(p.dir.Path(), "audit.log")), auditBytes, auditFiles)
	if err != nil {
		return fmt.Errorf("weir.audit.file: %w", err)
	}
	p.closing(func() { _ = audit.Close() }) // each event was written at once
	p.guard, err = security.New(security.Options{
		File: p.set.AccessFile, ClusterTokens: append([]string{cfg.Token}, cfg.OtherTokens...), Dir: p.dir.Path(), Audit: audit,
		Clock: p.clock, Log: p.log,
	})
	if err != nil {
		return fmt.Errorf("weir.access.file: %w", err)
	}
	if cfg.TLS == nil && p.guard.WantsCertificates() {
		return errors.New("weir.access.file has client certificates, but security.ssl.rest.enabled is false")
	}
	if cfg.Guard = p.guard; cfg.TLS != nil && cfg.TLS.ClientAuth == tls.NoClientCert {
		asking := cfg.TLS.Clone()
		asking.ClientAuth = tls.RequestClientCert // the guard verifies it
		cfg.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if p.guard.WantsCertificates() {
				return asking, nil
			}
			return nil, nil
		}
	}
	p.ended.Add(1)
	go func() { // ends when the process is closed
		defer p.ended.Done()
		p.guard.Run(p.ctx)
	}()
	return nil
}

// submitter is the owner of a job that is submitted with ctx. It is empty on a node without users.
func submitter(ctx context.Context) string {
	u, _ := security.UserOf(ctx)
	return u.Name
}

func ownerOf(j metadata.Job) string {
	var o struct{ Owner string }
	_ = json.Unmarshal(j.Options, &o) // a job whose options are unreadable has no owner
	return o.Owner
}
