package azure

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/weirstream/weir/filesystem/internal/objects"
)

// store implements objects.Store for a container.
type store struct {
	client       *container.Client
	retryTimeout time.Duration
}

// refusal converts an error of the SDK, whose text has the request. A failed condition becomes conflict.
func refusal(err, conflict error) error {
	var answer *azcore.ResponseError
	var final interface{ NonRetriable() }
	switch {
	case errors.As(err, &answer):
	case errors.As(err, &final) && !errors.As(err, new(*url.Error)) && strings.Contains(err.Error(), "Credential"):
		return &objects.Refusal{Text: "there are no usable credentials: " + err.Error()}
	default:
		return err
	}
	r := &objects.Refusal{Status: answer.StatusCode, Text: answer.ErrorCode}
	switch code := answer.ErrorCode; {
	case code == "ContainerNotFound":
		r.Text = "there is no such container"
	case r.Status == http.StatusNotFound, code == "InvalidBlockList":
		r.Means = fs.ErrNotExist
	case code == "BlobAlreadyExists", code == "ConditionNotMet":
		r.Means = conflict
	case r.Status == http.StatusForbidden:
		r.Text += "; check the credentials, and that they have the role Storage Blob Data Contributor"
	}
	return r
}

func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// withMetadata completes o. The case of the keys depends on the request.
func withMetadata(o objects.Object, metadata map[string]*string) objects.Object {
	for key, v := range metadata {
		switch strings.ToLower(key) {
		case objects.TokenKey:
			o.Token = value(v)
		case "hdi_isfolder": // a directory of a hierarchical namespace, or of Hadoop
			o.Directory = strings.EqualFold(value(v), "true")
		}
	}
	o.Generation = strings.Trim(o.Generation, `"`) // only some answers quote it
	return o
}

func (s *store) Stat(ctx context.Context, key string) (objects.Object, error) {
	p, err := s.client.NewBlobClient(key).GetProperties(ctx, nil)
	return withMetadata(objects.Object{
		Key: key, Generation: string(value(p.ETag)), Encoding: value(p.ContentEncoding), Bytes: value(p.ContentLength),
		Modified: value(p.LastModified),
	}, p.Metadata), refusal(err, nil)
}

func (s *store) Read(ctx context.Context, o objects.Object, offset int64, p []byte) error {
	version := azcore.ETag(`"` + o.Generation + `"`)
	answer, err := s.client.NewBlobClient(o.Key).DownloadStream(ctx, &blob.DownloadStreamOptions{
		Range:            blob.HTTPRange{Offset: offset, Count: int64(len(p))},
		AccessConditions: &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: &version}},
	})
	if err != nil {
		return refusal(err, fs.ErrNotExist)
	}
	defer func() { _ = answer.Body.Close() }()
	if offset > 0 && !strings.HasPrefix(value(answer.ContentRange), fmt.Sprintf("bytes %d-", offset)) {
		return &objects.Refusal{Text: "the server ignores the range that was asked for"}
	}
	_, err = io.ReadFull(answer.Body, p)
	return err
}

func (s *store) List(ctx context.Context, prefix string, shallow bool, marker string) (page objects.Page, err error) {
	include, from := container.ListBlobsInclude{Metadata: true}, &marker
	if marker == "" {
		from = nil
	}
	var items []*container.BlobItem
	if shallow {
		options := &container.ListBlobsHierarchyOptions{Prefix: &prefix, Marker: from, Include: include}
		answer, err := s.client.NewListBlobsHierarchyPager("/", options).NextPage(ctx)
		if err != nil {
			return page, refusal(err, nil)
		}
		items, page.Next = value(answer.Segment).BlobItems, value(answer.NextMarker)
		for _, p := range value(answer.Segment).BlobPrefixes {
			page.Prefixes = append(page.Prefixes, value(p.Name))
		}
	} else {
		options := &container.ListBlobsFlatOptions{Prefix: &prefix, Marker: from, Include: include}
		answer, err := s.client.NewListBlobsFlatPager(options).NextPage(ctx)
		if err != nil {
			return page, refusal(err, nil)
		}
		items, page.Next = value(answer.Segment).BlobItems, value(answer.NextMarker)
	}
	for _, item := range items {
		p := value(item.Properties)
		page.Objects = append(page.Objects, withMetadata(objects.Object{
			Key: value(item.Name), Generation: string(value(p.ETag)), Bytes: value(p.ContentLength), Modified: value(p.LastModified),
		}, item.Metadata))
	}
	return page, nil
}

func condition(ifAbsent bool) *blob.AccessConditions {
	if !ifAbsent {
		return nil
	}
	anything := azcore.ETagAny
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: &anything}}
}

func (s *store) Put(ctx context.Context, key, token string, data []byte, ifAbsent bool) error {
	options := &blockblob.UploadOptions{Metadata: map[string]*string{objects.TokenKey: &token}, AccessConditions: condition(ifAbsent)}
	_, err := s.client.NewBlockBlobClient(key).Upload(ctx, streaming.NopCloser(bytes.NewReader(data)), options)
	return refusal(err, fs.ErrExist)
}

func (s *store) Delete(ctx context.Context, key string) error {
	_, err := s.client.NewBlobClient(key).Delete(ctx, nil)
	return refusal(err, nil)
}

func (s *store) HidesObjects() bool { return false }

// blocks names the blocks of an upload. Checkpoints keep it as JSON.
type blocks struct {
	Token string `json:"token"`
	Count int    `json:"blocks"`
}

// id differs between uploads, so that two writers of a blob do not mix their blocks. All ids of a blob must have one length.
func (b blocks) id(i int) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%s-%06d", b.Token, i))
}

func (s *store) commit(ctx context.Context, key string, b blocks, ifAbsent bool) error {
	ids := make([]string, b.Count)
	for i := range ids {
		ids[i] = b.id(i)
	}
	_, err := s.client.NewBlockBlobClient(key).CommitBlockList(ctx, ids, &blockblob.CommitBlockListOptions{
		Metadata: map[string]*string{objects.TokenKey: &b.Token}, AccessConditions: condition(ifAbsent),
	})
	return refusal(err, fs.ErrExist)
}

func (s *store) Publish(ctx context.Context, key string, receipt []byte) error {
	var b blocks
	if err := json.Unmarshal(receipt, &b); err != nil || b.Token == "" || b.Count < 0 || b.Count > blockblob.MaxBlocks {
		return &objects.Refusal{Text: "the checkpoint's record of its blocks is damaged"}
	}
	return s.commit(ctx, key, b, true)
}

type upload struct {
	*store
	blocks
	key      string
	staged   bool
	complete bool // the last block is uploaded
}

func (s *store) Upload(key, token string, staged bool) objects.Upload {
	return &upload{store: s, blocks: blocks{Token: token}, key: key, staged: staged}
}

func (u *upload) Part(ctx context.Context, data []byte) error {
	_, err := u.client.NewBlockBlobClient(u.key).StageBlock(ctx, u.id(u.Count), streaming.NopCloser(bytes.NewReader(data)), nil)
	if err == nil {
		u.Count++
	}
	return refusal(err, nil)
}

func (u *upload) Finish(ctx context.Context, data []byte) ([]byte, error) {
	if len(data) > 0 && !u.complete {
		if err := u.Part(ctx, data); err != nil {
			return nil, err
		}
	}
	if u.complete = true; u.staged {
		return json.Marshal(u.blocks)
	}
	return nil, u.commit(ctx, u.key, u.blocks, false)
}
