//go:build !weir_lean

package node

import (
	_ "github.com/weirstream/weir/metrics/export"    // registers the OTLP exporters
	_ "github.com/weirstream/weir/security/kerberos" // registers SPNEGO
	_ "github.com/weirstream/weir/security/oidc"     // registers OpenID Connect
)
