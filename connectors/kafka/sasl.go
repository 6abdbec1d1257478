package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/weirstream/weir/internal/krblogin"
)

// SASL configures authentication. Without TLS, PLAIN and OAUTHBEARER send their secret in clear text.
type SASL struct {
	// Mechanism is PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI or AWS_MSK_IAM. The last takes AWS's default credentials,
	// and with them assumes the role whose ARN is in User, if any. ClusterOf has its further options.
	Mechanism string
	User      string
	Password  string
	// Token returns the OAUTHBEARER token. It is called for every connection.
	Token func(ctx context.Context) (string, error)
	// Extensions are sent with the token, for example Confluent Cloud's logicalCluster.
	Extensions map[string]string
	// Keytab is the file with which GSSAPI logs in to Kerberos, as the principal User. The default is the node's
	// security.kerberos.login.keytab, then KRB5_CLIENT_KTNAME, and then the ticket cache of kinit.
	Keytab string
	// Service is the first part of the brokers' principals. The default is kafka.
	Service string

	aws awsKeys
}

// String describes s without its secret.
func (s SASL) String() string { return fmt.Sprintf("%s as %s", s.Mechanism, s.User) }

// GoString describes s without its secret.
func (s SASL) GoString() string { return s.String() }

func (s *SASL) mechanism() (sasl.Mechanism, error) {
	if s.Mechanism == mskIAM {
		return s.iamMechanism()
	}
	if s.Mechanism == "GSSAPI" {
		return gssapi{krblogin.Login{Keytab: s.Keytab, Principal: s.User}, s.Service}, nil
	}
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
	return nil, fmt.Errorf("kafka: unknown SASL mechanism %q; use one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "+
		"OAUTHBEARER, GSSAPI and AWS_MSK_IAM", s.Mechanism)
}
