package gcs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/internal/objects"
)

func init() {
	filesystem.Register(filesystem.Scheme{
		Name: "gs", Example: "gs://bucket/prefix", Description: "Google Cloud Storage, reached with Application Default Credentials.",
		Open:    func(at string) (filesystem.FS, error) { root, _ := filesystem.SplitURL(at); return open(root) },
		Connect: func(at string, _ any) (filesystem.FS, error) { return open(at) },
	})
}

// Options say how Cloud Storage is reached.
type Options struct {
	// Endpoint is the URL of the server. The default is STORAGE_EMULATOR_HOST, which gets no credentials, or else Google's.
	Endpoint string
	// CredentialsFile is the JSON key of a service account. The default is Application Default Credentials: the file in
	// GOOGLE_APPLICATION_CREDENTIALS, that of gcloud, or the identity of the machine or pod.
	CredentialsFile string
	// Anonymous sends no credentials, for public buckets.
	Anonymous bool
	// RetryTimeout is how long a request is retried; 0 means one minute.
	RetryTimeout time.Duration
}

// shared has the options and the connections of this process.
var shared struct {
	// Guards the fields below: subtasks of all jobs open files.
	sync.Mutex
	options Options
	client  *client
}

// Configure sets the options for the gs:// URLs of this process. Call it before a job starts. Without it the environment applies.
func Configure(o Options) {
	shared.Lock()
	defer shared.Unlock()
	shared.options, shared.client = o, nil
}

var bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$`)

func open(at string) (filesystem.FS, error) {
	root, _ := filesystem.SplitURL(at)
	name := strings.TrimPrefix(root, "gs://")
	if !bucketName.MatchString(name) {
		return nil, fmt.Errorf("gcs: %q cannot be a bucket: write gs://bucket/prefix, with lowercase letters, digits, dots, - and _", name)
	}
	shared.Lock()
	defer shared.Unlock()
	if shared.client == nil {
		c, err := newClient(shared.options)
		if err != nil {
			return nil, err
		}
		shared.client = c
	}
	return objects.New(&bucket{shared.client, name}, at, shared.options.RetryTimeout), nil
}

type client struct {
	Options
	http *http.Client

	// Guards tokens, which the first request finds.
	mu     sync.Mutex
	tokens oauth2.TokenSource
}

func newClient(o Options) (*client, error) {
	if emulator := os.Getenv("STORAGE_EMULATOR_HOST"); o.Endpoint == "" && emulator != "" {
		if o.Endpoint, o.Anonymous = emulator, true; !strings.Contains(emulator, "://") {
			o.Endpoint = "http://" + emulator
		}
	}
	o.Endpoint = strings.TrimSuffix(cmp.Or(o.Endpoint, "https://storage.googleapis.com"), "/")
	if u, err := url.Parse(o.Endpoint); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
		return nil, errors.New("gcs: the endpoint must be a URL such as https://storage.googleapis.com, without a user")
	}
	return &client{Options: o, http: objects.NewHTTPClient()}, nil
}

func (c *client) tokenSource() (oauth2.TokenSource, error) {
	const scope, tokenTimeout = "https://www.googleapis.com/auth/devstorage.read_write", 30 * time.Second
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tokens != nil {
		return c.tokens, nil
	}
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Timeout: tokenTimeout})
	if c.CredentialsFile == "" {
		found, err := google.FindDefaultCredentials(ctx, scope)
		if err == nil {
			c.tokens = found.TokenSource
		}
		return c.tokens, err
	}
	key, err := os.ReadFile(c.CredentialsFile)
	if err != nil {
		return nil, err
	}
	config, err := google.JWTConfigFromJSON(key, scope)
	if err == nil {
		c.tokens = config.TokenSource(ctx)
	}
	return c.tokens, err
}

func (c *client) authorize(r *http.Request) error {
	if c.Anonymous {
		return nil
	}
	source, err := c.tokenSource()
	if err != nil {
		return &objects.Refusal{Text: "there are no usable credentials; set GOOGLE_APPLICATION_CREDENTIALS: " + err.Error()}
	}
	token, err := source.Token()
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		return &objects.Refusal{Status: refused.Response.StatusCode, Text: fmt.Sprintf("the credentials are refused: %.300s", refused.Body)}
	} else if err != nil {
		return err
	}
	token.SetAuthHeader(r)
	return nil
}
