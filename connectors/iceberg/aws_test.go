package iceberg

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	_ "github.com/weirstream/weir/filesystem/s3"
	"github.com/weirstream/weir/internal/testing/awstest"
)

var signatureParts = regexp.MustCompile(`SignedHeaders=(\S+), Signature=(\w+)`)

// A proxy before Iceberg's REST server stands in for S3 Tables, whose warehouse and prefix are an ARN.
func TestSignedRequests(t *testing.T) {
	server, sts := testserver.IcebergREST(t), awstest.NewFakeSTS(t, time.Hour)
	const bucket = "arn:aws:s3tables:eu-west-1:123456789012:bucket/lake"
	var mu sync.Mutex // guards signed
	var signed []awstest.Signed
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(awstest.KeyOf(r), "role") || r.Header.Get("Original-Authorization") != "Bearer inner" {
			http.Error(w, "", http.StatusForbidden)
			return
		}
		body, _ := io.ReadAll(r.Body)
		parts, headers := signatureParts.FindStringSubmatch(r.Header.Get("Authorization")), map[string]string{}
		for name := range strings.SplitSeq(parts[1], ";") {
			headers[name] = r.Header.Get(name)
		}
		headers["host"] = r.Host
		mu.Lock()
		signed = append(signed, awstest.Signed{
			Method: r.Method, URL: "http://" + r.Host + r.RequestURI, Body: string(body), Headers: headers,
			Service: "s3tables", Region: "eu-west-1", Time: r.Header.Get("X-Amz-Date"), Signature: parts[2],
		})
		mu.Unlock()
		if r.URL.Query().Get("warehouse") == bucket {
			fmt.Fprintf(w, `{"defaults": {"prefix": %q}}`, url.QueryEscape(bucket))
			return
		}
		r.URL, _ = url.Parse(strings.Replace(r.RequestURI, "/"+url.QueryEscape(bucket), "", 1))
		r.Body = io.NopCloser(bytes.NewReader(body))
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	t.Setenv("AWS_ENDPOINT_URL_S3TABLES", proxy.URL)

	c := newReportCase(t, 2)
	c.sink.catalog = Catalog{URI: proxy.URL, Warehouse: bucket, Properties: map[string]string{
		"rest.sigv4-enabled": "true", "rest.signing-name": "s3tables", "rest.signing-region": "eu-west-1", "token": "inner",
		rolePrefix + "arn": awstest.Role, rolePrefix + "external-id": "partner", rolePrefix + "timeout-sec": "900",
	}}
	c.start(1, false)
	c.commit(1, 2, "a")
	c.commit(2, 2, "")
	if rows := server.Do(t, "rest", "db.t", "read"); fmt.Sprint(rows) != "[1|a]" || !strings.HasPrefix(sts.Calls(), "node|weir|partner|900") {
		t.Errorf("Java reads %q; STS got %q", rows, sts.Calls())
	}
	check(t, c.sink.catalog.do("create", func(b backend) error { return b.createDatabase(t.Context(), "größe 1+1", nil) }))
	check(t, c.sink.catalog.do("drop", func(b backend) error { return b.dropDatabase(t.Context(), "größe 1+1") }))
	mu.Lock()
	defer mu.Unlock()
	awstest.Verify(t, signed...)
}

func TestDropAsksForPurgeOnlyOnRequest(t *testing.T) {
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete && r.URL.Query().Get("purgeRequested") != "true" { // as S3 Tables does
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprint(w, "{}")
	}))
	defer fake.Close()
	for value, succeeds := range map[string]bool{"": false, "true": true} {
		c := Catalog{URI: fake.URL, Properties: map[string]string{"rest.purge-on-drop": value}}
		if err := c.connect().drop(t.Context(), "db", "t"); (err == nil) != succeeds {
			t.Errorf("%q: %v", value, err)
		}
	}
}

func TestSigningMistakes(t *testing.T) {
	awstest.NewFakeSTS(t, time.Hour)
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"message": "The signature does not match.\n\nx-amz-security-token:hidden"}`, http.StatusForbidden)
	}))
	defer fake.Close()
	const key = "rest.access-key-id=a rest.secret-access-key=b "
	for options, want := range map[string]string{
		"client.region=eu-west-1":       "is not sent the node's own credentials",
		"rest.access-key-id=a":          "belong together",
		key:                             "set 'rest.signing-region'",
		key + "client.region=eu-west-1": "403 Forbidden: The signature does not match.",
		rolePrefix + "external-id=x":    "'client.assume-role.arn' is missing",
		rolePrefix + "timeout-sec=1h":   "from 900 to 43200",
	} {
		c := Catalog{URI: fake.URL, Properties: map[string]string{"rest.auth.type": "sigv4"}}
		for option := range strings.FieldsSeq(options) {
			name, value, _ := strings.Cut(option, "=")
			c.Properties[name] = value
		}
		if _, err := c.Databases(t.Context()); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
	}
}

// A fake of Glue and S3 records who has signed.
func TestRoleAppliesToEachService(t *testing.T) {
	awstest.NewFakeSTS(t, time.Hour)
	keys := make(chan string, 1)
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		keys <- awstest.KeyOf(r)
		fmt.Fprint(w, "{}")
	}))
	defer fake.Close()
	t.Setenv("AWS_ENDPOINT_URL", fake.URL)
	own := map[string]string{rolePrefix + "arn": awstest.Role, rolePrefix + "region": "eu-west-1", "s3.path-style-access": "true"}
	signedBy := func(want string, err error) {
		t.Helper()
		check(t, err)
		if got := <-keys; got != want {
			t.Errorf("signed by %s, want %s", got, want)
		}
	}
	_, err := Catalog{Type: Glue, Properties: own}.Databases(t.Context())
	signedBy("role1", err)
	own["s3.endpoint"] = fake.URL
	signedBy("role2", storageOf(own).stat("s3://lake/a"))
	vended := map[string]string{"s3.access-key-id": "vended", "s3.secret-access-key": "s"}
	signedBy("vended", storageOf(own, vended).stat("s3://lake/a"))
	signedBy("node", storageOf(nil, own).stat("s3://lake/a")) // a server cannot choose a role
}
