package awstest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// Role is the only role that the fake grants.
	Role = "arn:aws:iam::123456789012:role/jobs"
	// Secret belongs to all keys, and Token to those of the role. Both have characters that need escaping.
	Secret, Token = "se/cr+et", "to/k+en=="
)

// FakeSTS issues the keys role1, role2 and so on.
type FakeSTS struct {
	// mu guards calls.
	mu    sync.Mutex
	calls []string
}

// NewFakeSTS starts a fake whose keys have this lifetime. It replaces AWS's variables and files for the test: the process has the key
// "node", no region, and no metadata service.
func NewFakeSTS(t testing.TB, lifetime time.Duration) *FakeSTS {
	f := &FakeSTS{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("RoleArn") != Role {
			http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
			return
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.calls = append(f.calls, strings.Join([]string{
			KeyOf(r) + r.FormValue("WebIdentityToken"), r.FormValue("RoleSessionName"), r.FormValue("ExternalId"), r.FormValue("DurationSeconds"),
		}, "|"))
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>role%d</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>"+
			"<SessionToken>%s</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>",
			r.FormValue("Action"), len(f.calls), Secret, Token, time.Now().Add(lifetime).UTC().Format(time.RFC3339))
	}))
	t.Cleanup(server.Close)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range map[string]string{
		"ENDPOINT_URL_STS": server.URL, "ACCESS_KEY_ID": "node", "SECRET_ACCESS_KEY": Secret, "EC2_METADATA_DISABLED": "true",
		"CONFIG_FILE": t.TempDir() + "/config", "SHARED_CREDENTIALS_FILE": t.TempDir() + "/credentials",
	} {
		t.Setenv("AWS_"+name, value)
	}
	return f
}

// Calls lists the granted requests, each as "caller|session|external ID|seconds".
func (f *FakeSTS) Calls() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(f.calls, " ")
}

var signedBy = regexp.MustCompile(`Credential=(\w+)/|$`)

// KeyOf returns the key that has signed a request, or "".
func KeyOf(r *http.Request) string {
	return signedBy.FindStringSubmatch(r.Header.Get("Authorization"))[1]
}
