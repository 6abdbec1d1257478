package mongodb

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/connstring"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/timeservice"
)

// Fingerprints of jobs and UIDs of operators contain these names, so they stay when the types are renamed.
func init() {
	codec.FixName[source[int]]("github.com/weirstream/weir/connectors/mongodb.source")
	codec.FixName[changes[int]]("github.com/weirstream/weir/connectors/mongodb.changes")
	codec.FixName[sink[int]]("github.com/weirstream/weir/connectors/mongodb.sink")
	codec.FixName[Change[int]]("github.com/weirstream/weir/connectors/mongodb.Change")
}

// DefaultGiveUp is the default of Server.GiveUp.
const DefaultGiveUp = 2 * time.Minute

// selectionTimeout is how long one attempt waits for a server, and closeTimeout how long closing may take.
const selectionTimeout, closeTimeout = 5 * time.Second, 2 * time.Second

// Server says how to connect to a server, a replica set or a sharded cluster.
type Server struct {
	// URI is a connection string: mongodb://HOST:PORT,…/?OPTIONS or mongodb+srv://NAME. The default write concern is
	// majority.
	URI string
	// User and Password replace those of the URI, and need no escaping.
	User, Password string
	// TLS replaces the TLS options of the URI.
	TLS *tls.Config
	// GiveUp is how long the servers may be unavailable before the job fails and restarts; 0 means DefaultGiveUp.
	GiveUp time.Duration
}

// String returns the hosts, without credentials or options.
func (s Server) String() string {
	_, rest, _ := strings.Cut(s.URI, "://")
	rest = rest[strings.LastIndexByte(rest, '@')+1:]
	if end := strings.IndexAny(rest, "/?"); end >= 0 {
		rest = rest[:end]
	}
	return "mongodb://" + rest
}

// GoString omits the secrets too.
func (s Server) GoString() string { return s.String() }

func (s *Server) giveUp() time.Duration { return cmp.Or(s.GiveUp, DefaultGiveUp) }

// uri has the credentials in it, so that the driver derives the authentication database as usual.
func (s *Server) uri() string {
	scheme, rest, _ := strings.Cut(s.URI, "://")
	if s.User == "" {
		return s.URI
	}
	address, _, _ := strings.Cut(rest, "?")
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	user := escape(s.User)
	if s.Password != "" {
		user += ":" + escape(s.Password)
	}
	return scheme + "://" + user + "@" + rest[strings.LastIndexByte(address, '@')+1:]
}

// checkFiles covers the options of a URI from which the driver reads files.
func (s *Server) checkFiles() error {
	return confine.CheckParameters(s.URI, "tlsCAFile", "sslCertificateAuthorityFile", "tlsCertificateKeyFile", "sslClientCertificateKeyFile",
		"tlsCertificateFile", "tlsPrivateKeyFile")
}

func (s *Server) check() error {
	if err := s.checkFiles(); err != nil {
		return fmt.Errorf("mongodb: %w", err)
	}
	switch {
	case s.GiveUp < 0:
		return errors.New("mongodb: GiveUp must not be negative")
	case s.Password != "" && s.User == "":
		return errors.New("mongodb: a password needs a user name")
	case strings.HasPrefix(s.URI, "mongodb+srv://"): // parsing it would query DNS
		return nil
	}
	if _, err := connstring.ParseAndValidate(s.uri()); err != nil {
		if strings.Contains(s.URI, "@") { // the driver's message may quote a part of the password
			err = errors.New("check its options, and percent-encode the user name and the password")
		}
		return fmt.Errorf("mongodb: the URI is not a valid connection string, such as mongodb://HOST:27017: %w", err)
	}
	return nil
}

// client is a connection pool. Making one does not wait for a server.
type client struct {
	*mongo.Client
	server *Server
}

func (s *Server) connect() (*client, error) {
	if err := s.checkFiles(); err != nil {
		return nil, connectors.Permanent(fmt.Errorf("mongodb: %w", err))
	}
	o := options.Client().SetAppName("weir").SetServerSelectionTimeout(min(selectionTimeout, max(s.giveUp(), time.Second))).ApplyURI(s.uri())
	o.SetDialer(&silenceGuard{first: max(s.giveUp()/2, leastSilence), clock: timeservice.Wall{}})
	if s.TLS != nil {
		o.SetTLSConfig(s.TLS)
	}
	if o.WriteConcern == nil {
		o.SetWriteConcern(writeconcern.Majority())
	}
	if !o.WriteConcern.Acknowledged() {
		return nil, connectors.Permanent(errors.New("mongodb: with w=0 in the URI, writes could be lost unnoticed: remove it"))
	}
	c, err := mongo.Connect(o)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", s, err)
	}
	return &client{c, s}, nil
}

func (c *client) close() error {
	closing(c.Disconnect)
	return nil
}

// closing releases a resource of the server, which also expires by itself.
func closing(release func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = release(ctx) // the resource expires by itself
}

// Error codes of the server.
const (
	codeUnauthorized      = 13
	codeDuplicateKey      = 11000
	codeHistoryLost       = 286
	codeChangeStreamFatal = 280
	codeUnknownStage      = 40324
)

// hopeless are the codes of errors that no retry can fix: BadValue, FailedToParse, Unauthorized, TypeMismatch,
// AuthenticationFailed, InvalidOptions, InvalidNamespace, UnknownReplWriteConcern, UnsatisfiableWriteConcern,
// CommandNotSupportedOnView, InvalidResumeToken, BSONObjectTooLarge, Atlas's "bad auth", and a change stream without a
// replica set.
var hopeless = []int{2, 9, 13, 14, 18, 72, 73, 79, 100, 166, 260, 10334, 8000, 40573}

// transient are the codes with which a single write fails during an election, a shutdown or a chunk migration.
var transient = []int{6, 7, 24, 50, 63, 64, 82, 89, 91, 112, 133, 134, 150, 189, 262, 9001, 10107, 11600, 11601, 11602, 13388, 13435, 13436}

func hasCode(err error, codes ...int) bool {
	if e, ok := errors.AsType[mongo.ServerError](err); ok && slices.ContainsFunc(codes, e.HasErrorCode) {
		return true
	}
	e, ok := errors.AsType[driver.Error](err) // the handshake's errors are not converted
	return ok && slices.Contains(codes, int(e.Code))
}

// failure says where an error happened, and marks it permanent if it is.
func (c *client) failure(what string, err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("%v: %s: %w", c.server, what, err)
	if hasCode(err, hopeless...) || strings.Contains(err.Error(), "failed to verify certificate") { // server selection keeps only the text
		return connectors.Permanent(err)
	}
	return err
}

func checkNamespace(database, collection string) error {
	if database == "" || collection == "" {
		return errors.New("mongodb: name a database and a collection")
	}
	return nil
}

// unmarshal is the default decoder of documents.
func unmarshal[T any](doc bson.Raw, v *T) error { return bson.Unmarshal(doc, v) }

// letter has a document as canonical Extended JSON, which mongoimport reads.
func letter(namespace string, id bson.RawValue, doc bson.Raw) connectors.DeadLetter {
	l := connectors.DeadLetter{Source: namespace, Value: []byte(doc.String())}
	if !id.IsZero() {
		l.Key, l.Reason = []byte(id.String()), fmt.Sprintf("_id %.200s: ", id)
	}
	return l
}

// Letter describes a document that cannot be converted, for a dead letter.
func Letter(namespace string, doc bson.Raw) connectors.DeadLetter {
	return letter(namespace, doc.Lookup("_id"), doc)
}
