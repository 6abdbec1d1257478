package kafka

import (
	"net/http"

	"github.com/weirstream/weir/connectors/tlsconfig"
)

// HTTPClientOf returns an HTTP client for a related service, such as a schema registry. It uses the same ssl.*
// properties as ClusterOf.
func HTTPClientOf(properties map[string]string) (*http.Client, error) {
	c, err := tlsconfig.FromProperties(properties)
	return tlsconfig.HTTPClient(c), err
}
