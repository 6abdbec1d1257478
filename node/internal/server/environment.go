package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/memguard"
	"github.com/weirstream/weir/node/settings"
)

// exportKerberos puts the Kerberos settings into the environment. Connectors read them there, in this process and in
// its workers.
func exportKerberos(set *settings.Settings) error {
	if set.Principal != "" {
		if set.Keytab == "" {
			return errors.New("security.kerberos.login.principal needs security.kerberos.login.keytab")
		}
		if err := os.Setenv("WEIR_SECURITY_KERBEROS_LOGIN_PRINCIPAL", set.Principal); err != nil {
			return err
		}
	}
	for _, f := range []struct{ key, path, variable string }{
		{"security.kerberos.login.keytab", set.Keytab, "WEIR_SECURITY_KERBEROS_LOGIN_KEYTAB"},
		{"security.kerberos.krb5-conf.path", set.KerberosConfig, "KRB5_CONFIG"},
	} {
		if f.path == "" {
			continue
		}
		path, err := filepath.Abs(f.path)
		if err == nil {
			_, err = os.ReadFile(path)
		}
		if err == nil {
			err = os.Setenv(f.variable, path)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.key, err)
		}
	}
	return nil
}

// useVault makes references to secrets in this process use the configured server.
func useVault(set *settings.Settings) {
	if set.Vault != (vault.Config{}) {
		secretref.UseVault(set.Vault)
	}
}

// workingDir is where this process was started; "" if that is not known any more.
func workingDir() string {
	dir, err := os.Getwd()
	if err != nil { // it is only shown
		return ""
	}
	return dir
}

// confineFiles limits the files and hosts that jobs and queries in this process may use. It must run before the first
// of them. Even where they may use all files, they may not delete the node's own.
func (s *Server) confineFiles() error {
	s.ClosingLast(confine.Install(&confine.Rules{Protected: s.Set.PrivatePaths(), Hosts: s.Set.AllowedHosts}))
	if s.API.Access.Guard == nil && len(s.Set.AllowedDirs) == 0 {
		return nil
	}
	for _, dir := range s.Set.AllowedDirs {
		info, err := os.Stat(dir)
		if err == nil && !info.IsDir() {
			err = errors.New(dir + " is not a directory")
		}
		if err != nil {
			return fmt.Errorf("weir.files.allowed: %w", err)
		}
	}
	private := append(s.Set.PrivatePaths(), "/proc", "/dev/fd") // these show the environment, the memory and open files
	rules := &confine.Rules{Allowed: s.Set.AllowedDirs, Private: func() []string { return private }}
	if g := s.API.Access.Guard; g != nil {
		rules.Private, rules.Secrets = func() []string { return append(g.PrivateFiles(), private...) }, g.SecretFiles
	}
	// Jobs must have ended before the rules go.
	s.ClosingLast(confine.Install(rules))
	return nil
}

// suspectFile, in the data directory, names the job that holds the most while memory is short.
const suspectFile = "memory-suspect.json"

// openMemoryGuard starts the guard of a node's own process. A worker process has one job, and guardMemory.
func (s *Server) openMemoryGuard() {
	limit, from := proc.MemoryLimit()
	guard := memguard.New(memguard.Config{
		Limit: limit, LimitFrom: from, Warn: s.Set.MemoryGuard.Warn, Fail: s.Set.MemoryGuard.Fail,
		Live: proc.LiveHeap, Collect: debug.FreeOSMemory, Queries: s.Engine.Queries,
		File: filepath.Join(s.Dir.Path(), suspectFile), Accounts: &s.Engine.Env.Heap, Log: s.Log,
	})
	s.StartLoop(proc.Loop{Name: "memory-guard", Close: guard.Close, Run: func(ctx context.Context) {
		for awaitStep(ctx) {
			guard.Step()
		}
	}})
}
