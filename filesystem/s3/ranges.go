package s3

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/weirstream/weir/filesystem/internal/objects"
	"github.com/weirstream/weir/timeservice"
)

const (
	// readsAfterFailure go through the SDK's client, so that a server that throttles or refuses gets few extra requests.
	readsAfterFailure = 1000
	// emptyDigest is the SHA-256 of a request without a body.
	emptyDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
)

// ranges is the objects.Source of one open object. Remote state reads a block with each request, and the SDK's client spends
// most of that CPU time on building its middleware and resolving the endpoint again. So ranges repeats the request that
// opened the object, with another range and a new signature. Anything but the expected bytes is left to the client, which
// knows the errors of S3 and corrects a skewed clock.
type ranges struct {
	source
	opened *http.Request
	// suspended is how many more reads go through the client, if positive.
	suspended atomic.Int64
}

func newSigner() *v4.Signer {
	return v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true }) // S3 escapes paths only once
}

// rangesOf returns s itself if the request was not signed in the ordinary way, as for directory buckets and multi-region
// access points. opened may be nil.
func rangesOf(s source, opened *http.Request) objects.Source {
	if opened == nil || !strings.Contains(opened.Header.Get("Authorization"), "/"+s.b.options.Region+"/s3/aws4_request,") {
		return s
	}
	return &ranges{source: s, opened: opened}
}

func (r *ranges) Read(ctx context.Context, o objects.Object, offset int64, p []byte) error {
	if r.suspended.Add(-1) < 0 {
		if r.fill(ctx, o, offset, p) {
			return nil
		}
		r.suspended.Store(readsAfterFailure)
	}
	return r.source.Read(ctx, o, offset, p)
}

// fill reports whether it has read all of p from this version of the object.
func (r *ranges) fill(ctx context.Context, o objects.Object, offset int64, p []byte) bool {
	credentials, err := r.b.from.Retrieve(ctx)
	if err != nil {
		return false
	}
	url, last := *r.opened.URL, offset+int64(len(p))-1 // the signer changes the URL
	request := (&http.Request{Method: http.MethodGet, URL: &url, Host: r.opened.Host, Header: http.Header{
		"Accept-Encoding":      {"identity"},
		"Range":                {fmt.Sprintf("bytes=%d-%d", offset, last)},
		"User-Agent":           {r.opened.UserAgent()},
		"X-Amz-Content-Sha256": {emptyDigest},
	}}).WithContext(ctx)
	if o.ETag != "" {
		request.Header.Set("If-Match", o.ETag)
	}
	now := timeservice.Wall{}.Now().Std()
	if r.b.signer.SignHTTP(ctx, credentials, request, emptyDigest, "s3", r.b.options.Region, now) != nil {
		return false
	}
	response, err := r.b.http.Do(request)
	if err != nil {
		return false
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	start, size, ok := parseRange(response.Header.Get("Content-Range"))
	if response.StatusCode != http.StatusPartialContent || !ok || start != offset || size != o.Bytes {
		return false
	}
	_, err = io.ReadFull(response.Body, p)
	return err == nil
}
