package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// Access decides what depends on the content of a request. Package web decides what depends only on its route.
type Access struct {
	*proc.Scope
	Credentials *proc.Credentials
	Guard       *security.Guard // nil without weir.access.file, and then no request has a user
	Address     string          // of the HTTP server, as others reach it
	HTTP        *web.Server     // set before the node joins its cluster

	meta   *leader.Metadata
	owners *owners
}

// NewAccess returns the Access of a node. It has no Guard before OpenGuard.
func NewAccess(credentials *proc.Credentials, meta *leader.Metadata, address string) *Access {
	a := &Access{Scope: credentials.Scope, Credentials: credentials, Address: address, meta: meta}
	a.owners = &owners{access: a, meta: meta}
	return a
}

// The audit log is rotated at auditBytes, and auditFiles older files are kept.
const auditBytes, auditFiles = 100 << 20, 20

// OpenGuard loads weir.access.file, if that is set, and completes the HTTP server's configuration with it.
func (a *Access) OpenGuard(cfg *web.Config, dir string) error {
	switch {
	case a.Set.AccessFile == "" && a.Set.AuditFile != "":
		return errors.New("weir.audit.file needs weir.access.file: without users there is nothing to audit")
	case a.Set.AccessFile == "":
		return nil
	case a.Credentials.Secret == nil && (cfg.Token == "" || a.Credentials.TLS == nil || !a.Set.TLS.Internal || a.Set.GossipKeysFile == ""):
		return errors.New("weir.access.file needs weir.secret.file, or else a token, TLS and gossip keys: users could bypass it through " +
			"the node's other ports")
	}
	audit, err := logging.OpenFile(cmp.Or(a.Set.AuditFile, filepath.Join(dir, "audit.log")), auditBytes, auditFiles)
	if err != nil {
		return fmt.Errorf("weir.audit.file: %w", err)
	}
	a.Closing(func() { _ = audit.Close() }) // each event was written at once
	a.Guard, err = security.New(security.Options{
		File: a.Set.AccessFile, ClusterTokens: append([]string{cfg.Token}, cfg.OtherTokens...), Dir: dir, Audit: audit,
		Clock: a.Clock, Log: a.Log, NewLookup: a.owners.newLookup,
	})
	if err != nil {
		return fmt.Errorf("weir.access.file: %w", err)
	}
	if cfg.TLS == nil && a.Guard.WantsCertificates() {
		return errors.New("weir.access.file has client certificates, but security.ssl.rest.enabled is false")
	}
	if cfg.Guard = a.Guard; cfg.TLS != nil && cfg.TLS.ClientAuth == tls.NoClientCert {
		asking := cfg.TLS.Clone()
		asking.ClientAuth = tls.RequestClientCert // the guard verifies it
		cfg.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if a.Guard.WantsCertificates() {
				return asking, nil
			}
			return nil, nil
		}
	}
	a.StartLoop(proc.Loop{Name: "access-file", Run: a.Guard.FollowFile})
	a.StartLoop(proc.Loop{Name: "access-policies", Run: a.Guard.FollowPolicies})
	return nil
}

// submitter is the name of the user of ctx. It is empty on a node without users.
func submitter(ctx context.Context) string {
	u, _ := security.UserOf(ctx)
	return u.Name
}

// submitKey is the setting that uploads are switched off with.
const submitKey = "web.submit.enable"

// MaySubmit refuses programs if the settings do.
func (a *Access) MaySubmit() error {
	if a.Set.Submit {
		return nil
	}
	return &web.Forbidden{Text: "this cluster does not accept programs: " + submitKey + " is false; run a job of the nodes' own " +
		"binary, which node jobs lists"}
}

// AuthorizeRestore requires the right to read the state of the job that wrote m: whoever restores that state can read
// it. The decision goes by the manifest, so the spelling of its path does not matter.
func (a *Access) AuthorizeRestore(ctx context.Context, m *checkpoint.Manifest) error {
	u, ok := security.UserOf(ctx)
	if !ok {
		return nil
	}
	id, owner := a.meta.WriterOf(m.Run, u.Owners())
	owner = a.owners.ownerOfJob(id, owner)
	e := security.Event{User: u.Name, Method: u.Method, From: a.Address, Request: "restore", Status: http.StatusOK}
	e.Permission = security.Permission{Action: security.State, Kind: security.Job, Name: id}
	err := a.Guard.Authorize(u, e.Permission, func() (string, error) { return owner, nil })
	if errors.As(err, new(*security.Denied)) {
		err = &web.Forbidden{Text: "cannot restore from this checkpoint or savepoint: " + err.Error()}
		e.Status, e.Reason = http.StatusForbidden, err.Error()
	}
	a.Guard.Record(e)
	return err
}

// AuthorizeSecret decides whether u may refer to a secret, and records the decision. request names the occasion in the
// audit log.
func (a *Access) AuthorizeSecret(u security.User, name, request string) error {
	e := security.Event{User: u.Name, Method: u.Method, From: a.Address, Request: request, Status: http.StatusOK}
	e.Permission = security.Permission{Action: security.Use, Kind: security.Secret, Name: name}
	err := a.Guard.Authorize(u, e.Permission, nil)
	if err == nil && u.Method != security.ByCluster && (a.Set.RefersTo(name) || name == "env:VAULT_TOKEN") {
		err = &security.Denied{User: u.Name, Permission: e.Permission, Reason: "it is one of the node's own secrets"}
	}
	if err != nil {
		e.Status, e.Reason = http.StatusForbidden, err.Error()
	}
	a.Guard.Record(e)
	return err
}

// authorizeSecrets checks every reference in the parameters of a job. A SQL job resolves no others.
func (a *Access) authorizeSecrets(ctx context.Context, program string, params map[string]string) error {
	u, ok := security.UserOf(ctx)
	if !ok {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(params)) {
		for _, reference := range secret.References(params[key]) {
			if err := a.AuthorizeSecret(u, secret.NameOf(reference), "job "+program); err != nil {
				return &web.Forbidden{Text: err.Error()}
			}
		}
	}
	return nil
}

// authorizeTables checks the materialized tables that a job reads, and records each decision.
func (a *Access) authorizeTables(ctx context.Context, names []string) error {
	for _, name := range names {
		if err := a.require(ctx, "job sql", security.Permission{Action: security.Use, Kind: security.Table, Name: name}, ""); err != nil {
			return err
		}
	}
	return nil
}

// require checks a permission of the user of ctx, and records the decision. owner is that of the job, if it is about one.
func (a *Access) require(ctx context.Context, request string, p security.Permission, owner string) error {
	u, ok := security.UserOf(ctx)
	if !ok {
		return nil
	}
	return a.record(u, request, p, a.Guard.Authorize(u, p, func() (string, error) { return owner, nil }))
}

// record audits a decision, and gives a refusal its HTTP status.
func (a *Access) record(u security.User, request string, p security.Permission, err error) error {
	e := security.Event{User: u.Name, Method: u.Method, From: a.Address, Request: request, Status: http.StatusOK, Permission: p}
	if errors.As(err, new(*security.Denied)) {
		e.Status, e.Reason = http.StatusForbidden, err.Error()
		err = &web.Forbidden{Text: e.Reason}
	} else if err != nil {
		return err
	}
	a.Guard.Record(e)
	return err
}

// AuthorizeFunction decides whether the user of ctx may run own code in a function worker. That takes the right to
// upload a program.
func (a *Access) AuthorizeFunction(ctx context.Context, request string) error {
	if !a.Set.Submit {
		return &web.Forbidden{Text: "this cluster does not accept functions in Python, Java or Scala: " + submitKey + " is false"}
	}
	return a.authorizeCode(ctx, request, "CREATE FUNCTION")
}

// AuthorizeJar is AuthorizeFunction for the job of a jar.
func (a *Access) AuthorizeJar(ctx context.Context) error {
	if err := a.MaySubmit(); err != nil {
		return err
	}
	return a.authorizeCode(ctx, "job of a jar", "running a jar")
}

func (a *Access) authorizeCode(ctx context.Context, request, what string) error {
	u, ok := security.UserOf(ctx)
	if !ok {
		return nil
	}
	e := security.Event{User: u.Name, Method: u.Method, From: a.Address, Request: request, Status: http.StatusOK}
	e.Permission = security.Permission{Action: security.Upload, Kind: security.Program}
	err := a.Guard.Authorize(u, e.Permission, nil)
	if err != nil {
		e.Status, e.Reason = http.StatusForbidden, err.Error()
		err = &web.Forbidden{Text: what + " needs the right to upload programs: " + err.Error()}
	}
	a.Guard.Record(e)
	return err
}
