package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

const (
	// maxParts of one upload; S3 allows no more.
	maxParts = 10_000
	// firstBuffer, in bytes, is what a writer begins with: most state files are small.
	firstBuffer = 16 << 10
	// abortTimeout bounds what Abort waits. What it could not abort goes with its directory (cleanup.go).
	abortTimeout = 10 * time.Second
)

// writer collects a part and uploads it before it takes more. What fits one part is one put.
type writer struct {
	s      *Bucket
	name   string
	buf    []byte // at most Options.PartSize
	size   int64  // of the parts
	upload string // its id; "" before the first part
	token  string
	parts  []types.CompletedPart
	failed error // the first error
	ended  bool
}

// Write implements io.Writer.
func (w *writer) Write(b []byte) (int, error) {
	if w.ended {
		return 0, fmt.Errorf("store: write %s: %w", w.name, fs.ErrClosed)
	}
	taken := 0
	for taken < len(b) && w.failed == nil {
		rest, full := b[taken:], w.s.options.PartSize
		switch {
		case len(w.buf) == full:
			w.failed = w.part(w.buf)
			w.buf = w.buf[:0]
		case len(w.buf) == 0 && len(rest) > full: // no need to copy it
			w.failed = w.part(rest[:full])
			taken += full
		default:
			n := min(len(rest), full-len(w.buf))
			w.grow(n, full)
			w.buf = append(w.buf, rest[:n]...)
			taken += n
		}
	}
	if w.failed != nil {
		return 0, w.failed
	}
	return taken, nil
}

// grow makes room for n bytes: the buffer doubles, up to one part.
func (w *writer) grow(n, full int) {
	if need := len(w.buf) + n; need > cap(w.buf) {
		larger := make([]byte, len(w.buf), min(max(need, 2*cap(w.buf), firstBuffer), full))
		copy(larger, w.buf)
		w.buf = larger
	}
}

// part uploads the next part.
func (w *writer) part(data []byte) error {
	return w.nextPart(int64(len(data)), func(ctx context.Context, number int32) (*string, error) {
		out, err := w.s.client.UploadPart(ctx, &awss3.UploadPartInput{
			Bucket: &w.s.bucket, Key: w.s.key(w.name), UploadId: &w.upload, PartNumber: &number, Body: bytes.NewReader(data),
		})
		if err != nil {
			return nil, err
		}
		return out.ETag, nil
	})
}

// nextPart makes the next part, of n bytes, by upload, which returns its ETag.
func (w *writer) nextPart(n int64, upload func(ctx context.Context, number int32) (*string, error)) error {
	if err := w.begin(); err != nil {
		return err
	}
	if len(w.parts) == maxParts {
		return fmt.Errorf("store: write %s: it is larger than %d parts of %d bytes: raise s3.part-size", w.name, maxParts, w.s.options.PartSize)
	}
	number := int32(len(w.parts) + 1)
	return w.s.do(w.s.call("write", w.name), func(ctx context.Context, _ bool) error {
		etag, err := upload(ctx, number)
		if err != nil {
			return err
		}
		w.parts = append(w.parts, types.CompletedPart{ETag: etag, PartNumber: &number})
		w.size += n
		return nil
	})
}

// begin begins the upload.
func (w *writer) begin() error {
	if w.upload != "" {
		return nil
	}
	w.token = w.s.newToken()
	return w.s.do(w.s.call("write", w.name), func(ctx context.Context, _ bool) error {
		out, err := w.s.client.CreateMultipartUpload(ctx, &awss3.CreateMultipartUploadInput{
			Bucket: &w.s.bucket, Key: w.s.key(w.name), Metadata: map[string]string{tokenKey: w.token},
		})
		if err != nil {
			return err
		}
		if w.upload = aws.ToString(out.UploadId); w.upload == "" {
			return &contentError{"the server began an upload without an id"}
		}
		return nil
	})
}

// Commit implements filesystem.Writer.
func (w *writer) Commit() error {
	if w.ended {
		return fmt.Errorf("store: commit %s: %w", w.name, fs.ErrClosed)
	}
	err := w.failed
	switch {
	case err != nil:
	case w.upload == "":
		err = w.s.put(w.name, w.buf)
	default:
		if len(w.buf) > 0 {
			err = w.part(w.buf)
		}
		if err == nil {
			err = w.complete()
		}
	}
	if err != nil {
		w.Abort()
		return err
	}
	w.ended, w.buf = true, nil
	return nil
}

// joinedPerTimeout is for how many bytes of an upload its completion gets one more request timeout. Some servers copy all parts then.
const joinedPerTimeout = 256 << 20

var errNotJoined = errors.New("the server has accepted the upload, and does not show the object yet")

// complete makes the parts one object. A later try may meet the work of an earlier one: it then finds no upload any more, or is told
// of success while that work still goes on. So only the object counts.
func (w *writer) complete() error {
	retry, times := w.s.retry(w.s.options.RetryTimeout), time.Duration(1+w.size/joinedPerTimeout)
	retry.RequestTimeout, retry.Timeout = times*retry.RequestTimeout, times*retry.Timeout
	return retry.Do(w.s.call("commit", w.name), func(ctx context.Context, again bool) error {
		_, err := w.s.client.CompleteMultipartUpload(ctx, &awss3.CompleteMultipartUploadInput{
			Bucket: &w.s.bucket, Key: w.s.key(w.name), UploadId: &w.upload,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: w.parts},
		})
		status, _ := answer(err)
		if err != nil && status != http.StatusNotFound || !again {
			return err
		}
		o, headErr := w.s.reader().Object(w.s.call("commit", w.name))
		switch {
		case headErr != nil && !errors.Is(headErr, fs.ErrNotExist):
			if err == nil { // the account may lack the right to read
				return nil
			}
			return headErr
		case headErr == nil && o.Token == w.token && o.Bytes == w.size:
			return nil
		case err == nil && (headErr != nil || w.token != "" && o.Token != w.token):
			return errNotJoined
		}
		return err
	})
}

// Abort implements filesystem.Writer.
func (w *writer) Abort() {
	if w.ended {
		return
	}
	w.ended, w.buf = true, nil
	if w.upload != "" {
		// What fails here was said before, or is of no interest to who gives the blob up.
		_ = w.s.abortUpload(abortTimeout, w.s.call("abort", w.name), *w.s.key(w.name), w.upload)
	}
}
