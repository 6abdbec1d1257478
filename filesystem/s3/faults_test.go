package s3

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/filesystem/s3/s3test"
)

// One failure of any kind is got over by another try.
func TestFaultsAreTriedAgain(t *testing.T) {
	t.Parallel()
	p := through(t, s3test.Endpoint(t), always(none))
	s := open(t, p.URL, func(o *Options) { o.RequestTimeout, o.RetryTimeout = 500*time.Millisecond, 20*time.Second })
	data := noise(9000)
	for h := answer500; h <= cutResponse; h++ {
		for name, c := range map[string]struct {
			method string
			do     func() error
		}{
			"put":    {http.MethodPut, func() error { return write(s, "small", data[:1000]) }},
			"create": {http.MethodPut, func() error { s.Delete("once"); return s.CreateIfAbsent("once", data[:500]) }},
			"get":    {http.MethodGet, func() error { return same(s, "there", data[:9000]) }},
			"list": {http.MethodGet, func() error {
				infos, err := listAll(s, "")
				if err == nil && len(infos) == 0 {
					err = errors.New("nothing listed")
				}
				return err
			}},
			"delete":     {http.MethodDelete, func() error { return s.Delete("gone") }},
			"delete all": {http.MethodPost, func() error { write(s, "d/1", nil); return s.DeleteAll("d") }},
		} {
			p.set(always(none))
			if err := write(s, "there", data[:9000]); err != nil {
				t.Fatal(err)
			}
			p.set(nth(1, h, method(c.method)))
			if err := c.do(); err != nil {
				t.Errorf("%s, %v: %v (%s)", name, h, err, p.log())
			}
		}
	}
	p.set(always(none))
	for name, want := range map[string][]byte{"small": data[:1000], "once": data[:500]} {
		if err := same(s, name, want); err != nil {
			t.Error(err)
		}
	}
}

// While versitygw joins the parts for a request that has timed out, it answers the next one with success.
func TestCommitWaitsForTheObject(t *testing.T) {
	t.Parallel()
	harms := []harm{reset, acceptEarly, acceptEarly}
	p := through(t, s3test.Endpoint(t), func(r *http.Request) (h harm) {
		if r.Method == http.MethodPost && r.URL.Query().Has("uploadId") && len(harms) > 0 {
			h, harms = harms[0], harms[1:]
		}
		return h
	})
	s, data := open(t, p.URL, func(*Options) {}), noise(minPartSize+100)
	if err := errors.Join(write(s, "large", data), same(s, "large", data)); err != nil || !strings.Contains(p.log(), "early") {
		t.Errorf("%v (%s)", err, p.log())
	}
}

// A large blob comes through whatever request of its upload fails.
func TestFaultsInAnUploadAreTriedAgain(t *testing.T) {
	t.Parallel()
	p := through(t, s3test.Endpoint(t), always(none))
	s := open(t, p.URL, func(o *Options) { o.RequestTimeout, o.RetryTimeout = 2*time.Second, 20*time.Second })
	data := noise(minPartSize + 100)
	// begin, part 1, part 2, complete
	for i, h := range []harm{answer500, reset, cutRequest, resetAfter, stallAfter} {
		for n := 1; n <= 4; n++ {
			name := fmt.Sprintf("%d-%d", i, n)
			p.set(nth(n, h, func(*http.Request) bool { return true }))
			if err := write(s, name, data); err != nil {
				t.Errorf("%v of request %d: %v (%s)", h, n, err, p.log())
				continue
			}
			p.set(always(none))
			if err := same(s, name, data); err != nil {
				t.Errorf("%v of request %d: %v", h, n, err)
			}
		}
	}
	// A second begin leaves the first upload behind.
	if n, err := s.AbortUploads(""); n == 0 || err != nil {
		t.Error(n, err)
	}
}

// What does not pass is said, within the time that was given, and leaves nothing that can be seen.
func TestFaultsThatStayAreErrors(t *testing.T) {
	t.Parallel()
	p := through(t, s3test.Endpoint(t), always(none))
	patient := open(t, p.URL)
	if err := write(patient, "there", []byte("old")); err != nil {
		t.Fatal(err)
	}
	for h, says := range map[harm]string{
		answer500: "500 InternalError: injected", answer503: "503 SlowDown: injected", stall: "did not answer within 250ms",
		reset: "answer", cutRequest: "answer",
	} {
		p.set(always(h))
		s := open(t, p.URL, calm) // a busy machine may answer late, and the words are about the answer
		if h == stall {
			s = open(t, p.URL, hasty)
		}
		var done sync.WaitGroup
		for what, do := range map[string]func() error{
			"write new":    func() error { return write(s, "new", []byte("12345")) },
			"write large":  func() error { return write(s, "large", noise(minPartSize+1)) },
			"open there":   func() error { _, err := s.Open("there"); return err },
			"list":         func() error { _, err := listAll(s, ""); return err },
			"create once":  func() error { return s.CreateIfAbsent("once", []byte("1")) },
			"delete there": func() error { return s.Delete("there") },
		} {
			done.Go(func() {
				err := do()
				wrong(t, err, "store: "+what+" in s3://weir/", p.URL, says)
				if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
					t.Errorf("%v: %v", h, err)
				}
			})
		}
		done.Wait()
		p.set(always(none))
		if got := strings.Join(keys(t, patient), " ") + get(t, patient, "there"); got != "thereold" {
			t.Errorf("%v left %s", h, got)
		}
	}
}

// An answer that is always cut is an error, not a short file.
func TestFaultsTruncatedAnswers(t *testing.T) {
	t.Parallel()
	p := through(t, s3test.Endpoint(t), always(none))
	s := open(t, p.URL, calm, func(o *Options) { o.ReadAhead = 1000 })
	data := noise(5000)
	if err := write(s, "a", data); err != nil {
		t.Fatal(err)
	}
	f, err := s.Open("a")
	if err != nil {
		t.Fatal(err)
	}
	p.set(always(cutResponse))
	b := make([]byte, 3000)
	n, err := f.ReadAt(b, 1500)
	wrong(t, err, "read a in s3://", "the server's answer broke off")
	if n != 0 {
		t.Errorf("%d bytes of an answer that broke off", n)
	}
	_, err = s.Open("a")
	wrong(t, err, "open a in s3://", "the server's answer broke off")
	_, err = listAll(s, "")
	wrong(t, err, "list in s3://")
	p.set(always(none))
	if n, err := f.ReadAt(b, 1500); n != 3000 || err != nil || string(b) != string(data[1500:4500]) {
		t.Error("afterwards:", n, err)
	}
}

// The one whose answer was lost finds that it won, and does not take itself for another.
func TestFaultsCreateIfAbsentKnowsItself(t *testing.T) {
	t.Parallel()
	p := through(t, s3test.Endpoint(t), nth(1, resetAfter, method(http.MethodPut)))
	s := open(t, p.URL)
	if err := s.CreateIfAbsent("m", []byte("mine")); err != nil {
		t.Errorf("%v (%s)", err, p.log())
	}
	if p.log() != "PUT reset after, PUT, HEAD" {
		t.Error(p.log())
	}
	p.set(nth(1, reset, method(http.MethodPut)))
	if err := s.CreateIfAbsent("m", []byte("other")); !errors.Is(err, fs.ErrExist) {
		t.Error(err)
	}
	if got := get(t, s, "m"); got != "mine" {
		t.Error(got)
	}
}

// Twenty race while their requests and answers are lost at random: nobody wins twice, and what is there is one's own.
func TestFaultsRaceHasOneWinner(t *testing.T) {
	t.Parallel()
	const seed, racers = 1, 20
	random := rand.New(rand.NewPCG(seed, seed)) // used under the proxy's lock
	p := through(t, s3test.Endpoint(t), func(*http.Request) harm {
		if random.IntN(3) == 0 {
			return []harm{answer500, reset, resetAfter, cutRequest}[random.IntN(4)]
		}
		return none
	})
	stores := make([]*Bucket, racers)
	for i := range stores {
		stores[i] = open(t, p.URL)
	}
	for r := range 3 {
		raceFor(t, stores, fmt.Sprintf("j/chk-%d/manifest.json", r+1))
	}
}

func write(s *Bucket, name string, data []byte) error {
	w, err := s.Create(name)
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := w.Write(data); err != nil {
		return err
	}
	return w.Commit()
}

func same(s *Bucket, name string, want []byte) error {
	got, err := readAll(s, name)
	if err == nil && string(got) != string(want) {
		err = fmt.Errorf("%s: read %d other bytes, not the %d", name, len(got), len(want))
	}
	return err
}
