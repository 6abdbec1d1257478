package client

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/web"
)

// uploads is how many pieces of a file are on their way at once.
const uploads = 4

func executablePath(digest string) string { return root + "/executables/" + digest }

// Executables are the programs that were handed to the cluster.
func (c *Client) Executables(ctx context.Context) ([]web.Executable, error) {
	out, err := get[web.ExecutableList](ctx, c, root+"/executables", nil)
	return out.Executables, err
}

// Executable is one by its digest, or the begin of one that only one has.
func (c *Client) Executable(ctx context.Context, digest string) (web.Executable, error) {
	var e web.Executable
	if len(digest) == 2*sha256.Size {
		return get[web.Executable](ctx, c, executablePath(digest), nil)
	}
	all, err := c.Executables(ctx)
	if err != nil {
		return e, err
	}
	all = slices.DeleteFunc(all, func(e web.Executable) bool { return !strings.HasPrefix(e.Digest, digest) })
	if len(all) != 1 {
		return e, fmt.Errorf("%d programs on the cluster have a digest that begins with %s", len(all), digest)
	}
	return all[0], nil
}

// DeleteExecutable removes one that no running job needs.
func (c *Client) DeleteExecutable(ctx context.Context, digest string) error {
	return c.insist(ctx, Request{Method: "DELETE", Path: executablePath(digest)}, nil)
}

// Upload hands the executable at path to the cluster, unless that has it. What was uploaded before a connection broke is not sent again.
func (c *Client) Upload(ctx context.Context, path string, keep bool) (web.Executable, error) {
	return c.UploadAll(ctx, path, nil, keep)
}

// UploadAll is Upload for a program that is several executables: path is the one for the platform of the leader, others are for nodes of
// other systems or processors.
func (c *Client) UploadAll(ctx context.Context, path string, others []string, keep bool) (web.Executable, error) {
	e, err := c.uploadAll(ctx, path, others, keep)
	if StatusOf(err) == http.StatusNotFound { // a file was there, and was then removed because its last job had ended
		return c.uploadAll(ctx, path, others, keep)
	}
	return e, err
}

func (c *Client) uploadAll(ctx context.Context, path string, others []string, keep bool) (web.Executable, error) {
	main := web.Completion{Keep: keep}
	for _, o := range others {
		e, err := c.upload(ctx, o, web.Completion{Keep: keep, Other: true})
		if err != nil {
			return e, err
		}
		main.Others = append(main.Others, e.Digest)
	}
	return c.upload(ctx, path, main)
}

func (c *Client) upload(ctx context.Context, path string, as web.Completion) (web.Executable, error) {
	var e web.Executable
	f, err := os.Open(path)
	if err != nil {
		return e, err
	}
	defer func() { _ = f.Close() }() // it is only read
	h := sha256.New()
	size, err := io.Copy(h, f)
	if err != nil {
		return e, fmt.Errorf("%s: %w", path, err)
	}
	digest := hex.EncodeToString(h.Sum(nil))
	as.Name = filepath.Base(path)
	if e, err = get[web.Executable](ctx, c, executablePath(digest), nil); err != nil {
		return e, err
	}
	looked := e.Complete && (as.Other || len(e.Jobs) > 0) // one that came for another platform was not asked for its jobs
	if looked && (e.Kept || !as.Keep) && len(as.Others) == 0 {
		return e, nil
	}
	if !e.Complete {
		if err := c.pieces(ctx, f, size, e); err != nil {
			return e, err
		}
	}
	err = c.insist(ctx, Request{Method: "POST", Path: executablePath(digest), Body: as}, &e)
	return e, err
}

// UploadFile sends a file of a SQL job's functions to the cluster, which keeps it as long as a job refers to its SHA-256 digest.
func (c *Client) UploadFile(ctx context.Context, digest string, content io.ReaderAt, size int64) error {
	e, err := get[web.Executable](ctx, c, executablePath(digest), nil)
	if err != nil || e.Complete {
		return err
	}
	return c.pieces(ctx, content, size, e)
}

// pieces sends what is missing of f.
func (c *Client) pieces(ctx context.Context, f io.ReaderAt, size int64, e web.Executable) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wait sync.WaitGroup
	var mu sync.Mutex // guards failed
	var failed error
	limit := make(chan struct{}, uploads)
	for n := range int((size + int64(e.PieceSize) - 1) / int64(e.PieceSize)) {
		if slices.Contains(e.Pieces, n) {
			continue
		}
		limit <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		wait.Go(func() { // ends with its piece, or ctx
			defer func() { <-limit }()
			at := int64(n) * int64(e.PieceSize)
			data := make([]byte, min(int64(e.PieceSize), size-at))
			_, err := f.ReadAt(data, at)
			if err == nil || errors.Is(err, io.EOF) {
				err = c.putPiece(ctx, Request{Method: "PUT", Path: executablePath(e.Digest) + "/pieces/" + strconv.Itoa(n), raw: data})
			}
			if err != nil {
				mu.Lock()
				failed = errors.Join(failed, err)
				mu.Unlock()
				cancel()
			}
		})
	}
	wait.Wait()
	return failed
}

// putPiece is insist that also repeats a request whose connection has timed out. The node has just answered, so it or the network is
// probably only busy with the other pieces.
func (c *Client) putPiece(ctx context.Context, k Request) error {
	for began := time.Now(); ; {
		err := c.insist(ctx, k, nil)
		op, isNetwork := errors.AsType[*net.OpError](err)
		if !isNetwork || op.Op != "dial" || !op.Timeout() || ctx.Err() != nil || time.Since(began) > patience {
			return err
		}
	}
}
