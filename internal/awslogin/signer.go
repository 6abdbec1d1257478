package awslogin

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// ErrNoRegion means that neither the caller nor AWS's configuration has a valid region.
var ErrNoRegion = errors.New("a region such as eu-west-1 is needed")

var regionName = regexp.MustCompile(`^[a-z0-9-]+$`)

// Signer signs the requests to one service with Signature Version 4.
type Signer struct {
	Region   string
	service  string
	provider aws.CredentialsProvider
}

// Signer makes no request. An empty region is taken from AWS's configuration.
func (l Login) Signer(service, region string) (*Signer, error) {
	conf, err := l.Config(region)
	if err != nil {
		return nil, err
	}
	if !regionName.MatchString(conf.Region) {
		return nil, ErrNoRegion
	}
	return &Signer{conf.Region, service, l.Provider(conf.Region)}, nil
}

// Sign adds the signature to a request with this body. It may have to fetch credentials.
func (s *Signer) Sign(r *http.Request, body []byte, now time.Time) error {
	key, err := s.provider.Retrieve(r.Context())
	if err != nil {
		return err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(body))
	r.Header.Set("X-Amz-Content-Sha256", hash)
	return v4.NewSigner().SignHTTP(r.Context(), key, r, hash, s.service, s.Region, now)
}
