package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/internal/vault"
)

// referenceKeys take a reference to a secret in place of a file, as does the password.file of a reporter.
var referenceKeys = []string{"weir.secret.file", "weir.http.token.file", "weir.gossip.keys.file", "s3.credentials.file"}

// checkReference refuses a reference in a setting that would take it literally.
func checkReference(g given) error {
	takes := slices.Contains(referenceKeys, g.key) || strings.HasSuffix(g.key, ".password.file")
	switch value := strings.TrimSpace(g.value); {
	case !secret.HasReference(value), takes && secret.IsReference(value):
		return nil
	case takes:
		return fmt.Errorf("%s (%s) has a malformed reference: write ${env:NAME}, ${file:/PATH} or ${vault:PATH#FIELD}", g.key, g.source)
	}
	return fmt.Errorf("%s (%s) cannot refer to a secret: only %s and a reporter's password.file can", g.key, g.source,
		strings.Join(referenceKeys, ", "))
}

// readSecret reads a file, or resolves a reference.
func readSecret(name string, limit int64) ([]byte, error) {
	if !secret.IsReference(name) {
		return readAll(name, limit)
	}
	value, err := secretref.ResolveSetting(name)
	if int64(len(value)) > limit {
		return nil, fmt.Errorf("the secret is larger than %d bytes", limit)
	}
	return []byte(value), err
}

// PrivatePaths returns the files and directories in which the settings put secrets or the state of jobs. Some may not exist.
func (s *Settings) PrivatePaths() []string {
	config, _, _ := s.origin.file()
	all := []string{
		config, s.DataDir, s.CheckpointDir, s.SavepointDir, s.SecretFile, s.HTTPTokenFile, s.GossipKeysFile, s.TLS.KeyFile, s.AuditFile,
		s.Keytab, s.Vault.TokenFile, s.Encryption.KeyFile, os.Getenv("AWS_SHARED_CREDENTIALS_FILE"),
	}
	for _, f := range s.declaredSecretFiles() {
		all = append(all, f.path)
	}
	for key, value := range s.reporterKeys {
		if strings.HasSuffix(key, ".password.file") || strings.HasSuffix(key, ".headers.file") {
			all = append(all, value)
		}
	}
	for i, path := range all {
		if secret.IsReference(path) {
			all[i] = strings.TrimPrefix(secret.NameOf(path), "file:")
		}
	}
	return slices.DeleteFunc(all, func(path string) bool { return path == "" })
}

// Confines reports whether the node keeps jobs from its own files.
func (s *Settings) Confines() bool { return s.AccessFile != "" || len(s.AllowedDirs) > 0 }

// RefersTo reports whether a setting refers to the secret of this name, such as env:NAME.
func (s *Settings) RefersTo(name string) bool {
	return slices.ContainsFunc(s.given, func(g given) bool { return strings.TrimSpace(g.value) == "${"+name+"}" })
}

func directories(f func(*Settings) *[]string) field {
	return checkedList("list of paths", "absolute paths of directories, separated by commas", filepath.IsAbs, f)
}

func checkedList(kind, allowed string, valid func(string) bool, f func(*Settings) *[]string) field {
	return field{
		kind: kind, allowed: allowed,
		set: func(s *Settings, v string) bool {
			all := strings.Split(v, ",")
			for i := range all {
				all[i] = strings.TrimSpace(all[i])
			}
			*f(s) = all
			return !slices.ContainsFunc(all, func(entry string) bool { return !valid(entry) })
		},
		show: func(s *Settings) string { return strings.Join(*f(s), ",") },
	}
}

func secretRows() []row {
	return []row{
		{name: "weir.files.allowed", doc: "The only local directories that SQL tables and built-in jobs may read and write on this node. " +
			"It does not confine uploaded programs.",
			field: directories(func(s *Settings) *[]string { return &s.AllowedDirs }), derived: "all"},
		{name: "weir.sql.http.allowed-hosts", doc: "The only hosts that HTTP tables and remote models may call from this node. " +
			"It does not confine other connectors or uploaded programs.",
			field: checkedList("list of hosts", "HOST, HOST:PORT or *.DOMAIN, separated by commas; or none", confine.IsHostPattern,
				func(s *Settings) *[]string { return &s.AllowedHosts }), derived: "all"},
		{name: "weir.vault.address", doc: "URL of the Vault server, for references to secrets and for weir.encryption.vault.key.",
			field: serverURL(func(s *Settings) *string { return &s.Vault.Address }), derived: "VAULT_ADDR", quiet: true},
		{name: "weir.vault.token.file", doc: "File with the token for Vault. It is read for each request, so Vault Agent can renew it.",
			field: path(func(s *Settings) *string { return &s.Vault.TokenFile }), derived: "VAULT_TOKEN"},
		{name: "weir.vault.ca.file", doc: "PEM certificates of the CAs that verify Vault.",
			field: path(func(s *Settings) *string { return &s.Vault.CAFile }), derived: "VAULT_CACERT, or else the machine's"},
		{name: "weir.vault.namespace", doc: "Namespace of all requests to Vault.",
			field: text(func(s *Settings) *string { return &s.Vault.Namespace }), derived: "VAULT_NAMESPACE"},
		{name: "weir.encryption.key.file", doc: "Encrypts checkpoints, savepoints, local state, spill files and the catalog with the first " +
			"key in this file. The others decrypt. Changes apply without a restart.",
			field: path(func(s *Settings) *string { return &s.Encryption.KeyFile }), derived: "no encryption at rest"},
		{name: "weir.encryption.vault.key", doc: "Encrypts with this key of Vault's transit engine instead. A key file then only decrypts.",
			field: checked("transit key", "MOUNT/NAME, such as transit/weir", func(s *Settings) *string { return &s.Encryption.VaultKey },
				func(v string) bool { return vault.CheckPath(v) == nil }), derived: "none"},
		{name: "weir.encryption.strict", doc: "Refuses to restore checkpoints and savepoints that are not encrypted.",
			field: boolean(func(s *Settings) *bool { return &s.Encryption.Strict })},
	}
}
