package confine

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// hostPattern is a name, *.domain, an IPv4 address or an IPv6 address in brackets, with an optional port.
var hostPattern = regexp.MustCompile(`^((?:\*\.)?[a-z0-9_-]+(?:\.[a-z0-9_-]+)*|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$`)

// noHosts is the entry of Rules.Hosts that matches nothing.
const noHosts = "none"

// IsHostPattern reports whether text can be an entry of Rules.Hosts.
func IsHostPattern(text string) bool { return hostPattern.MatchString(strings.ToLower(text)) }

// CheckHost returns an error unless an HTTP request may go to u. Hosts are compared as they are written, without DNS.
func CheckHost(u *url.URL) error {
	all := installed.Load()
	if all == nil {
		return nil
	}
	host, port := strings.ToLower(u.Hostname()), cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	// Other spellings, such as Unicode or an IPv6 zone, could be dialed as another host than the one that is compared.
	plain := IsHostPattern(u.Host) && len(host) == len(u.Hostname())
	matches := func(pattern string) bool {
		m := hostPattern.FindStringSubmatch(strings.ToLower(pattern))
		if !plain || m == nil || m[0] == noHosts || m[2] != "" && m[2] != port {
			return false
		}
		domain, wild := strings.CutPrefix(m[1], "*")
		return wild && strings.HasSuffix(host, domain) || strings.Trim(m[1], "[]") == host
	}
	for _, r := range *all {
		if len(r.Hosts) > 0 && !slices.ContainsFunc(r.Hosts, matches) {
			return fmt.Errorf("%s: %w: it is not among the hosts in the node's weir.sql.http.allowed-hosts", u.Host, ErrDenied)
		}
	}
	return nil
}
