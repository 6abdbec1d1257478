package s3

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
)

// These need no server: answers are made up here.

// answering makes a server that answers as f does.
func answering(t *testing.T, f http.HandlerFunc) string {
	t.Helper()
	srv := httptest.NewServer(f)
	t.Cleanup(srv.Close)
	return srv.URL
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

func TestAnswersInWords(t *testing.T) {
	for _, c := range []struct {
		status  int
		code    string
		message string
		says    []string
	}{
		{404, "NoSuchBucket", "no", []string{`there is no bucket "weir": create it`}},
		{403, "AccessDenied", "not you", []string{`access to bucket "weir" denied (403 AccessDenied: not you)`, "from the configuration"}},
		{403, "InvalidAccessKeyId", "who?", []string{`access to bucket "weir" denied`}},
		{301, "PermanentRedirect", "elsewhere", []string{`bucket "weir" is not in region us-east-1`, "s3.endpoint.region"}},
		{400, "AuthorizationHeaderMalformed", "expecting eu", []string{"not in region us-east-1"}},
		{507, "XMinioStorageFull", "full", []string{`bucket "weir" is full`}},
		{501, "NotImplemented", "header", []string{"does not have this call"}},
		{400, "InvalidRequest", "line\none", []string{"the server answered 400 InvalidRequest: line one"}},
		{400, "InvalidRequest", strings.Repeat("long", 1000), []string{"longlong…"}},
	} {
		asked := 0
		at := answering(t, func(w http.ResponseWriter, _ *http.Request) {
			asked++
			refuse(w, c.status, c.code, c.message)
		})
		err := open(t, at).CreateIfAbsent("j/m", nil)
		wrong(t, err, append(c.says, "store: create j/m in s3://weir/", at)...)
		if asked != 1 || errors.Is(err, fs.ErrExist) {
			t.Errorf("%s: asked %d times: %v", c.code, asked, err)
		}
	}
}

func TestAnswersThatAskForAnotherTry(t *testing.T) {
	for _, c := range []struct {
		status int
		code   string
	}{{500, "InternalError"}, {503, "SlowDown"}, {409, "ConditionalRequestConflict"}, {400, "RequestTimeout"}, {429, "TooMany"}, {502, "x"}} {
		asked := 0
		s := open(t, answering(t, func(w http.ResponseWriter, _ *http.Request) {
			if asked++; asked == 1 {
				refuse(w, c.status, c.code, "")
			}
		}))
		if err := s.CreateIfAbsent("j/m", nil); err != nil || asked != 2 {
			t.Errorf("%v: asked %d times: %v", c, asked, err)
		}
	}
}

// A refusal that breaks off is heard to its end at the next try: what it says decides what becomes of the call.
func TestTornRefusal(t *testing.T) {
	asked := 0
	s := open(t, answering(t, func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked == 1 {
			w.Header().Set("Content-Length", "1000")
		}
		refuse(w, http.StatusNotFound, "NoSuchKey", "")
	}))
	if _, err := s.Open("j/m"); !errors.Is(err, fs.ErrNotExist) || asked != 2 {
		t.Errorf("asked %d times: %v", asked, err)
	}
}

func TestTakenName(t *testing.T) {
	s := open(t, answering(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-None-Match") != "*" || r.Method != http.MethodPut {
			t.Errorf("%s %s, If-None-Match %q", r.Method, r.URL, r.Header.Get("If-None-Match"))
		}
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed", "")
	}))
	if err := s.CreateIfAbsent("j/m", nil); !errors.Is(err, fs.ErrExist) || !strings.Contains(err.Error(), "j/m") {
		t.Error(err)
	}
}

// A server that does not know If-None-Match creates it again, and is found out.
func TestCheckFindsServersWithoutConditionalWrites(t *testing.T) {
	s := open(t, answering(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			io.WriteString(w, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>")
		}
	}))
	wrong(t, s.Check(), "ignores If-None-Match", "two JobManagers")
}

func TestUnreachable(t *testing.T) {
	at := "http://" + portblock.Address(portblock.For(t))
	wrong(t, open(t, at, calm).Check(), at, `cannot reach the server of bucket "weir"`, "connection refused", "check s3.endpoint", "tries)")
}

func TestCertificates(t *testing.T) {
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusForbidden, "AccessDenied", "reached")
	}))
	srv.Config.ErrorLog = log.New(io.Discard, "", 0)
	srv.StartTLS()
	defer srv.Close()
	err := open(t, srv.URL).Check()
	wrong(t, err, "certificate is not accepted", "s3.tls.ca-file")
	file := filepath.Join(t.TempDir(), "ca.pem")
	block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw})
	if err := os.WriteFile(file, block, 0o600); err != nil {
		t.Fatal(err)
	}
	wrong(t, open(t, srv.URL, func(o *Options) { o.CAFile = file }).Check(), "reached")
	plain := answering(t, func(http.ResponseWriter, *http.Request) {})
	wrong(t, open(t, strings.Replace(plain, "http:", "https:", 1)).Check(), "speaks HTTP and not TLS")
}

func TestOptions(t *testing.T) {
	good := Options{URL: "s3://bucket/a/b", AccessKey: "k", SecretKey: "s"}
	for name, c := range map[string]struct {
		change func(*Options)
		says   string
	}{
		"no URL":     {func(o *Options) { o.URL = "" }, "s3://bucket/prefix"},
		"a path":     {func(o *Options) { o.URL = "/var/lib" }, "s3://bucket/prefix"},
		"bucket":     {func(o *Options) { o.URL = "s3://My_Bucket" }, `"My_Bucket" cannot be a bucket`},
		"endpoint":   {func(o *Options) { o.Endpoint = "minio:9000" }, "such as https://minio:9000"},
		"user":       {func(o *Options) { o.Endpoint = "http://u:hidden@minio" }, "without user"},
		"half a key": {func(o *Options) { o.SecretKey = "" }, "must be set together"},
		"no role":    {func(o *Options) { o.RoleExternalID = "hidden" }, "set s3.assumed.role.arn"},
		"part size":  {func(o *Options) { o.PartSize = 1000 }, "s3.part-size is 1000 bytes: 5242880 to"},
		"read ahead": {func(o *Options) { o.ReadAhead = 1 << 30 }, "s3.read-ahead"},
		"times":      {func(o *Options) { o.RequestTimeout, o.RetryTimeout = time.Minute, time.Second }, "s3.retry-timeout"},
		"CA":         {func(o *Options) { o.CAFile = "/does/not/exist" }, "s3.tls.ca-file"},
		"file":       {func(o *Options) { *o = Options{URL: o.URL, CredentialsFile: "/does/not/exist"} }, "credentials file /does/not/exist"},
	} {
		o := good
		c.change(&o)
		_, err := New(o)
		if err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v", name, err)
		}
	}
	s, err := New(good)
	if err != nil || s.URL() != "s3://bucket/a/b" || s.options.PartSize != DefaultPartSize || s.endpoint != "Amazon S3 in us-east-1" {
		t.Error(s, err)
	}
}

func TestCredentials(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	o := Options{URL: "s3://bucket"}
	if _, err := New(o); err == nil || !strings.Contains(err.Error(), "no credentials: set s3.access-key") {
		t.Error(err)
	}
	file := filepath.Join(t.TempDir(), "credentials")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	save := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	save("# mine\n[default]\naws_access_key_id = one\naws_secret_access_key=1=\n\n[other]\naws_access_key_id=two\naws_secret_access_key=2\naws_session_token=t\n")
	have := func(o Options) string {
		p, err := providerOf(o)
		if err != nil {
			return err.Error()
		}
		c, err := p.Retrieve(t.Context())
		return fmt.Sprint(c.AccessKeyID, " ", c.SecretAccessKey, " ", c.SessionToken, " ", strings.HasPrefix(c.Source, "/"), err)
	}
	if got := have(o); got != "one 1=  true <nil>" {
		t.Error(got)
	}
	o.Profile = "other"
	if got := have(o); got != "two 2 t true <nil>" {
		t.Error(got)
	}
	o.Profile = "third"
	if got := have(o); !strings.Contains(got, "section [third] must have aws_access_key_id") {
		t.Error(got)
	}
	o.Profile = ""
	p, err := providerOf(o)
	if err != nil {
		t.Fatal(err)
	}
	save("[default]\naws_access_key_id = three\naws_secret_access_key=33\n") // it is read again
	if c, err := p.Retrieve(t.Context()); c.AccessKeyID != "three" || err != nil {
		t.Error(c.AccessKeyID, err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "four")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "4")
	if got := have(o); got != "four 4  false <nil>" {
		t.Error(got)
	}
	o.CredentialsFile = file
	if got := have(o); got != "three 33  true <nil>" {
		t.Error(got)
	}
	o.AccessKey, o.SecretKey = "five", "5"
	if got := have(o); got != "five 5  false <nil>" {
		t.Error(got)
	}
}
