package security

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// SecretRule lets users and groups refer to secrets.
type SecretRule struct {
	// Names are references without their braces, such as env:DB_PASSWORD. One that ends in * is a prefix.
	Names   []string `yaml:"names"`
	Members `yaml:",inline"`
}

var secretNamePattern = regexp.MustCompile(`^(env:[^*{}\s]*|file:/[^*{}\s]*|vault:[^*{}\s]*)\*?$`)

func (c *Config) checkSecrets() error {
	for i, rule := range c.Secrets {
		if len(rule.Names) == 0 {
			return fmt.Errorf("secrets: rule %d has no names", i+1)
		}
		if j := slices.IndexFunc(rule.Names, func(name string) bool { return !secretNamePattern.MatchString(name) }); j >= 0 {
			return fmt.Errorf("secrets: name %d of rule %d must be env:NAME, file:/PATH or vault:PATH#FIELD, with a * only at its end", j+1, i+1)
		}
	}
	return nil
}

func (c *Config) grantsSecret(u User, name string) bool {
	return slices.ContainsFunc(c.Secrets, func(rule SecretRule) bool {
		return rule.has(u) && slices.ContainsFunc(rule.Names, func(pattern string) bool {
			prefix, open := strings.CutSuffix(pattern, "*")
			return name == pattern || open && strings.HasPrefix(name, prefix)
		})
	})
}

// PrivateFiles returns the access file and the files that it names, which no job may read.
func (g *Guard) PrivateFiles() []string {
	all, c := []string{g.File}, g.rules.Load().Config
	for _, path := range c.paths() {
		authority := c.Certificates != nil && path == &c.Certificates.CA || c.OIDC != nil && path == &c.OIDC.CA ||
			c.Ranger != nil && path == &c.Ranger.CA
		if !authority { // tables may trust the same one
			all = append(all, *path)
		}
	}
	return all
}

// SecretFiles returns the files and directories that the rules for secrets cover. Reading them as a table would bypass those rules.
func (g *Guard) SecretFiles() (all []string) {
	for _, rule := range g.rules.Load().Secrets {
		for _, name := range rule.Names {
			path, isFile := strings.CutPrefix(name, "file:")
			if dir, whole := strings.CutSuffix(path, "/*"); isFile && whole {
				all = append(all, dir+"/")
			} else if isFile {
				matches, _ := filepath.Glob(globEscaper.Replace(path)) // the pattern is well formed
				all = append(all, matches...)
			}
		}
	}
	return all
}

var globEscaper = strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`)
