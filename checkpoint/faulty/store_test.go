package faulty

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

func wrap(t testing.TB, inner checkpoint.Store, plan string, clock timeservice.Clock, observe func(Fault)) *Store {
	t.Helper()
	p, err := Parse(plan)
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(inner, p, clock, observe)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func write(s checkpoint.Store, name, data string) error {
	w, err := s.Create(name)
	if err != nil {
		return err
	}
	defer w.Abort()
	for i := range len(data) {
		if _, err := w.Write([]byte(data[i : i+1])); err != nil {
			return err
		}
	}
	return w.Commit()
}

func read(s checkpoint.Store, name string) string {
	b, err := checkpoint.ReadAll(s, name, 1<<20)
	if err != nil {
		return "(" + err.Error() + ")"
	}
	return string(b)
}

// everything is asked of a store, by so many goroutines; what it answered is returned by name.
func everything(s checkpoint.Store, goroutines int) string {
	const names = 60
	said := make([]string, names)
	var done sync.WaitGroup
	for g := range goroutines {
		done.Go(func() {
			for i := g; i < names; i += goroutines {
				name := fmt.Sprintf("j/chk-%d/a.state", i)
				_, listErr := s.List(fmt.Sprintf("j/chk-%d", i))
				said[i] = fmt.Sprintln(write(s, name, "0123456789"), read(s, name), s.CreateIfAbsent(name+"2", []byte("m")), listErr,
					s.Delete(name), s.DeleteAll(fmt.Sprintf("j/chk-%d", i)))
			}
		})
	}
	done.Wait()
	return strings.Join(said, "")
}

const mixed = "errors=0.2,lost=0.1,partial=0.1,torn=0.1"

// I1: the same seed does the same to the same operations, in whatever order they come.
func TestSeedDecides(t *testing.T) {
	clock := timeservice.NewManual(0)
	one := everything(wrap(t, checkpoint.NewMemory(nil), "seed=7,"+mixed, clock, nil), 1)
	for _, goroutines := range []int{1, 8} {
		if got := everything(wrap(t, checkpoint.NewMemory(nil), "seed=7,"+mixed, clock, nil), goroutines); got != one {
			t.Errorf("%d goroutines:\n%s\nand before:\n%s", goroutines, got, one)
		}
	}
	if everything(wrap(t, checkpoint.NewMemory(nil), "seed=8,"+mixed, clock, nil), 1) == one {
		t.Error("another seed does the same")
	}
}

func TestNothingGoesWrongWithoutAPlan(t *testing.T) {
	clock := timeservice.NewManual(0)
	s := wrap(t, checkpoint.NewMemory(nil), "seed=7", clock, func(f Fault) { t.Error(f) })
	if got, want := everything(s, 1), everything(checkpoint.NewMemory(nil), 1); got != want || s.Total() != 0 {
		t.Errorf("%s\n%s", got, want)
	}
}

// Each kind does what it says to about its share, and is counted and observed.
func TestKinds(t *testing.T) {
	const n = 1000
	whole := "0123456789"
	for _, c := range []struct {
		plan string
		kind Kind
		// right reports whether what the writer was told and what is there afterwards is what the kind makes of it.
		right func(err error, there string) bool
	}{
		{"errors=0.2", Failed, func(err error, there string) bool { return err != nil && strings.HasSuffix(there, "does not exist)") }},
		{"lost=0.2", Lost, func(err error, there string) bool { return err != nil && there == whole }},
		{"partial=0.2", Partial, func(err error, there string) bool {
			return err != nil && len(there) < len(whole) && strings.HasPrefix(whole, there)
		}},
		{"torn=0.2", Torn, func(err error, there string) bool {
			return err == nil && len(there) < len(whole) && strings.HasPrefix(whole, there)
		}},
	} {
		inner := checkpoint.NewMemory(nil)
		var seen []Fault
		s := wrap(t, inner, "seed=3,"+c.plan, timeservice.NewManual(0), func(f Fault) { seen = append(seen, f) })
		stages := map[string]int{}
		for i := range n {
			name := fmt.Sprintf("f%d", i)
			before := len(seen)
			err := write(s, name, whole)
			there := read(inner, name)
			switch {
			case len(seen) == before && (err != nil || there != whole):
				t.Errorf("%s: nothing happened: %v %s", c.plan, err, there)
			case len(seen) == before:
				continue
			case len(seen) != before+1 || !c.right(err, there) || err != nil && (!errors.Is(err, ErrInjected) || !strings.Contains(err.Error(), name)):
				t.Errorf("%s: %v: %v %s", c.plan, seen[before:], err, there)
			}
			stages[seen[before].Op]++
		}
		if got := s.Count(c.kind); got < n/10 || got > n*3/10 || got != s.Total() || got != int64(len(seen)) {
			t.Errorf("%s: %d of %d", c.plan, got, n)
		}
		if c.kind == Failed && (stages["create"] == 0 || stages["write"] == 0 || stages["commit"] == 0) {
			t.Errorf("files fail only at %v", stages)
		}
	}
}

// A manifest is there whole or not at all, and never is anybody told twice that it is his (I3).
func TestCreateIfAbsentIsWhole(t *testing.T) {
	inner := checkpoint.NewMemory(nil)
	s := wrap(t, inner, "seed=3,errors=0.3,lost=0.3,partial=0.2,torn=0.2", timeservice.NewManual(0), nil)
	for i := range 300 {
		name := fmt.Sprintf("m%d", i)
		first := s.CreateIfAbsent(name, []byte("first"))
		second := s.CreateIfAbsent(name, []byte("second"))
		got := read(inner, name)
		if first == nil && (second == nil || got != "first") || second == nil && got != "second" || got == "" {
			t.Errorf("%v, %v, and there is %s", first, second, got)
		}
	}
	if s.Count(Failed) == 0 || s.Count(Lost) == 0 || s.Count(Torn)+s.Count(Partial) != 0 {
		t.Error(s.count)
	}
}

func TestReadsFail(t *testing.T) {
	inner := checkpoint.NewMemory(nil)
	stages := map[string]int{}
	s := wrap(t, inner, "errors=0.3", timeservice.NewManual(0), func(f Fault) { stages[f.Op]++ })
	for i := range 100 {
		name := fmt.Sprintf("f%d", i)
		inner.Put(name, []byte("1"))
		before := s.Total()
		if got := read(s, name); (got == "1") != (s.Total() == before) {
			t.Error(got)
		}
	}
	if stages["open"] == 0 || stages["read"] == 0 {
		t.Error(stages)
	}
}

// The store is full, or down, for as long as the plan says, once in every period, and works in between.
func TestPeriods(t *testing.T) {
	clock := timeservice.NewManual(1000)
	inner := checkpoint.NewMemory(nil)
	inner.Put("there", []byte("1"))
	for plan, c := range map[string]struct {
		says  error
		reads bool // while it is so
	}{
		"seed=5,full=2s/10s": {syscall.ENOSPC, true},
		"seed=5,down=2s/10s": {ErrInjected, false},
	} {
		s := wrap(t, inner, plan, clock, nil)
		for turn := range 3 {
			broken := 0
			for range 100 {
				err, created := write(s, "f", "1"), s.CreateIfAbsent("m", nil)
				if err != nil {
					broken++
					if !errors.Is(err, c.says) || !errors.Is(created, c.says) {
						t.Error(err, created)
					}
					if (read(s, "there") == "1") != c.reads || (s.Delete("gone") == nil) != c.reads {
						t.Errorf("%s: %s", plan, read(s, "there"))
					}
				} else if read(s, "there") != "1" {
					t.Error(read(s, "there"))
				}
				advance(clock, 100*time.Millisecond)
			}
			if broken < 19 || broken > 21 {
				t.Errorf("%s: turn %d: %d of 100 tenths of a second, not 20", plan, turn, broken)
			}
		}
	}
}

// A file that runs into a full store while it is written cannot be committed any more.
func TestFullWhileWriting(t *testing.T) {
	clock := timeservice.NewManual(0)
	inner := checkpoint.NewMemory(nil)
	s := wrap(t, inner, "full=5s/10s", clock, nil)
	for s.CreateIfAbsent("probe", nil) != nil { // until there is room
		advance(clock, 100*time.Millisecond)
	}
	w, err := s.Create("f")
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		advance(clock, 100*time.Millisecond)
		_, err = w.Write([]byte("1"))
	}
	advance(clock, 5*time.Second)
	if err := w.Commit(); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(read(inner, "f"), "does not exist") {
		t.Error(err, read(inner, "f"))
	}
}

// I2: a stall ends when its time is over, and the operation is done.
func TestStalls(t *testing.T) {
	stalled := make(chan Fault, 1)
	clock := &gated{Manual: timeservice.NewManual(0), armed: make(chan time.Duration)}
	s := wrap(t, checkpoint.NewMemory(nil), "stalls=1,max-stall=3s", clock, func(f Fault) { stalled <- f })
	done := make(chan error)
	go func() { done <- s.CreateIfAbsent("m", []byte("1")) }()
	if f := <-stalled; f.Kind != Stalled || f.String() != "checkpoint store: create-if-absent m: stalled" {
		t.Error(f)
	}
	select {
	case err := <-done:
		t.Fatal("it did not wait", err)
	case d := <-clock.armed:
		if d <= 0 || d >= 3*time.Second {
			t.Errorf("it waits for %v", d)
		}
	}
	clock.f()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// gated is a clock with one alarm, which the test waits for and sets off.
type gated struct {
	*timeservice.Manual
	armed chan time.Duration
	f     func()
}

func (g *gated) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	g.f = f
	g.armed <- d
	return nil
}

func TestPlanText(t *testing.T) {
	const text = "seed=7,errors=0.05,lost=0.01,partial=0.02,torn=0.03,stalls=0.1,max-stall=2s,full=3s/1m0s,down=1s/30s"
	p, err := Parse(text)
	if err != nil || p.String() != text || p.Full.Every != time.Minute {
		t.Errorf("%+v %v", p, err)
	}
	for bad, says := range map[string]string{
		"": "there are seed", "sed=1": "there are seed", "seed=x": "seed=x", "errors=1.5": "between 0 and 1", "errors=NaN": "between 0 and 1",
		"errors=0.6,lost=0.6": "at most 1", "stalls=0.1": "max-stall", "stalls=0.1,max-stall=1h": "at most 10m",
		"full=3s":    "a duration and a period",
		"full=2m/1m": "cannot be", "down=0s/1m": "cannot be",
	} {
		if _, err := Parse(bad); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	if _, err := New(checkpoint.NewMemory(nil), Plan{Torn: 2}, timeservice.Wall{}, nil); err == nil {
		t.Error("a share of 2 was taken")
	}
}

// Names that a store refuses are refused as without faults.
func TestBadNames(t *testing.T) {
	s := wrap(t, checkpoint.NewMemory(nil), "errors=1", timeservice.NewManual(0), nil)
	_, create := s.Create("../a")
	_, open := s.Open("../a")
	_, list := s.List("../a")
	for _, err := range []error{create, open, list, s.CreateIfAbsent("", nil), s.Delete(""), s.DeleteAll("")} {
		if err == nil || errors.Is(err, ErrInjected) {
			t.Error(err)
		}
	}
}

// A copy is done by the wrapped store, or by hand over one that cannot.
func TestCopies(t *testing.T) {
	memory := checkpoint.NewMemory(nil)
	for _, inner := range []checkpoint.Store{memory, struct{ checkpoint.Store }{memory}} {
		s := wrap(t, inner, "seed=1", timeservice.NewManual(0), nil)
		memory.Put("a", []byte("0123456789"))
		if err := s.Copy("a", "b"); err != nil || read(s, "b") != "0123456789" {
			t.Error(err, read(s, "b"))
		}
		if err := s.Copy("none", "c"); !errors.Is(err, checkpoint.ErrNotFound) {
			t.Error(err)
		}
		if s.Copy("../a", "b") == nil || s.Copy("a", "../b") == nil {
			t.Error("bad names were taken")
		}
		if err := s.Delete("b"); err != nil {
			t.Error(err)
		}
	}
	if err := wrap(t, memory, "errors=1", timeservice.NewManual(0), nil).Copy("a", "b"); !errors.Is(err, ErrInjected) || !strings.Contains(read(memory, "b"), "not exist") {
		t.Error(err, read(memory, "b"))
	}
}

func advance(c *timeservice.Manual, d time.Duration) { c.Set(c.Now().Add(flow.Time(d.Milliseconds()))) }
