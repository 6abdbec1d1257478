package target

import (
	"crypto/tls"
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/sql/connector"
)

// TLS reads connector.TLSOptions, which the sink must declare. It returns nil if the file has none of them.
//
// Call load when the sink connects. Unlike Options.TLS, only that reads the certificates, because a pipeline file is also parsed where
// they and their passwords are absent.
func TLS(o *connector.Options) (load func() (*tls.Config, error)) {
	properties := map[string]string{}
	for _, d := range connector.TLSOptions {
		if !d.Ignored && o.Has(d.Key) {
			properties[d.Key] = o.String(d.Key)
		}
	}
	if len(properties) == 0 {
		return nil
	}
	return func() (*tls.Config, error) {
		config, err := tlsconfig.FromProperties(properties)
		if err != nil { // not wrapped: a missing file would count as a missing table
			return nil, connectors.Permanent(errors.New(err.Error()))
		}
		return config, nil
	}
}
