package s3

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3/s3test"
)

// fromClient reports whether the SDK's client has made a request.
func fromClient(r *http.Request) bool { return r.Header.Get("Amz-Sdk-Invocation-Id") != "" }

// openBlocks opens a file whose every read takes a request.
func openBlocks(t testing.TB, s *Bucket, name string) filesystem.File {
	t.Helper()
	f, err := s.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	f.(filesystem.Buffered).DisableReadAhead()
	return f
}

func checkBlock(t testing.TB, f filesystem.File, data []byte, offset int) {
	t.Helper()
	block := make([]byte, 100)
	if _, err := f.ReadAt(block, int64(offset)); err != nil || !bytes.Equal(block, data[offset:][:len(block)]) {
		t.Fatalf("the block at %d is wrong: %v", offset, err)
	}
}

// The server checks the signatures, which go wrong for names that need escaping.
func TestRealRangesAreSigned(t *testing.T) {
	var byClient atomic.Int64
	p := through(t, s3test.Endpoint(t), func(r *http.Request) harm {
		if fromClient(r) {
			byClient.Add(1)
		}
		return none
	})
	s, data := open(t, p.URL), noise(1000)
	for _, name := range []string{"plain", "a b+c", "day=2026-01-01/ü 50%/x", "q?a=1&b#c", "it's (a) $[1]*~,;:@!"} {
		put(t, s, name, data)
		f := openBlocks(t, s, name)
		byClient.Store(0)
		checkBlock(t, f, data, 1)
		checkBlock(t, f, data, 900)
		if n := byClient.Load(); n != 0 {
			t.Errorf("%s: the client has made %d requests", name, n)
		}
	}
}

func TestRangesLeaveFailuresToTheClient(t *testing.T) {
	data := noise(1000)
	for name, fail := range map[string]http.HandlerFunc{
		"skewed clock": func(w http.ResponseWriter, _ *http.Request) {
			refuse(w, http.StatusForbidden, "RequestTimeTooSkewed", "")
		},
		"throttled":     func(w http.ResponseWriter, _ *http.Request) { refuse(w, http.StatusServiceUnavailable, "SlowDown", "") },
		"ignored range": func(w http.ResponseWriter, _ *http.Request) { w.Write(data) },
		"another range": func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Range", "bytes=0-99")
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
		},
		"another size": func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(make([]byte, 2000)))
		},
		"short body": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Range", "bytes 500-599/1000")
			w.WriteHeader(http.StatusPartialContent)
			w.Write(data[500:550])
		},
	} {
		t.Run(name, func(t *testing.T) {
			var direct atomic.Int64
			f := openBlocks(t, open(t, answering(t, func(w http.ResponseWriter, r *http.Request) {
				if !fromClient(r) && direct.Add(1) == 1 {
					fail(w, r)
					return
				}
				http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
			})), "a")
			reads := 2
			if name == "throttled" {
				reads += readsAfterFailure
			}
			for range reads {
				checkBlock(t, f, data, 500)
			}
			if got, want := direct.Load(), int64(1+reads/readsAfterFailure); got != want {
				t.Errorf("%d of %d reads were direct, want %d", got, reads, want)
			}
		})
	}
}

// A file of state stays open for longer than temporary credentials last.
func TestRangesUseCurrentCredentials(t *testing.T) {
	data, file := noise(1000), filepath.Join(t.TempDir(), "credentials")
	rotate := func(key string) {
		text := fmt.Sprintf("[default]\naws_access_key_id=%s\naws_secret_access_key=secret\naws_session_token=token-%[1]s\n", key)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var last atomic.Pointer[http.Request]
	endpoint := answering(t, func(w http.ResponseWriter, r *http.Request) {
		last.Store(r)
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
	})
	rotate("old")
	f := openBlocks(t, open(t, endpoint, func(o *Options) { o.AccessKey, o.SecretKey, o.CredentialsFile = "", "", file }), "a")
	rotate("rotated")
	checkBlock(t, f, data, 500)
	r := last.Load()
	if fromClient(r) || !strings.Contains(r.Header.Get("Authorization"), "=rotated/") ||
		r.Header.Get("X-Amz-Security-Token") != "token-rotated" {
		t.Errorf("the request has %v", r.Header)
	}
}
