package host

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

func TestUnreadableProgramIsNotAbsent(t *testing.T) {
	digest := strings.Repeat("a", 64)
	for _, failure := range []error{nil, errors.New("the store is down")} {
		store := checkpoint.NewMemory(func(checkpoint.Op) checkpoint.Fault { return checkpoint.Fault{Err: failure} })
		h := &Host{Library: programs.Library{Store: store}}
		if kept, err := h.Others(programs.Executable{}, nil, []string{digest}); len(kept) > 0 || (err == nil) != (failure == nil) {
			t.Errorf("Others: %v, %v, want the error %v", kept, err, failure)
		}
		if all, err := h.Executables(digest); len(all) != 1 || !errors.Is(err, failure) {
			t.Errorf("Executables: %v, %v, want the error %v", all, err, failure)
		}
	}
}

// misreadLibrary has one program. The faults in the queue strike the next openings of its file with that name.
func misreadLibrary(t *testing.T, file string, queue *[]checkpoint.Fault) (programs.Library, programs.Executable) {
	l := programs.Library{Store: checkpoint.NewMemory(func(op checkpoint.Op) (f checkpoint.Fault) {
		if op.Kind == checkpoint.OpOpen && strings.HasSuffix(op.Name, "/"+file) && len(*queue) > 0 {
			f, *queue = (*queue)[0], (*queue)[1:]
		}
		return f
	})}
	e := programs.Executable{Digest: fmt.Sprintf("%x", sha256.Sum256([]byte("code"))), Size: 4, Keep: true, Jobs: []programs.Job{
		{Name: "count", Params: []programs.Param{{Name: "limit", Default: "100"}}},
	}}
	if err := errors.Join(l.Put(e.Digest, 0, []byte("code")), l.Add(e)); err != nil {
		t.Fatal(err)
	}
	return l, e
}

func flip(at int) checkpoint.Fault {
	return checkpoint.Fault{Alter: func(b []byte) []byte { b[at%len(b)] ^= 1; return b }}
}

func TestADamagedManifestNeverDescribesAnotherProgram(t *testing.T) {
	var queue []checkpoint.Fault
	l, want := misreadLibrary(t, "program.json", &queue)
	for at := range 400 {
		queue = []checkpoint.Fault{flip(at)}
		if got, err := l.Get(want.Digest); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("one bad read of byte %d: %+v, %v", at, got, err)
		}
		queue = []checkpoint.Fault{flip(at), flip(at), flip(at)}
		got, err := l.Get(want.Digest)
		if named := programs.Incomplete(err) && strings.Contains(err.Error(), "program.json"); !named && !reflect.DeepEqual(got, want) {
			t.Fatalf("lasting damage of byte %d: %+v, %v", at, got, err)
		}
	}
}

func TestOneBadReadDoesNotSpoilAProgram(t *testing.T) {
	var queue []checkpoint.Fault
	l, e := misreadLibrary(t, "0", &queue)
	copies := programs.NewCopies(l, t.TempDir())
	queue = []checkpoint.Fault{flip(1), {Err: checkpoint.ErrNotFound}}
	_, done, err := copies.Use(e.Digest)
	if err != nil {
		t.Fatal(err)
	}
	done()
	queue = []checkpoint.Fault{{Err: errors.New("the store is down")}}
	if _, _, err := copies.Use(e.Digest); !errors.As(ProgramError(err), new(*web.Unavailable)) {
		t.Errorf("with a store that fails: %v", err)
	}
}
