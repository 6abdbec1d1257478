package dbserver

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/weirstream/weir/connectors/tlsconfig"
)

// cutStores separates the options of package tlsconfig from those of MySQL's driver, in the query of a URL.
func cutStores(query string) (driver string, stores map[string]string, err error) {
	var others []string
	stores = map[string]string{}
	for pair := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(key, "ssl.") {
			others = append(others, pair)
			continue
		}
		stores[key], err = url.QueryUnescape(value)
		if err != nil { // it would quote a part of a password
			return "", nil, errors.New("percent-encode the value of " + key)
		}
	}
	return strings.Join(others, "&"), stores, nil
}

// loadStores adds the certificates of a trust store and a key store to a configuration.
func (s *Server) loadStores(c *mysql.Config, stores map[string]string) error {
	if len(stores) == 0 {
		return nil
	}
	if c.TLS == nil {
		return fmt.Errorf("database: the URL of %v has certificates, but does not use TLS: add tls=true", s)
	}
	loaded, err := tlsconfig.FromProperties(stores)
	if err != nil { // it is not wrapped, because Temporary would take the error of a file for one of the network
		return fmt.Errorf("database: the certificates for %v: %s", s, err.Error())
	}
	loaded.ServerName, loaded.InsecureSkipVerify = c.TLS.ServerName, loaded.InsecureSkipVerify || c.TLS.InsecureSkipVerify
	c.TLS = loaded
	return nil
}
