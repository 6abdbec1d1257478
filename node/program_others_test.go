package node

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

// TestCompleteAgain: an executable that is handed over once more keeps its jobs, and those for other platforms that have no successor.
func TestCompleteAgain(t *testing.T) {
	t.Parallel()
	a := startNode(t, nil).leads(1)
	digest := func(letter string) string { return strings.Repeat(letter, 64) }
	about := func(platform string) programs.About { return programs.About{Platform: platform} }
	for _, e := range []programs.Executable{
		{Digest: digest("a"), About: about(proc.Platform), Jobs: []programs.Job{{Name: "orders"}}, Others: []string{digest("b"), digest("c")}},
		{Digest: digest("b"), About: about("plan9/arm")}, {Digest: digest("c"), About: about("plan9/386")}, {Digest: digest("d"), About: about("plan9/386")},
	} {
		if err := a.p.Host.Library.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		as   web.Completion
		want []string
	}{
		{web.Completion{Keep: true}, []string{digest("b"), digest("c")}},
		{web.Completion{Others: []string{digest("d")}}, []string{digest("d"), digest("b")}},
		{web.Completion{Other: true}, []string{digest("d"), digest("b")}},
	} {
		e, err := a.Complete(a.ctx, digest("a"), c.as)
		if err != nil || !e.Kept || len(e.Jobs) != 1 || !slices.Equal(e.Others, c.want) {
			t.Errorf("%+v: %+v %v", c.as, e, err)
		}
	}
	if _, err := a.Complete(a.ctx, digest("b"), web.Completion{}); err == nil {
		t.Error("an executable for another platform is taken for one that can be run alone")
	}
}

// A completion whose client has gone leaves the pieces for its repetition. An executable without its pieces is never called complete.
func TestCompletionBrokenOff(t *testing.T) {
	if testing.Short() {
		t.Skip("uploads this binary")
	}
	t.Parallel()
	a := startNode(t, nil).leads(1)
	c := newClient(t, a.url())
	e, err := c.Upload(a.ctx, os.Args[0], false)
	if err != nil {
		t.Fatal(err)
	}
	library := a.p.Host.Library
	if err := library.Store.Delete("programs/" + e.Digest + "/program.json"); err != nil { // as before the completion
		t.Fatal(err)
	}
	gone, cancel := context.WithCancel(a.ctx)
	cancel()
	a.Complete(gone, e.Digest, web.Completion{})
	if have, err := library.Have(e.Digest); err != nil || len(have) != programs.Pieces(e.Size) {
		t.Errorf("pieces %v, %v", have, err)
	}
	if err := library.Add(programs.Executable{Digest: strings.Repeat("a", 64), Size: 1}); !errors.Is(err, programs.ErrNotFound) {
		t.Errorf("without pieces: %v", err)
	}
}
