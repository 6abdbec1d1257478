package oidc

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/security"
)

// TestBearerTokens uses the library's fake provider, which signs any claims. make test-security has a real one.
func TestBearerTokens(t *testing.T) {
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	foreign, _ := rsa.GenerateKey(rand.Reader, 2048)
	rotated, _ := rsa.GenerateKey(rand.Reader, 2048)
	fake := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: crypto.PublicKey(key.Public()), KeyID: "k", Algorithm: oidc.RS256}}}
	server := httptest.NewServer(fake)
	defer server.Close()
	fake.SetIssuer(server.URL)
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	config := security.OIDCConfig{Issuer: server.URL, ClientID: "ui", Audience: "api", UserClaim: "email", GroupsClaim: "realm.roles"}
	p, err := newProvider(config, func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	type claims = map[string]any
	sign := func(by *rsa.PrivateKey, changes claims) string {
		all := claims{"iss": server.URL, "aud": "api", "exp": now.Unix() + 60, "email": "ci@example.org", "realm": claims{"roles": []any{"a", 1}}}
		maps.Copy(all, changes)
		maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
		text, _ := json.Marshal(all)
		return oidctest.SignIDToken(by, "k", oidc.RS256, string(text))
	}
	valid := sign(key, nil)
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(valid, ".")[1] + "."
	const accepted = "{ci@example.org [a] oidc } <nil>"
	check := func(token, want string) {
		t.Helper()
		if got := fmt.Sprint(p.Verify(t.Context(), token)); !strings.Contains(got, want) || strings.Contains(got, token) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	check(valid, accepted)
	check(sign(key, claims{"aud": []string{"other", "ui"}}), accepted) // BookStack#4682, zitadel#10301
	check(sign(key, claims{"aud": []string{"ui"}}), accepted)          // bacularis-app#117
	overage := claims{"realm": nil, "_claim_names": claims{"realm.roles": "a"}, "_claim_sources": claims{"a": claims{"endpoint": server.URL}}}
	check(sign(key, overage), "too many groups")
	check(sign(key, claims{"exp": now.Unix() - 30, "iat": now.Unix() + 30, "nbf": now.Unix() + 30}), accepted)
	check(sign(key, claims{"exp": now.Unix() - 61}), "expired")
	check(sign(key, claims{"exp": nil}), "no expiry")
	check(sign(key, claims{"nbf": now.Unix() + 120}), "clock")
	check(sign(key, claims{"aud": "other"}), "audience")
	check(sign(key, claims{"aud": nil}), "audience")
	check(sign(key, claims{"iss": "https://other.example"}), "not a valid one")
	check(sign(key, claims{"email": nil}), `no claim "email"`)
	check(sign(key, claims{"email_verified": "false"}), "not verified")
	check(sign(foreign, nil), "not a valid one")
	check(unsigned, "not a valid one")
	check("a.b.c", "not a valid one")

	fake.PublicKeys = append(fake.PublicKeys, oidctest.PublicKey{PublicKey: rotated.Public(), KeyID: "new", Algorithm: oidc.RS256})
	payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(valid, ".")[1])
	// The library hands out the result of a download of the keys before it marks that download as over. Until then, which takes a while
	// on a busy machine, a token gets the keys from before the rotation.
	next := oidctest.SignIDToken(rotated, "new", oidc.RS256, string(payload))
	wait.For(t, "the new key is accepted", func() error {
		_, err := p.Verify(t.Context(), next)
		return err
	})
	check(next, accepted)

	server.Close()
	check(valid, accepted) // the keys are cached
	check(sign(foreign, nil), "not a valid one")
	p, _ = newProvider(config, func() time.Time { return now })
	check(valid, "is not available")
}

// Some issuers end with a slash, which clients have removed (dawarich#2925, TREK#834) or not explained (planka#1514).
func TestIssuerWithTrailingSlash(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/o/weir/.well-known/openid-configuration" {
			_, _ = fmt.Fprintf(w, `{"issuer": "http://%s/o/weir/", "authorization_endpoint": "http://%[1]s/authorize"}`, r.Host)
		}
	}))
	defer server.Close()
	for issuer, want := range map[string]string{"/o/weir/": "/authorize?", "/o/weir": `/o/weir/"`} {
		p, err := newProvider(security.OIDCConfig{Issuer: server.URL + issuer, ClientID: "ui"}, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(p.LoginURL(t.Context(), "", security.Login{})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", issuer, got, want)
		}
	}
}
