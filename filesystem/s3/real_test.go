package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"
	"testing"

	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3/s3test"
)

func TestRealBlobs(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	if got := list(t, s, "") + list(t, s, "no/where"); got != "" {
		t.Errorf("an empty store lists %s", got)
	}
	w, err := s.Create("j/chk-1/x.state")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("half")); err != nil {
		t.Fatal(err)
	}
	if got := get(t, s, "j/chk-1/x.state") + list(t, s, ""); got != "(none)" {
		t.Errorf("seen before Commit: %s", got)
	}
	w.Abort()
	if _, err := w.Write([]byte("more")); err == nil {
		t.Error("Write after Abort")
	}
	if err := w.Commit(); err == nil || get(t, s, "j/chk-1/x.state") != "(none)" {
		t.Error("Commit after Abort", err)
	}
	put(t, s, "j/chk-1/x.state", []byte("one"))
	put(t, s, "j/chk-1/x.state", []byte("three"))
	put(t, s, "j/chk-10/x.state", nil)
	put(t, s, "k/y", []byte("12"))
	if got := get(t, s, "j/chk-1/x.state") + get(t, s, "j/chk-10/x.state"); got != "three" {
		t.Errorf("after replacing: %s", got)
	}
	if got := list(t, s, ""); got != "{j/chk-1/x.state 5} {j/chk-10/x.state 0} {k/y 2}" {
		t.Error(got)
	}
	if got := list(t, s, "j/chk-1"); got != "{j/chk-1/x.state 5}" {
		t.Error(got)
	}
	if err := errors.Join(s.DeleteAll("j/chk-1"), s.DeleteAll("nothing"), s.Delete("k/y"), s.Delete("k/y"), s.Delete("a/b/c")); err != nil {
		t.Error(err)
	}
	if got := list(t, s, ""); got != "{j/chk-10/x.state 0}" {
		t.Error(got)
	}
}

// Names with all the bytes that they may have are signed and listed as they are.
func TestRealNames(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	name := "a%20b@c/x-_.=+@%2F.state"
	put(t, s, name, []byte("1"))
	if got := list(t, s, "a%20b@c") + get(t, s, name); got != "{"+name+" 1}1" {
		t.Error(got)
	}
	if err := s.DeleteAll("a%20b@c"); err != nil || list(t, s, "") != "" {
		t.Error(err, list(t, s, ""))
	}
}

func TestRealLargeBlobsGoInParts(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	data := noise(2*minPartSize + 12345)
	for i, cut := range []int{len(data), 1 << 20, minPartSize, 3_333_333} { // what one Write is given
		name := fmt.Sprintf("j/%d", i)
		w, err := s.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		for rest := data; len(rest) > 0; {
			n, err := w.Write(rest[:min(cut, len(rest))])
			if err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
		}
		if parts := len(w.(*writer).parts); parts != 2 || cap(w.(*writer).buf) > minPartSize {
			t.Errorf("%d parts uploaded before Commit, and a buffer of %d", parts, cap(w.(*writer).buf))
		}
		if got := get(t, s, name); got != "(none)" {
			t.Error("seen before Commit")
		}
		if err := w.Commit(); err != nil {
			t.Fatal(err)
		}
		if got := get(t, s, name); got != string(data) {
			t.Errorf("written by %d: read %d other bytes", cut, len(got))
		}
	}
	exact := data[:minPartSize]
	put(t, s, "exact", exact)
	if get(t, s, "exact") != string(exact) {
		t.Error("a blob of one part")
	}
	if n, err := s.AbortUploads(""); n != 0 || err != nil {
		t.Error(n, err)
	}
}

func TestRealUploadsAreAborted(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	s.page = 2
	begin := func(name string) filesystem.Writer {
		w, err := s.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(noise(minPartSize + 1)); err != nil {
			t.Fatal(err)
		}
		return w
	}
	begin("j/chk-1/a").Abort()
	if n, err := s.AbortUploads(""); n != 0 || err != nil {
		t.Error("after Abort:", n, err)
	}
	for i := range 5 {
		begin(fmt.Sprintf("j/chk-%d/a", i+1))
	}
	late := begin("j/chk-1/b")
	if err := s.DeleteAll("j/chk-1"); err != nil {
		t.Error(err)
	}
	wrong(t, late.Commit(), "j/chk-1/b", "404 NoSuchUpload")
	if n, err := s.AbortUploads("j"); n != 4 || err != nil {
		t.Errorf("%d left, not 4: %v", n, err)
	}
	if got := list(t, s, ""); got != "" {
		t.Error(got)
	}
}

func TestRealListsAndDeletesByPages(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	s.page = 3
	var want []string
	for i := range 10 {
		name := fmt.Sprintf("j/chk-1/%02d", i)
		put(t, s, name, []byte("x"))
		want = append(want, "{"+name+" 1}")
	}
	put(t, s, "j/chk-2/0", nil)
	if got := list(t, s, "j/chk-1"); got != strings.Join(want, " ") {
		t.Error(got)
	}
	if err := s.DeleteAll("j/chk-1"); err != nil {
		t.Fatal(err)
	}
	if got := list(t, s, ""); got != "{j/chk-2/0 0}" {
		t.Error(got)
	}
}

func TestRealReads(t *testing.T) {
	s := open(t, s3test.Endpoint(t), func(o *Options) { o.ReadAhead = 1000 })
	data := noise(10_500)
	put(t, s, "a", data)
	f, err := s.Open("a")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, c := range []struct{ off, n int }{
		{0, 10}, {995, 10}, {3000, 1}, {3001, 999}, {2999, 3}, {0, 10_500}, {9_000, 1_500}, {1, 5_000}, {10_499, 1}, {500, 0},
	} {
		b := make([]byte, c.n)
		if n, err := f.ReadAt(b, int64(c.off)); n != c.n || err != nil || !bytes.Equal(b, data[c.off:c.off+c.n]) {
			t.Errorf("%d from %d: %d %v", c.n, c.off, n, err)
		}
	}
	b := make([]byte, 100)
	if n, err := f.ReadAt(b, 10_450); n != 50 || err != io.EOF {
		t.Error(n, err)
	}
	if n, err := f.ReadAt(b, 10_500); n != 0 || err != io.EOF {
		t.Error(n, err)
	}
	if _, err := f.ReadAt(b, -1); err == nil || sizeOf(f) != 10_500 {
		t.Error(err, sizeOf(f))
	}
	var readers sync.WaitGroup
	for r := range 8 {
		readers.Go(func() {
			b := make([]byte, 700)
			for off := r * 100; off+len(b) <= len(data); off += 900 {
				if n, err := f.ReadAt(b, int64(off)); n != len(b) || err != nil || !bytes.Equal(b, data[off:off+n]) {
					t.Errorf("at once, from %d: %d %v", off, n, err)
				}
			}
		})
	}
	readers.Wait()
	// A large one that is replaced is not read half old, half new; a small one was read as a whole.
	put(t, s, "small", []byte("0123456789"))
	small, err := s.Open("small")
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, "a", noise(10_501)[1:]) // as large as before
	put(t, s, "small", []byte("new"))
	_, err = f.ReadAt(b, 7_777)
	wrong(t, err, "read a in s3://", "replaced while it was read")
	if n, err := small.ReadAt(b[:4], 6); n != 4 || string(b[:4]) != "6789" || err != nil {
		t.Error(n, err, string(b[:4]))
	}
	if err := s.Delete("a"); err != nil {
		t.Error(err)
	}
	if _, err := f.ReadAt(b, 9_999); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	if _, err := s.Open("b"); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "b") {
		t.Error(err)
	}
}

// Of many racing creators, in as many stores as there would be processes, one wins, and what is there is the winner's.
func TestRealCreateIfAbsentHasOneWinner(t *testing.T) {
	const rounds, racers = 5, 20
	stores := make([]*Bucket, racers)
	for i := range stores {
		stores[i] = open(t, s3test.Endpoint(t))
	}
	for r := range rounds {
		name := fmt.Sprintf("j/chk-%d/manifest.json", r+1)
		raceFor(t, stores, name)
	}
	if infos, err := listAll(stores[0], "j"); err != nil || len(infos) != rounds {
		t.Error(infos, err)
	}
}

func raceFor(t *testing.T, stores []*Bucket, name string) {
	t.Helper()
	var start, done sync.WaitGroup
	errs := make([]error, len(stores))
	start.Add(1)
	for i, s := range stores {
		done.Go(func() {
			start.Wait()
			errs[i] = s.CreateIfAbsent(name, bytes.Repeat([]byte{byte('A' + i)}, 5000))
		})
	}
	start.Done()
	done.Wait()
	winner := -1
	for i, err := range errs {
		switch {
		case err == nil && winner >= 0:
			t.Fatalf("%s: %d and %d both won", name, winner, i)
		case err == nil:
			winner = i
		case !errors.Is(err, fs.ErrExist):
			t.Fatal(err)
		}
	}
	if winner < 0 {
		t.Fatalf("%s: nobody won", name)
	}
	if got := get(t, stores[0], name); got != strings.Repeat(string(rune('A'+winner)), 5000) {
		t.Fatalf("%s: %d won, and there is %.20q…", name, winner, got)
	}
}

// A copy is the server's work, in one request or, of large ones, in parts.
func TestRealCopies(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	data := noise(2*minPartSize + 99)
	put(t, s, "j/chk-1/a+b%20.state", data)
	put(t, s, "empty", nil)
	if err := errors.Join(s.Copy("j/chk-1/a+b%20.state", "sp/one"), s.copy("j/chk-1/a+b%20.state", "sp/parts", minPartSize), s.Copy("empty", "sp/zero")); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteAll("j"); err != nil {
		t.Fatal(err)
	}
	if get(t, s, "sp/one") != string(data) || get(t, s, "sp/parts") != string(data) || get(t, s, "sp/zero") != "" {
		t.Error("copies differ: " + list(t, s, "sp"))
	}
	if err := s.Copy("j/chk-1/x", "y"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// What is wrong is said in words, at the start.
func TestRealRefusals(t *testing.T) {
	at := s3test.Endpoint(t)
	for name, c := range map[string]struct {
		change func(*Options)
		says   []string
	}{
		"bucket": {func(o *Options) { o.URL = "s3://not-there/x" }, []string{`there is no bucket "not-there": create it`, at}},
		"secret": {func(o *Options) { o.SecretKey = "not-the-secret" }, []string{`access to bucket "weir" denied`, "SignatureDoesNotMatch", "from the configuration"}},
		"key":    {func(o *Options) { o.AccessKey = "somebody" }, []string{`access to bucket "weir" denied`, "InvalidAccessKeyId"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, at, c.change)
			wrong(t, s.Check(), c.says...)
			wrong(t, s.CreateIfAbsent("a", nil), c.says...)
			_, err := s.Open("a")
			wrong(t, err, c.says...)
			_, err = listAll(s, "")
			wrong(t, err, c.says...)
			wrong(t, s.DeleteAll("a"), c.says...)
		})
	}
}

func TestRealCloseEndsCalls(t *testing.T) {
	s := open(t, s3test.Endpoint(t))
	put(t, s, "a", []byte("1"))
	s.Close()
	if _, err := s.Open("a"); !errors.Is(err, errClosed) {
		t.Error(err)
	}
}

// keys are all keys of the bucket below the store, those that List hides too.
func keys(t *testing.T, s *Bucket) []string {
	t.Helper()
	out, err := s.client.ListObjectsV2(context.Background(), &awss3.ListObjectsV2Input{Bucket: &s.bucket, Prefix: &s.prefix})
	if err != nil {
		t.Fatal(err)
	}
	var keys []string
	for _, o := range out.Contents {
		keys = append(keys, strings.TrimPrefix(*o.Key, s.prefix))
	}
	return keys
}

// BenchmarkWriteAndRead moves 32 MiB up in parts and down again.
func BenchmarkWriteAndRead(b *testing.B) {
	s := open(b, s3test.Endpoint(b), func(o *Options) { o.PartSize = DefaultPartSize })
	data := noise(32 << 20)
	buf := make([]byte, 1<<20)
	for _, way := range []string{"write", "read"} {
		b.Run(way, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			b.ReportAllocs()
			for b.Loop() {
				if way == "write" {
					put(b, s, "large", data)
					continue
				}
				f, err := s.Open("large")
				if err != nil {
					b.Fatal(err)
				}
				for off := 0; off < len(data); off += len(buf) {
					if _, err := f.ReadAt(buf, int64(off)); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}
