package clickhouse

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
)

// DefaultGiveUp is how long an unavailable server is retried.
const DefaultGiveUp = time.Minute

// requestTimeout bounds a request that does not read or rewrite a whole table.
const requestTimeout = 2 * time.Minute

// Server says how to connect to ClickHouse.
type Server struct {
	// URL is that of the HTTP interface, such as http://127.0.0.1:8123. It may also begin with clickhouse://, jdbc:clickhouse: or jdbc:ch:,
	// end with a database, and have the parameters ssl, user, password and database.
	URL string
	// Database, User and Password take precedence over those of the URL. The first two are "default" if neither has them.
	Database, User, Password string
	// Client is for TLS and proxies; http.DefaultClient without it.
	Client *http.Client
	// GiveUp is how long the server may be unavailable or overloaded before the job fails; DefaultGiveUp for 0.
	GiveUp time.Duration
}

// String leaves the secrets out.
func (s Server) String() string {
	c, err := s.client(connectors.WriterContext{})
	if err != nil { // it says no more than that the URL is invalid
		return "ClickHouse"
	}
	return c.address
}

// GoString leaves the secrets out.
func (s Server) GoString() string { return s.String() }

// client sends the requests of one writer or committer.
type client struct {
	Server
	address string
	writer  connectors.WriterContext
	fenced  bool // the attempt has lost its lease
}

var jdbcPrefix = regexp.MustCompile(`^(?:jdbc:)?(?:clickhouse|ch):(https?:)?`)

func (s Server) client(ctx connectors.WriterContext) (*client, error) {
	text := s.URL
	if m := jdbcPrefix.FindStringSubmatch(text); m != nil {
		text = cmp.Or(m[1], "http:") + text[len(m[0]):]
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Contains(u.Host, ",") {
		return nil, errors.New("clickhouse: the URL must have the form http://HOST:8123, with one host") // it may have a password
	}
	q := u.Query()
	for key := range q {
		if !slices.Contains([]string{"ssl", "user", "password", "database"}, key) {
			return nil, errors.New("clickhouse: the URL may only have the parameters ssl, user, password and database")
		}
	}
	if q.Has("ssl") && q.Get("ssl") != "false" {
		u.Scheme = "https"
	}
	if u.Port() == "" && text != s.URL {
		u.Host = net.JoinHostPort(u.Hostname(), map[string]string{"http": "8123", "https": "8443"}[u.Scheme])
	}
	if s.GiveUp < 0 {
		return nil, errors.New("clickhouse: GiveUp must not be negative")
	}
	password, _ := u.User.Password()
	s.User, s.Password = cmp.Or(s.User, u.User.Username(), q.Get("user"), "default"), cmp.Or(s.Password, password, q.Get("password"))
	s.Database = cmp.Or(s.Database, strings.Trim(u.Path, "/"), q.Get("database"), "default")
	s.Client, s.GiveUp = cmp.Or(s.Client, http.DefaultClient), cmp.Or(s.GiveUp, DefaultGiveUp)
	return &client{Server: s, address: u.Scheme + "://" + u.Host, writer: ctx}, nil
}

// serverError is an exception of the server.
type serverError struct {
	code int
	text string
}

func (e *serverError) Error() string { return e.text }

var (
	exceptionCode = regexp.MustCompile(`Code: (\d+)`)
	// temporaryCodes are for timeouts, lost connections and replicas, cancelled queries, overload, and a lack of memory, disk or merges.
	temporaryCodes = []int{
		3, 32, 159, 201, 202, 203, 209, 210, 225, 236, 241, 242, 243, 252, 279, 285, 286, 319, 394, 425, 439, 473, 499, 517, 745, 999,
	}
	// tableCodes are for the values, the columns and the definition of one table, and for its absence.
	tableCodes = []int{
		6, 7, 8, 10, 15, 16, 20, 25, 26, 27, 36, 38, 41, 43, 44, 47, 48, 50, 53, 57, 60, 62, 69, 70, 72, 80, 81, 117, 131, 153, 169, 181, 253,
		321, 341, 349, 359, 376, 386, 395, 407, 450, 455, 469, 524, 630, 675, 676, 691,
	}
)

// failure returns the error of a response.
func (c *client) failure(resp *http.Response) error {
	const maxText = 1000
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxText))
	if err != nil {
		return err
	}
	e := &serverError{text: fmt.Sprintf("%s answers %s: %s", c.address, resp.Status, bytes.TrimSpace(text))}
	temporary := resp.StatusCode >= 500 || resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode == http.StatusRequestTimeout
	if m := exceptionCode.FindSubmatch(text); m != nil {
		e.code, _ = strconv.Atoi(string(m[1])) // too many digits give no known code
		temporary = slices.Contains(temporaryCodes, e.code)
	}
	if temporary {
		return e
	}
	return connectors.Permanent(e)
}

// request is a statement. data follows an INSERT.
type request struct {
	text     string
	settings url.Values
	data     []byte
	// long says that it may take any time.
	long bool
}

// send runs a statement once, and passes the answer to read.
func (c *client) send(ctx context.Context, r request, read func(io.Reader) error) error {
	if err := c.writer.AwaitLease(); err != nil {
		c.fenced = true
		return err
	}
	if !r.long {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, requestTimeout)
		defer cancel()
	}
	parameters, body := r.settings.Encode(), []byte(r.text)
	if r.data != nil {
		parameters, body = strings.TrimSuffix("query="+url.QueryEscape(r.text)+"&"+parameters, "&"), r.data
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.address+"/?"+parameters, bytes.NewReader(body))
	if err != nil {
		return connectors.Permanent(err)
	}
	req.SetBasicAuth(c.User, c.Password)
	resp, err := c.Client.Do(req)
	if inner := new(url.Error); errors.As(err, &inner) { // it would repeat the statement
		return fmt.Errorf("%s: %w", c.address, inner.Err)
	} else if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return c.failure(resp)
	}
	return read(resp.Body)
}

// exec runs a statement without a result. The server may report an exception after it has sent the status 200.
func (c *client) exec(ctx context.Context, r request) error {
	return c.send(ctx, r, func(body io.Reader) error {
		const maxText = 1000
		text, err := io.ReadAll(io.LimitReader(body, maxText))
		if err == nil && len(bytes.TrimSpace(text)) > 0 {
			err = fmt.Errorf("%s answers a statement with %q", c.address, text)
		}
		return err
	})
}

// query returns the rows of a SELECT, whose columns are the fields of T.
func query[T any](ctx context.Context, c *client, r request) (all []T, err error) {
	r.text += " FORMAT JSONEachRow"
	err = c.send(ctx, r, func(body io.Reader) error {
		for d := json.NewDecoder(body); ; {
			var row T
			d.DisallowUnknownFields() // a late exception may have the form of a row
			if err := d.Decode(&row); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return fmt.Errorf("the answer of %s: %w", c.address, err)
			}
			all = append(all, row)
		}
	})
	return all, err
}

// onlyValue is a row with one string. An alias hides the column with its name, so this one is unusual.
type onlyValue struct {
	V string `json:"_weir_value"`
}

// value returns the onlyValue of a SELECT; "" if it has no row.
func (c *client) value(ctx context.Context, r request) (string, error) {
	rows, err := query[onlyValue](ctx, c, r)
	if err != nil || len(rows) == 0 {
		return "", err
	}
	return rows[0].V, nil
}

// retry calls work until it succeeds, or has failed for GiveUp.
func (c *client) retry(ctx context.Context, work func() error) error {
	for r := (kit.Retry{GiveUp: c.GiveUp, Log: c.writer.Log}); ; {
		err := work()
		if err == nil {
			return nil
		} else if c.fenced {
			return err
		}
		if err = r.Failed(ctx, err); err != nil {
			return fmt.Errorf("clickhouse: %w", err)
		}
	}
}

var escapes = strings.NewReplacer(`\`, `\\`, "`", "\\`", `'`, `\'`)

func identifier(name string) string { return "`" + escapes.Replace(name) + "`" }
func literal(text string) string    { return "'" + escapes.Replace(text) + "'" }

func identifiers(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = identifier(name)
	}
	return strings.Join(quoted, ", ")
}
