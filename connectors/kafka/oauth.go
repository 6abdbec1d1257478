package kafka

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/timeservice"
)

const (
	// tokenEndpoint is the setting that says where tokens come from.
	tokenEndpoint = "sasl.oauthbearer.token.endpoint.url"
	// tokenTimeout is how long the identity provider may take.
	tokenTimeout = 20 * time.Second
	// tokenMargin is how long before its end a token is replaced. A broker ends a session with its token.
	tokenMargin = time.Minute
)

// tokensOf makes SASL.Token of the settings of Kafka's own clients. jaas are the options in sasl.jaas.config.
func tokensOf(properties, jaas map[string]string) (func(context.Context) (string, error), error) {
	if subject := jaas["unsecuredLoginStringClaim_sub"]; subject != "" && properties[tokenEndpoint] == "" {
		return func(context.Context) (string, error) { return unsignedToken(subject) }, nil
	}
	at, err := url.Parse(properties[tokenEndpoint])
	switch {
	case err == nil && at.Scheme == "file":
		return func(context.Context) (string, error) { // read each time: somebody else renews it
			token, err := confine.ReadFile(at.Path)
			return strings.TrimSpace(string(token)), err
		}, confine.Check(at.Path)
	case err != nil || at.Scheme != "http" && at.Scheme != "https":
		return nil, errors.New("OAUTHBEARER needs " + tokenEndpoint + ": the https URL of an identity provider, or the file: URL of a token")
	}
	c := clientcredentials.Config{
		TokenURL:     at.String(),
		ClientID:     cmp.Or(properties["sasl.oauthbearer.client.credentials.client.id"], jaas["clientId"]),
		ClientSecret: cmp.Or(properties["sasl.oauthbearer.client.credentials.client.secret"], jaas["clientSecret"]),
		Scopes:       strings.Fields(cmp.Or(properties["sasl.oauthbearer.scope"], jaas["scope"])),
	}
	if c.ClientID == "" || c.ClientSecret == "" {
		return nil, errors.New("OAUTHBEARER needs clientId and clientSecret in sasl.jaas.config")
	}
	client, err := HTTPClientOf(jaas)
	if err != nil {
		return nil, fmt.Errorf("sasl.jaas.config: %w", err)
	}
	client.Timeout = tokenTimeout
	tokens := oauth2.ReuseTokenSourceWithExpiry(nil, provider{c, client}, tokenMargin)
	return func(context.Context) (string, error) {
		t, err := tokens.Token()
		if err != nil {
			return "", fmt.Errorf("%s gives client %s no token: %w", at.Host, c.ClientID, err)
		}
		return t.AccessToken, nil
	}, nil
}

// provider asks for a new token each time.
type provider struct {
	config clientcredentials.Config
	client *http.Client
}

func (p provider) Token() (*oauth2.Token, error) {
	t, err := p.config.Token(context.WithValue(context.Background(), oauth2.HTTPClient, p.client))
	if err == nil && t.Expiry.IsZero() { // the library would keep it for ever
		t.Expiry = timeservice.Wall{}.Now().Std().Add(2 * tokenMargin)
	}
	return t, err
}

// unsignedToken is a token for an hour, for a broker that was given no issuer.
func unsignedToken(subject string) (string, error) {
	now := timeservice.Wall{}.Now().Std()
	claims, err := json.Marshal(map[string]any{"sub": subject, "iat": now.Unix(), "exp": now.Add(time.Hour).Unix()})
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"none"}`)) + "." + encode(claims) + ".", err
}
