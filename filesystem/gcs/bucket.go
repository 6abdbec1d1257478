package gcs

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/weirstream/weir/filesystem/internal/objects"
)

// bucket implements objects.Store.
type bucket struct {
	*client
	name string
}

// resource is an object in the JSON API.
type resource struct {
	Name       string            `json:"name,omitempty"`
	Size       int64             `json:"size,string,omitempty"`
	Generation string            `json:"generation,omitempty"`
	Updated    time.Time         `json:"updated,omitzero"`
	Encoding   string            `json:"contentEncoding,omitempty"`
	Checksum   string            `json:"crc32c,omitempty"`
	Metadata   map[string]string `json:"metadata,omitempty"`
}

func (r *resource) object() objects.Object {
	return objects.Object{
		Key: r.Name, Generation: r.Generation, Token: r.Metadata[objects.TokenKey], Encoding: r.Encoding, Bytes: r.Size, Modified: r.Updated,
	}
}

func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

func (b *bucket) objectsURL() string          { return b.Endpoint + "/storage/v1/b/" + b.name + "/o" }
func (b *bucket) objectURL(key string) string { return b.objectsURL() + "/" + escape(key) }

func (b *bucket) uploadURL(kind, key string) string {
	return b.Endpoint + "/upload/storage/v1/b/" + b.name + "/o?uploadType=" + kind + "&name=" + escape(key)
}

// statusIncomplete answers a part of a resumable upload.
const statusIncomplete = http.StatusPermanentRedirect

// send makes a request. use gets a response that is no failure, and may be nil.
func (b *bucket) send(ctx context.Context, method, address string, header http.Header, body []byte, use func(*http.Response) error) error {
	request, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if header != nil {
		request.Header = header
	}
	if err := b.authorize(request); err != nil {
		return err
	}
	response, err := b.http.Do(request)
	if err != nil {
		return err
	}
	const maxError = 64 << 10 // bytes
	defer func() {
		_, _ = io.CopyN(io.Discard, response.Body, maxError) // so that the connection is used again
		_ = response.Body.Close()
	}()
	if status := response.StatusCode; status >= http.StatusMultipleChoices && (status != statusIncomplete || method != http.MethodPut) {
		var answer struct{ Error struct{ Message string } }
		_ = json.NewDecoder(io.LimitReader(response.Body, maxError)).Decode(&answer) // not every answer is JSON
		return &objects.Refusal{Status: status, Text: answer.Error.Message, Means: map[int]error{
			http.StatusNotFound: fs.ErrNotExist, http.StatusPreconditionFailed: fs.ErrExist,
		}[status]}
	}
	if use == nil {
		return nil
	}
	return use(response)
}

func into(v any) func(*http.Response) error {
	return func(r *http.Response) error { return json.NewDecoder(r.Body).Decode(v) }
}

// ofBucket reinterprets the error of a request that names no existing object.
func (b *bucket) ofBucket(err error) error {
	if errors.Is(err, fs.ErrNotExist) && errors.As(err, new(*objects.Refusal)) {
		return &objects.Refusal{Status: http.StatusNotFound, Text: "there is no bucket " + b.name}
	}
	return err
}

func (b *bucket) Stat(ctx context.Context, key string) (objects.Object, error) {
	var r resource
	err := b.send(ctx, http.MethodGet, b.objectURL(key), nil, nil, into(&r))
	return r.object(), err
}

func (b *bucket) Read(ctx context.Context, o objects.Object, offset int64, p []byte) error {
	// Without Accept-Encoding, the server decompresses an object that is stored with gzip, and ignores the range.
	header := http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", offset, offset+int64(len(p))-1)}, "Accept-Encoding": {"gzip"}}
	return b.send(ctx, http.MethodGet, b.objectURL(o.Key)+"?alt=media&generation="+o.Generation, header, nil, func(r *http.Response) error {
		if offset > 0 && !strings.HasPrefix(r.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", offset)) {
			return &objects.Refusal{Text: "the server ignores the range that was asked for"}
		}
		_, err := io.ReadFull(r.Body, p)
		return err
	})
}

func (b *bucket) List(ctx context.Context, prefix string, shallow bool, marker string) (page objects.Page, err error) {
	address := b.objectsURL() + "?prefix=" + escape(prefix)
	if shallow {
		address += "&delimiter=%2F"
	}
	if marker != "" {
		address += "&pageToken=" + escape(marker)
	}
	var answer struct {
		Items         []resource
		Prefixes      []string
		NextPageToken string
	}
	err = b.ofBucket(b.send(ctx, http.MethodGet, address, nil, nil, into(&answer)))
	for i := range answer.Items {
		page.Objects = append(page.Objects, answer.Items[i].object())
	}
	page.Prefixes, page.Next = answer.Prefixes, answer.NextPageToken
	return page, err
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksumText(sum uint32) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum))
}

func encode(v any) []byte {
	b, _ := json.Marshal(v) // strings and maps of them cannot fail
	return b
}

const octets = "application/octet-stream"

func (b *bucket) Put(ctx context.Context, key, token string, data []byte, ifAbsent bool) error {
	address := b.uploadURL("multipart", key)
	if ifAbsent {
		address += "&ifGenerationMatch=0"
	}
	sum := checksumText(crc32.Checksum(data, castagnoli))
	about := encode(resource{Name: key, Checksum: sum, Metadata: map[string]string{objects.TokenKey: token}})
	// The token is random, and so serves as the boundary.
	head := fmt.Appendf(nil, "--%s\r\nContent-Type: application/json\r\n\r\n%s\r\n--%[1]s\r\nContent-Type: %[3]s\r\n\r\n",
		token, about, octets)
	body := bytes.Join([][]byte{head, data, []byte("\r\n--" + token + "--\r\n")}, nil)
	return b.ofBucket(b.send(ctx, http.MethodPost, address, http.Header{"Content-Type": {"multipart/related; boundary=" + token}}, body, nil))
}

func (b *bucket) Delete(ctx context.Context, key string) error {
	return b.send(ctx, http.MethodDelete, b.objectURL(key), nil, nil, nil)
}

func (b *bucket) HidesObjects() bool { return true }

func (b *bucket) Publish(ctx context.Context, key string, _ []byte) error {
	if _, err := b.Stat(ctx, key); err == nil { // emulators ignore the condition below
		return &objects.Refusal{Text: "it exists", Means: fs.ErrExist}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := b.Stat(ctx, objects.StagedKey(key)); err != nil {
		return err
	}
	body := encode(map[string]any{
		"sourceObjects": []resource{{Name: objects.StagedKey(key)}}, "destination": map[string]string{"contentType": octets},
	})
	header := http.Header{"Content-Type": {"application/json"}}
	return b.send(ctx, http.MethodPost, b.objectURL(key)+"/compose?ifGenerationMatch=0", header, body, nil)
}
