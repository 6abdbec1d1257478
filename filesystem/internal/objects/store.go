package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path"
	"time"

	"github.com/weirstream/weir/internal/traffic"
)

// Source is the reading half of a bucket or a container. Its methods make one attempt. Their errors wrap fs.ErrNotExist
// for a missing object, but not for a missing bucket.
type Source interface {
	Stat(ctx context.Context, key string) (Object, error)
	// Read fills p from one version of an object. The error wraps fs.ErrNotExist if that version is gone.
	Read(ctx context.Context, o Object, offset int64, p []byte) error
	// List returns a page of the objects with a prefix. If shallow, keys with a further slash are folded into Page.Prefixes.
	List(ctx context.Context, prefix string, shallow bool, marker string) (Page, error)
}

// Store is a Source that can be written. Its errors wrap fs.ErrExist for a name that is taken.
type Store interface {
	Source
	// Put writes an object in one request.
	Put(ctx context.Context, key, token string, data []byte, ifAbsent bool) error
	Delete(ctx context.Context, key string) error
	// Upload starts to write an object in parts, without a request. A staged one stays invisible until Publish.
	Upload(key, token string, staged bool) Upload
	// Publish makes a staged upload visible, unless the key is taken.
	Publish(ctx context.Context, key string, receipt []byte) error
	// HidesObjects reports whether a staged upload is the object StagedKey(key). Otherwise the server expires it.
	HidesObjects() bool
}

// Upload is an object that is being written. After an error, a call is repeated with the same data.
type Upload interface {
	Part(ctx context.Context, data []byte) error
	// Finish takes the last data, which may be empty.
	Finish(ctx context.Context, data []byte) (receipt []byte, err error)
}

// Page is a part of a listing. It may be empty although Next is not.
type Page struct {
	Objects  []Object
	Prefixes []string
	Next     string
}

// Object describes an object. It is the fs.FileInfo of a file.
type Object struct {
	Key, Generation, Token, Encoding string
	Bytes                            int64
	Modified                         time.Time
	// ETag is for the conditions of requests, if Generation is not in that form.
	ETag string
	// Directory marks an object that stands for one.
	Directory bool
}

// Name implements fs.FileInfo.
func (o Object) Name() string { return path.Base(o.Key) }

// Size implements fs.FileInfo.
func (o Object) Size() int64 { return o.Bytes }

// ModTime implements fs.FileInfo.
func (o Object) ModTime() time.Time { return o.Modified }

// IsDir implements fs.FileInfo.
func (o Object) IsDir() bool { return o.Directory }

// Sys implements fs.FileInfo.
func (o Object) Sys() any { return nil }

// Mode implements fs.FileInfo.
func (o Object) Mode() fs.FileMode {
	if o.Directory {
		return fs.ModeDir
	}
	return 0
}

// Version implements filesystem.Versioned.
func (o Object) Version() string { return o.Generation }

// TokenKey is the key of the token in an object's metadata.
const TokenKey = "weirtoken"

// Refusal is an answer that reports a failure.
type Refusal struct {
	// Status is that of HTTP, or 0 for a failure that no request would fix.
	Status int
	Text   string
	// Means is fs.ErrNotExist, fs.ErrExist or nil.
	Means error
}

// HTTPStatusCode returns Status, as the errors of the S3 client do.
func (r *Refusal) HTTPStatusCode() int { return r.Status }

func (r *Refusal) Error() string {
	if r.Status == 0 {
		return r.Text
	}
	return fmt.Sprintf("%d %s: %s", r.Status, http.StatusText(r.Status), r.Text)
}

func (r *Refusal) Unwrap() error { return r.Means }

// transient reports whether another try may succeed.
func transient(err error) bool {
	var r *Refusal
	if !errors.As(err, &r) {
		return true
	}
	return r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests || r.Status == http.StatusRequestTimeout
}

// NewHTTPClient returns a client that follows no redirect, and does not decompress objects.
func NewHTTPClient() *http.Client {
	const connectTimeout, idleTimeout, idleConnections = 10 * time.Second, 90 * time.Second, 256
	return &http.Client{
		Transport: traffic.Stores.Count(&http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, DisableCompression: true,
			TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: idleTimeout, MaxIdleConnsPerHost: idleConnections,
		}),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
