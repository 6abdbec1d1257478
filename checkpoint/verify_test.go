package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/suspicion"
)

// badAnswers are the ways in which one opening of a file goes wrong.
var badAnswers = map[string]Fault{"flipped": {Alter: flip}, "truncated": {Alter: cut}, "missing": {Err: ErrNotFound}}

// flaky is a store in which the next times openings of the file name have a fault.
type flaky struct {
	*Memory
	name  string
	fault Fault
	times int
}

func newFlaky() *flaky {
	f := new(flaky)
	f.Memory = NewMemory(func(op Op) Fault {
		if op.Kind != OpOpen || op.Name != f.name || f.times == 0 {
			return Fault{}
		}
		f.times--
		return f.fault
	})
	return f
}

func TestABadReadIsNotDamage(t *testing.T) {
	s := newFlaky()
	save(t, s, "words", 1)
	m := *save(t, s, "words", 2)
	m.Savepoint = true
	if err := CreateSavepoint(s, "words", s, "saved", &m); err != nil {
		t.Fatal(err)
	}
	for ref, at := range map[string]string{"latest": "words/chk-2", "chk-2": "words/chk-2", "words": "words/chk-2", "saved": "saved"} {
		for _, file := range []string{manifestName, "1-1-3.state"} {
			for how, fault := range badAnswers {
				s.name, s.fault, s.times = at+"/"+file, fault, DamageReads-1
				var slept time.Duration
				found, err := FindRestore(s, ref, Expect{Job: "words", Sleep: func(d time.Duration) { slept += d }})
				if err != nil || found.At != at || found.Fallback() != "" || s.times > 0 || slept == 0 {
					t.Errorf("%s, %s %s: %+v, %v, after %v", ref, how, file, found, err, slept)
				}
			}
		}
	}
}

func TestBadReadsOfDifferentFilesAreNotDamage(t *testing.T) {
	for _, c := range []struct {
		bad     string // the file that each read finds missing
		reads   int
		damaged bool
	}{
		{"abcdeab", 8, false},
		{"ababab", 5, true},
		{"abcdefghijklmnop", suspicion.MaxReads, true},
	} {
		reads := 0
		err := Reread(nil, func() error {
			if reads++; reads > len(c.bad) {
				return nil
			}
			return fmt.Errorf("%c.state: %w", c.bad[reads-1], ErrNotFound)
		})
		if reads != c.reads || IsDamage(err) != c.damaged {
			t.Errorf("%+v: %v after %d reads", c, err, reads)
		}
	}
}

func TestANewestManifestThatIsGoneIsDamage(t *testing.T) {
	s := NewMemory(nil)
	save(t, s, "words", 1)
	found, err := FindRestore(s, "words", Expect{Job: "words", Newest: 2})
	if err != nil || !strings.Contains(found.Fallback(), "words/chk-2/manifest.json") ||
		!strings.Contains(found.Fallback(), "going back to chk-1") {
		t.Errorf("%+v, %v", found, err)
	}
	if _, err := FindRestore(s, "words", Expect{Job: "words", Newest: 2, NewestOnly: true}); !errors.Is(err, ErrDamaged) {
		t.Errorf("with NewestOnly: %v", err)
	}
	if found, err := FindRestore(s, "words/chk-1", Expect{Job: "words", Newest: 2}); err != nil || found.Fallback() != "" {
		t.Errorf("one that was named: %+v, %v", found, err)
	}
}

func TestAMarkTellsOfACheckpointThatIsGone(t *testing.T) {
	s, last := NewMemory(nil), Completion{Submitted: 8, ID: 2}
	save(t, s, "words", 1)
	for _, c := range []Completion{{7, 10}, {8, 1}, last, last} {
		if err := MarkCompleted(s, "words", c); err != nil {
			t.Fatal(err)
		}
	}
	if found, err := FindRestore(s, "words", Expect{Job: "words"}); err != nil || !strings.Contains(found.Fallback(), "chk-2/manifest.json") {
		t.Errorf("%+v, %v", found, err)
	}
	if err := UnmarkBefore(s, "words", last); err != nil {
		t.Fatal(err)
	}
	if left, err := completions(s, "words"); err != nil || len(left) != 1 || left[0] != last {
		t.Errorf("%v are left: %v", left, err)
	}
	save(t, s, "words", 3) // its mark could not be written
	if found, err := FindRestore(s, "words", Expect{Job: "words"}); err != nil || found.Fallback() != "" {
		t.Errorf("with a later checkpoint: %+v, %v", found, err)
	}
}

func TestABadReadDoesNotDeleteASuccessorsCheckpoint(t *testing.T) {
	s := newFlaky()
	m := save(t, s, "words", 1)
	for how, fault := range badAnswers {
		s.name, s.fault, s.times = "words/chk-1/"+manifestName, fault, 1
		if err := Remove(s, "words", 1, m.Term-1); err != nil || !hasManifest(s, "words", 1) {
			t.Fatalf("%s: %v, and the store has %s", how, err, list(t, s, ""))
		}
	}
}

func TestVerifierNamesEveryBadFile(t *testing.T) {
	s := newFlaky()
	const shared = "shared/1-0-0-2.state"
	s.Put("words/"+shared, make([]byte, 4))
	share := func(m *Manifest) {
		m.Vertices[0].Subtasks[0].File, m.Vertices[0].Subtasks[0].Size, m.Vertices[0].Subtasks[0].Sum = shared, 4, 0x48674bc7
	}
	save(t, s, "words", 1, share)
	save(t, s, "words", 2, share)
	save(t, s, "words", 3)
	var done, total int64
	v := Verifier{Store: s, Progress: func(d, all int64) { done, total = d, all }}
	bad := func(dir string) (all []string) {
		t.Helper()
		places, err := v.Find(dir)
		if err != nil {
			t.Fatal(err)
		}
		found, err := v.Verify(t.Context(), places...)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found.Bad {
			if !strings.Contains(f.Err.Error(), f.Name) {
				t.Errorf("%v does not name %s", f.Err, f.Name)
			}
			all = append(all, fmt.Sprint(f.Name, f.Places))
		}
		return all
	}
	s.name, s.fault, s.times = "words/"+shared, badAnswers["flipped"], 1
	if got := bad("words"); got != nil || done != total || done == 0 {
		t.Fatalf("sound checkpoints: %q, after %d of %d bytes", got, done, total)
	}
	spoil(t, s.Memory, "words/"+shared, flip)
	spoil(t, s.Memory, "words/chk-2/1-0-2.state", cut)
	if err := errors.Join(s.Delete("words/chk-2/1-1-3.state"), s.Delete("words/chk-3/"+manifestName)); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"words/" + shared + "[words/chk-2 words/chk-1]", "words/chk-2/1-0-2.state[words/chk-2]", "words/chk-2/1-1-3.state[words/chk-2]",
	}
	if got := bad("words"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := bad("words/chk-3"); fmt.Sprint(got) != "[words/chk-3/manifest.json[words/chk-3]]" {
		t.Errorf("without a manifest: %q", got)
	}
	if _, err := v.Find("other"); !errors.Is(err, ErrNotFound) {
		t.Errorf("an empty directory: %v", err)
	}
	s.name, s.fault, s.times = "words/chk-1/1-0-2.state", Fault{Err: context.DeadlineExceeded}, 1
	if _, err := v.Verify(t.Context(), "words/chk-1"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a store that fails: %v", err)
	}
}

func TestRemovalsSpareSavepoints(t *testing.T) {
	s := NewMemory(nil)
	m := *save(t, s, "words", 1)
	m.Savepoint = true
	want := []string{"words/chk-1/inside", "words/chk-9", "words/mine/renamed", "words/savepoint-r-5", "words/shared/inside"}
	for _, at := range want {
		if err := CreateSavepoint(s, "words", s, at, &m); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Delete("words/savepoint-r-5/" + manifestName); err != nil { // it is still being written
		t.Fatal(err)
	}
	before := list(t, s, "words/chk-1/inside") + list(t, s, "words/shared")
	err := errors.Join(Remove(s, "words", 1, m.Term), sweepShared(s, "words", m.Term, 1, nil))
	if after := list(t, s, "words/chk-1") + list(t, s, "words/shared"); err != nil || after != before {
		t.Errorf("retention leaves %s, want %s: %v", after, before, err)
	}
	save(t, s, "words", 2)
	spared, err := RemoveKept(s, "words")
	if err != nil || !slices.Equal(spared, want) || list(t, s, "words/chk-2") != "" {
		t.Errorf("spared %q, %v, and the store has %s", spared, err, list(t, s, ""))
	}
	for _, at := range want {
		if err := VerifyAt(s, at, &m); err != nil {
			t.Error(err)
		}
	}
}
