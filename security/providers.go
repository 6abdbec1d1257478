package security

import (
	"context"
	"net/http"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// IdentityProvider is an OpenID Connect provider.
type IdentityProvider interface {
	// Verify checks a bearer token.
	Verify(ctx context.Context, token string) (User, error)
	// LoginURL is where a browser logs in. The provider then sends it to callback.
	LoginURL(ctx context.Context, callback string, l Login) (string, error)
	// FinishLogin redeems the code that the browser has brought back.
	FinishLogin(ctx context.Context, callback, code string, l Login) (User, error)
}

// Login has the random values of one browser login. Verifier is that of PKCE.
type Login struct{ State, Nonce, Verifier string }

// TicketVerifier checks the SPNEGO token of a client.
type TicketVerifier func(token []byte, remoteAddress string) (User, error)

// TicketSigner adds the caller's Kerberos ticket to a request.
type TicketSigner func(*http.Request) error

// Providers has the constructors that the packages oidc and kerberos set when they are imported.
var Providers struct {
	OIDC           func(OIDCConfig, func() time.Time) (IdentityProvider, error)
	Kerberos       func(KerberosConfig) (TicketVerifier, error)
	KerberosClient func(service string) (TicketSigner, error)
}

func wallTime(c timeservice.Clock) time.Time { return time.UnixMilli(int64(c.Now())) }
