package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/weirstream/weir/filesystem/internal/objects"
)

// source makes the requests that read and list. It implements objects.Source.
type source struct{ b *Bucket }

var errReplaced = &contentError{"it was replaced while it was read: an object must not change while a job uses it"}

func object(key string, size int64, modified *time.Time, etag *string) objects.Object {
	tag := aws.ToString(etag)
	return objects.Object{Key: key, Bytes: size, Modified: aws.ToTime(modified), ETag: tag, Generation: strings.Trim(tag, `"`)}
}

// absent marks the error of a missing object as fs.ErrNotExist.
func absent(err error) error {
	if missing(err) {
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	return err
}

func (s source) Stat(ctx context.Context, key string) (objects.Object, error) {
	out, err := s.b.client.HeadObject(ctx, &awss3.HeadObjectInput{Bucket: &s.b.bucket, Key: &key})
	if err != nil {
		return objects.Object{}, absent(err)
	}
	o := object(key, aws.ToInt64(out.ContentLength), out.LastModified, out.ETag)
	o.Token = out.Metadata[tokenKey]
	return o, nil
}

func (s source) Read(ctx context.Context, o objects.Object, offset int64, p []byte) error {
	now, _, err := s.get(ctx, o.Key, o.ETag, offset, p)
	if status, _ := answer(err); status == http.StatusPreconditionFailed || err == nil && now.Bytes != o.Bytes {
		return errReplaced
	}
	return err
}

// open describes an object and reads its first bytes into head, with one request unless the object is empty. It returns
// that request.
func (s source) open(ctx context.Context, key string, head []byte) (objects.Object, *http.Request, error) {
	o, request, err := s.get(ctx, key, "", 0, head)
	if status, _ := answer(err); status != http.StatusRequestedRangeNotSatisfiable {
		return o, request, err
	}
	if o, err = s.Stat(ctx, key); err == nil && o.Bytes != 0 {
		return o, nil, &contentError{fmt.Sprintf("the server has %d bytes, and cannot read from the first", o.Bytes)}
	}
	return o, nil, err
}

// get fills p from offset on, or up to the end of the object. Unless etag is empty, the object must have it.
func (s source) get(ctx context.Context, key, etag string, offset int64, p []byte) (o objects.Object, sent *http.Request, err error) {
	in := &awss3.GetObjectInput{Bucket: &s.b.bucket, Key: &key, Range: aws.String(fmt.Sprintf("bytes=%d-%d", offset, offset+int64(len(p))-1))}
	if etag != "" {
		in.IfMatch = &etag
	}
	out, err := s.b.client.GetObject(ctx, in)
	if err != nil {
		return o, nil, absent(err)
	}
	defer func() { _ = out.Body.Close() }()
	contentRange := aws.ToString(out.ContentRange)
	start, size, ok := parseRange(contentRange)
	if !ok && offset == 0 { // the server ignores ranges
		start, size, ok = 0, aws.ToInt64(out.ContentLength), out.ContentLength != nil
	}
	if !ok || start != offset {
		return o, nil, &contentError{fmt.Sprintf("the server was asked for bytes from %d on and answered with %q", offset, contentRange)}
	}
	p = p[:min(int64(len(p)), size-offset)]
	if n, err := io.ReadFull(out.Body, p); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return o, nil, fmt.Errorf("after %d of %d bytes: %w", n, len(p), err)
	}
	if response, ok := awsmiddleware.GetRawResponse(out.ResultMetadata).(*smithyhttp.Response); ok {
		sent = response.Request
	}
	return object(key, size, out.LastModified, out.ETag), sent, nil
}

// parseRange reads "bytes 0-99/1234".
func parseRange(s string) (start, size int64, ok bool) {
	s, ok = strings.CutPrefix(s, "bytes ")
	if !ok {
		return 0, 0, false
	}
	span, total, _ := strings.Cut(s, "/")
	from, _, ok := strings.Cut(span, "-")
	start, errStart := strconv.ParseInt(from, 10, 64)
	size, errSize := strconv.ParseInt(total, 10, 64)
	return start, size, ok && errors.Join(errStart, errSize) == nil && start >= 0 && start < size
}

// List leaves Page.Prefixes empty: a Bucket walks a tree with one deep listing.
func (s source) List(ctx context.Context, prefix string, shallow bool, marker string) (page objects.Page, err error) {
	in := &awss3.ListObjectsV2Input{Bucket: &s.b.bucket, Prefix: &prefix, MaxKeys: &s.b.page}
	if shallow {
		in.Delimiter = aws.String("/")
	}
	if marker != "" {
		in.ContinuationToken = &marker
	}
	out, err := s.b.client.ListObjectsV2(ctx, in)
	if err != nil {
		return page, err
	}
	if aws.ToBool(out.IsTruncated) {
		if page.Next = aws.ToString(out.NextContinuationToken); page.Next == "" || page.Next == marker {
			return page, &contentError{"the server says that there is more to list, and does not say where"}
		}
	}
	for _, o := range out.Contents {
		page.Objects = append(page.Objects, object(aws.ToString(o.Key), aws.ToInt64(o.Size), o.LastModified, o.ETag))
	}
	return page, nil
}
