package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// SASL is how a client says who it is. Without TLS, PLAIN and OAUTHBEARER show their secret to the network.
type SASL struct {
	// Mechanism is PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.
	Mechanism string
	User      string
	Password  string
	// Token is asked for a token of OAUTHBEARER at every connection.
	Token func(ctx context.Context) (string, error)
	// Extensions go with the token, such as the logicalCluster of Confluent Cloud.
	Extensions map[string]string
}

// String leaves the secret out.
func (s SASL) String() string { return fmt.Sprintf("%s as %s", s.Mechanism, s.User) }

// GoString leaves the secret out.
func (s SASL) GoString() string { return s.String() }

func (s *SASL) mechanism() (sasl.Mechanism, error) {
	if s.Mechanism == "OAUTHBEARER" {
		if s.Token == nil {
			return nil, errors.New("kafka: SASL with OAUTHBEARER needs a Token")
		}
		return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
			token, err := s.Token(ctx)
			return oauth.Auth{Token: token, Extensions: s.Extensions}, err
		}), nil
	}
	if s.User == "" || s.Password == "" {
		return nil, fmt.Errorf("kafka: SASL with %s needs a User and a Password", s.Mechanism)
	}
	switch s.Mechanism {
	case "PLAIN":
		return plain.Auth{User: s.User, Pass: s.Password}.AsMechanism(), nil
	case "SCRAM-SHA-256":
		return scram.Auth{User: s.User, Pass: s.Password}.AsSha256Mechanism(), nil
	case "SCRAM-SHA-512":
		return scram.Auth{User: s.User, Pass: s.Password}.AsSha512Mechanism(), nil
	}
	return nil, fmt.Errorf("kafka: the SASL mechanism %q is not known; there are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER", s.Mechanism)
}
