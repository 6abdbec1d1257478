package security

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"
)

// Config is the content of an access file.
type Config struct {
	Roles        Roles              `yaml:"roles"`
	Tokens       []Token            `yaml:"tokens"`
	Certificates *CertificateConfig `yaml:"certificates"`
	OIDC         *OIDCConfig        `yaml:"oidc"`
	Kerberos     *KerberosConfig    `yaml:"kerberos"`
	Ranger       *RangerConfig      `yaml:"ranger"`
	Secrets      []SecretRule       `yaml:"secrets"`
	// Teams are the groups that own what their members create.
	Teams  []string    `yaml:"teams"`
	Tables []TableRule `yaml:"tables"`
}

// Roles lists the members of the built-in roles.
type Roles struct {
	Viewer   Members `yaml:"viewer"`
	Reader   Members `yaml:"reader"`
	Operator Members `yaml:"operator"`
	Admin    Members `yaml:"admin"`
}

// Members are users and groups. The user "*" is everyone who is authenticated.
type Members struct {
	Users  []string `yaml:"users"`
	Groups []string `yaml:"groups"`
}

func (m Members) has(u User) bool {
	return slices.Contains(m.Users, "*") || slices.Contains(m.Users, u.Name) ||
		slices.ContainsFunc(u.Groups, func(g string) bool { return slices.Contains(m.Groups, g) })
}

// Token is a named token. Only its hash is stored.
type Token struct {
	Name    string    `yaml:"name"`
	SHA256  string    `yaml:"sha256"`
	Groups  []string  `yaml:"groups,omitempty,flow"`
	Expires time.Time `yaml:"expires,omitempty"`
}

// CertificateConfig accepts client certificates. The common name is the user, and the organizations are the groups.
type CertificateConfig struct {
	CA string `yaml:"ca"`
}

// OIDCConfig accepts the JSON web tokens of an OpenID Connect provider.
type OIDCConfig struct {
	Issuer   string `yaml:"issuer"`
	ClientID string `yaml:"client-id"`
	// ClientSecretFile is empty for a public client.
	ClientSecretFile string `yaml:"client-secret-file"`
	// Audience is accepted in bearer tokens, besides ClientID.
	Audience string `yaml:"audience"`
	// URL is the address of the web UI as browsers know it. Without it there is no browser login.
	URL         string `yaml:"url"`
	Scopes      string `yaml:"scopes"`
	UserClaim   string `yaml:"user-claim"`
	GroupsClaim string `yaml:"groups-claim"`
	// CA verifies the provider in place of the machine's authorities.
	CA string `yaml:"ca"`
}

// KerberosConfig accepts Kerberos tickets through SPNEGO.
type KerberosConfig struct {
	Keytab string `yaml:"keytab"`
	// Realm is left out of the names of its users.
	Realm string `yaml:"realm"`
}

// RangerConfig takes policies from Apache Ranger: from its download API, or from an exported file.
type RangerConfig struct {
	URL          string        `yaml:"url"`
	Service      string        `yaml:"service"`
	User         string        `yaml:"user"`
	PasswordFile string        `yaml:"password-file"`
	CA           string        `yaml:"ca"`
	File         string        `yaml:"file"`
	Poll         time.Duration `yaml:"poll"`
}

// maxFile bounds an access file, and the files that it names. It holds about 100,000 tokens.
const maxFile = 16 << 20

// ParseConfig parses an access file. Relative paths in it are resolved against dir.
func ParseConfig(text []byte, dir string) (*Config, error) {
	var c Config
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&c); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if err := d.Decode(new(any)); !errors.Is(err, io.EOF) {
		return nil, errors.New("it has more than one YAML document")
	}
	if err := errors.Join(c.checkTokens(), c.checkProviders(), c.checkSecrets(), c.checkTables(), checkEmptyRights(text)); err != nil {
		return nil, err
	}
	for _, path := range c.paths() {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(dir, *path)
		}
	}
	return &c, nil
}

func (c *Config) paths() (all []*string) {
	if c.Certificates != nil {
		all = append(all, &c.Certificates.CA)
	}
	if c.OIDC != nil {
		all = append(all, &c.OIDC.ClientSecretFile, &c.OIDC.CA)
	}
	if c.Kerberos != nil {
		all = append(all, &c.Kerberos.Keytab)
	}
	if c.Ranger != nil {
		all = append(all, &c.Ranger.PasswordFile, &c.Ranger.CA, &c.Ranger.File)
	}
	return all
}

func (c *Config) checkTokens() error {
	seen := map[string]bool{}
	for i, t := range c.Tokens {
		if err := checkName(t.Name); err != nil {
			return fmt.Errorf("token %d: %w", i+1, err)
		}
		sum, err := hex.DecodeString(t.SHA256)
		switch {
		case err != nil || len(sum) != sha256.Size:
			return fmt.Errorf("token %q: sha256 must be 64 hexadecimal digits; create tokens with the command token new", t.Name)
		case seen[string(sum)]:
			return fmt.Errorf("token %q has the same hash as another one", t.Name)
		}
		seen[string(sum)] = true
	}
	return nil
}

func (c *Config) checkProviders() error {
	o, k, r := c.OIDC, c.Kerberos, c.Ranger
	switch {
	case c.Certificates != nil && c.Certificates.CA == "":
		return errors.New("certificates: ca is missing")
	case o != nil && o.ClientID == "":
		return errors.New("oidc: client-id is missing")
	case o != nil && !protected(o.Issuer):
		return errors.New("oidc: issuer must be an https URL")
	case o != nil && o.URL != "" && !protected(o.URL):
		return errors.New("oidc: url must be the https URL of the web UI")
	case k != nil && (k.Keytab == "" || k.Realm == ""):
		return errors.New("kerberos: keytab and realm are required")
	case r != nil && (r.URL == "") == (r.File == ""):
		return errors.New("ranger: set either url or file")
	case r != nil && r.URL != "" && (r.Service == "" || !protected(r.URL)):
		return errors.New("ranger: url must be an https URL, and service is required")
	case r != nil && (r.User == "") != (r.PasswordFile == ""):
		return errors.New("ranger: user and password-file must be set together")
	case r != nil && r.Poll != 0 && r.Poll < time.Second:
		return errors.New("ranger: poll must be at least 1s")
	}
	return nil
}

// protected reports whether nobody on the network can change the answers of a URL: it uses TLS, or stays on this machine.
func protected(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}
