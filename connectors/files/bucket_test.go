package files

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/flow"
)

func TestBucketSources(t *testing.T) {
	dir := s3test.Dir(t)
	in := system(t, dir)
	for name, text := range map[string]string{"a b+ü.jsonl": "1\n2\n3\n4\n", "b.txt": "5", "_SUCCESS": "", "deep/c.jsonl": "6\n", "_tmp/d": "x"} {
		must(t, putFile(in, join(dir, name), text))
	}
	connectortest.VerifySource(t, JSON[int](dir, SplitSize(3)), []int{1, 2, 3, 4, 5})
	connectortest.VerifySource(t, JSON[int](strings.Replace(dir, "s3:", "s3a:", 1)+"/", Recursive()), []int{1, 2, 3, 4, 5, 6})
	connectortest.VerifySource(t, JSON[int](dir+"/*/*.jsonl"), []int{6})
	if err := Lines(dir + "/none").Check(); err == nil || !strings.Contains(err.Error(), "none does not exist") {
		t.Error(err)
	}
	must(t, Lines(dir+"/none", AllowEmpty()).Check())
	if err := Lines(dir+"/none", AllowEmpty(), MustExist("check it")).Check(); err == nil || !strings.HasSuffix(err.Error(), "check it") {
		t.Error(err)
	}

	one := Lines(dir + "/b.txt")
	splits, err := connectortest.Splits(one)
	must(t, err)
	must(t, putFile(in, dir+"/b.txt", "7"))
	r, _ := one.Reader(connectors.ReaderContext{})
	if _, err := r.Open(splits[0]); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "replaced") {
		t.Errorf("an object that was replaced: %v", err)
	}

	e, _ := Lines(dir+"/new", Watch()).Enumerator()
	for i, want := range []int{0, 1, 1} {
		if fresh, done, err := e.Discover(t.Context()); len(fresh) != want || done || err != nil {
			t.Errorf("look %d: %v, %v, %v", i, fresh, done, err)
		}
		must(t, putFile(in, fmt.Sprint(dir, "/new/", i), "line"))
	}
}

func TestLimitOfFootersInABucket(t *testing.T) {
	if os.Getenv("WEIR_TEST_LIMITS") == "" {
		t.Skip("needs thousands of requests: make test-limits runs it")
	}
	dir := s3test.Dir(t)
	in, file := system(t, dir), groups(t, "10-50-20")
	expect := func(want flow.Time) {
		t.Helper()
		src := Parquet[timed](dir, HoldWatermark(unlessZero))
		splits, err := connectortest.Splits(src)
		must(t, err)
		if got := limitsOf(t, src, splits[:1]); got[0] != want {
			t.Errorf("with %d splits, the watermark is held at %d, want %d", len(splits), got[0], want)
		}
	}
	for i := range 1000 {
		must(t, putFile(in, fmt.Sprint(dir, "/", i), file))
	}
	expect(10)
	must(t, putFile(in, dir+"/last", file))
	expect(flow.MinTime)
}

// A part that is too large for the checkpoint is finished with it, in several pieces. A small one stays open.
func TestBucketLargeParts(t *testing.T) {
	dir := s3test.Dir(t)
	sink, lines := JSONSink[string](dir), []string{"first"}
	w := newWriter(t, sink, writerContext(1))
	write(t, w, lines...)
	if committables, _ := prepare(t, w, false); len(committables) != 0 {
		t.Error("a small part was finished")
	}
	for i := range 90 {
		lines = append(lines, strings.Repeat(fmt.Sprintf("%04d", i), 25_000))
	}
	write(t, w, lines[1:]...)
	committables, states := prepare(t, w, false)
	write(t, w, lines...) // behind the checkpoint
	if uploads := stagedIn(t, dir); len(uploads) != 2 || len(states[0]) > 1000 || tree(t, dir, "") != "" {
		t.Fatalf("uploads %q, a state of %d bytes, visible %q", uploads, len(states[0]), tree(t, dir, ""))
	}
	newWriter(t, sink, writerContext(2), states...)
	must(t, commit(sink, writerContext(2), committables))
	if got, err := connectortest.ReadAll(JSON[string](dir)); err != nil || !slices.Equal(got.Values(), lines) || stagedIn(t, dir) != nil {
		t.Errorf("%d lines, %v, uploads %q", len(got.Records), err, stagedIn(t, dir))
	}
}

func TestBucketForgetsAnUpload(t *testing.T) {
	dir := s3test.Dir(t)
	w := newWriter(t, JSONSink[int](dir), writerContext(1))
	write(t, w, 1)
	committables, _ := prepare(t, w, true)
	must(t, system(t, dir).Sweep(dir, nil, anyName))
	if err := commit(JSONSink[int](dir), writerContext(2), committables); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "nor its upload of 2 bytes") {
		t.Error(err)
	}
	must(t, commit(JSONSink[int](dir, IgnoreMissingParts()), writerContext(2), committables))
}

func testBucketOutages(t *testing.T) {
	root, dir, runs := s3test.Dir(t), "", 0
	link := connectortest.NewLink(t, strings.TrimPrefix(s3test.Endpoint(t), "http://"))
	t.Setenv("AWS_ENDPOINT_URL_S3", "http://"+link.Addr().String())
	connectortest.VerifySinkOutages(t, link, connectortest.SinkCase[int]{Records: []int{1, 2, 3, 4, 5}, New: func(t testing.TB) (connectors.Sink[int], func() []int) {
		runs++
		dir = join(root, strconv.Itoa(runs))
		return JSONSink[int](dir, RollOnCheckpoint()), func() []int { return numbersIn(t, dir) }
	}})
	whole, err := connectortest.ReadAll(JSON[int](dir))
	must(t, err)
	connectortest.VerifySourceOutages(t, link, JSON[int](dir), whole.Values())
}

// refusing puts a proxy before the server that answers with the status that refuse returns, unless that is 0.
func refusing(t *testing.T, refuse func(*http.Request) int) {
	server, _ := url.Parse(s3test.Endpoint(t))
	pass := httputil.NewSingleHostReverseProxy(server)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := refuse(r); status != 0 {
			io.Copy(io.Discard, r.Body)
			w.WriteHeader(status)
			return
		}
		pass.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	t.Setenv("AWS_ENDPOINT_URL_S3", proxy.URL)
}

func TestBucketThrottles(t *testing.T) {
	dir := s3test.Dir(t)
	var n atomic.Int64
	refusing(t, func(*http.Request) int { return int(n.Add(1)%2) * http.StatusServiceUnavailable })
	writeAll(t, JSONSink[int](dir), []int{1, 2})
	if got := numbersIn(t, dir); !slices.Equal(got, []int{1, 2}) {
		t.Error(got)
	}
}

// A read that fails in the middle of an object fails the job. It is no damaged input, which would be skipped.
func TestBucketFailsWhileRead(t *testing.T) {
	dir := s3test.Dir(t)
	records := make([]order2, 2000)
	for i := range records {
		records[i] = order2{i, strings.Repeat(fmt.Sprint(i), 200)}
	}
	writeAll(t, AvroSink[order2](dir+"/avro"), records)
	writeAll(t, ParquetSink[order2](dir+"/parquet", Compress("none")), records)
	writeAll(t, CSVSink[order2](dir+"/csv"), records)
	refusing(t, func(r *http.Request) int {
		if span := r.Header.Get("Range"); span != "" && !strings.HasPrefix(span, "bytes=0-") {
			return http.StatusForbidden
		}
		return 0
	})
	for i, src := range []connectors.Source[order2]{Avro[order2](dir + "/avro"), Parquet[order2](dir + "/parquet"), CSV[order2](dir + "/csv")} {
		if got, err := connectortest.ReadAll(src); err == nil || !strings.Contains(err.Error(), "denied") || len(got.Rejects) > 0 {
			t.Errorf("source %d: %v, %v", i, err, got.Rejects)
		}
	}
}

// Of the uploads of an ended run, those of its checkpoint are completed and those of a savepoint stay.
func TestBucketCleanUp(t *testing.T) {
	for _, c := range []struct {
		name          string
		killed, saved bool
		visible       []int
		uploads       int // with that of another run
	}{
		{name: "cancelled", visible: []int{0}, uploads: 1},
		{name: "cancelled behind a savepoint", saved: true, visible: []int{0}, uploads: 2},
		{name: "killed", killed: true, uploads: 2},
	} {
		dir := s3test.Dir(t)
		sink, other := JSONSink[int](dir, RollOnCheckpoint()), writerContext(1)
		other.Run = "other"
		own := newWriter(t, sink, writerContext(1))
		var all [4]connectors.Recovery
		for i, w := range []connectors.Writer[int]{own, own, own, newWriter(t, sink, other)} {
			write(t, w, i)
			all[i].Committables, all[i].States = prepare(t, w, false)
		}
		r := connectors.Remains{Checkpoint: all[0]}
		if c.saved {
			r.Saved = all[1].Committables
		}
		if !c.killed {
			must(t, connectors.CleanUpOf(sink)(t.Context(), writerContext(2), r))
		}
		next := writerContext(2)
		next.Job = "next"
		must(t, connectors.CleanUpOf(sink)(t.Context(), next, connectors.Remains{Checkpoint: all[0], Resumed: true}))
		if uploads := stagedIn(t, dir); len(uploads) != c.uploads || c.visible != nil && !slices.Equal(numbersIn(t, dir), c.visible) {
			t.Errorf("%s: uploads %q, visible %q", c.name, uploads, tree(t, dir, ""))
		}
		must(t, commit(sink, next, slices.Concat(all[0].Committables, r.Saved, all[3].Committables)))
	}
}

// When a savepoint has become the last checkpoint, its uploads are completed and its note is deleted.
func TestBucketCleanUpTwice(t *testing.T) {
	dir := s3test.Dir(t)
	sink := JSONSink[int](dir, RollOnCheckpoint())
	w := newWriter(t, sink, writerContext(1))
	write(t, w, 7)
	var saved connectors.Recovery
	saved.Committables, saved.States = prepare(t, w, false)
	for _, r := range []connectors.Remains{{Saved: saved.Committables}, {Checkpoint: saved}} {
		must(t, connectors.CleanUpOf(sink)(t.Context(), writerContext(2), r))
	}
	in, err := systemOf(dir)
	must(t, err)
	if _, err := in.Stat(join(dir, savedNote+ownerOf(writerContext(1)))); err == nil || !slices.Equal(numbersIn(t, dir), []int{7}) {
		t.Errorf("the note: %v; visible %q", err, tree(t, dir, ""))
	}
}

// The uploads of a dead run are ended by its checkpoint alone. That of another run stays.
func TestBucketLeftovers(t *testing.T) {
	dir := s3test.Dir(t)
	sink, other := JSONSink[int](dir, RollOnCheckpoint(), FolderBy(func(*int) string { return "below" })), writerContext(1)
	other.Run = "other"
	own := newWriter(t, sink, writerContext(1))
	var all [3]connectors.Recovery
	for i, w := range []connectors.Writer[int]{own, own, newWriter(t, sink, other)} {
		write(t, w, i)
		all[i].Committables, all[i].States = prepare(t, w, false)
	}
	left, err := Leftovers(all[0])
	must(t, err)
	for _, l := range left {
		must(t, l.End(t.Context()))
	}
	if uploads := stagedIn(t, dir+"/below"); len(uploads) != 1 || !slices.Equal(numbersIn(t, dir+"/below"), []int{0}) {
		t.Errorf("uploads %q, visible %q", uploads, tree(t, dir, ""))
	}
	must(t, commit(sink, writerContext(2), slices.Concat(all[0].Committables, all[2].Committables)))
}
