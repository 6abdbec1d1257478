package sqlengine

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/sql/exec/statedump"
	sql "github.com/weirstream/weir/sql/session"
)

// Each kind of state is printed with the names of its columns. The job goes on from the released savepoint, slowly.
func TestStateIsPrinted(t *testing.T) {
	script := strings.NewReplacer("'print'", "'blackhole'", "'rows-per-second' = '10'", "'rows-per-second' = '1'").Replace(released(t, "job.sql"))
	job, err := sql.Replay(registry.SQL, script, nil)
	if err != nil {
		t.Fatal(err)
	}
	from, _ := filepath.Abs("testdata/released/savepoint")
	x, err := local.Start(job, local.Config{Restore: from, CheckpointDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	wait.During(t, x, "the job runs", func() bool { return x.Status().State == scheduler.Running })
	at, err := x.StopWithSavepoint(t.Context(), t.TempDir(), false)
	if err != nil {
		t.Fatal(err)
	}
	c, err := inspect.Open(at)
	if err != nil {
		t.Fatal(err)
	}
	c.Decode = statedump.Decode
	states, err := c.States()
	if err != nil {
		t.Fatal(err)
	}
	var all, ofKey bytes.Buffer
	for _, s := range states {
		if s.Entries <= 0 {
			continue
		}
		n := int64(0)
		err := c.Lines(s.Operator, s.Name, nil, func(line []byte) error { n++; return json.Compact(&all, line) })
		if err = errors.Join(err, c.Dump(&ofKey, s.Operator, s.Name, new("s1"))); err != nil || n != s.Entries {
			t.Errorf("%s: %d of %d entries: %v", s.Operator, n, s.Entries, err)
		}
	}
	for _, want := range []string{`{"key":{"k":0},"value":{"MAX(e.v INT)":12,`, `{"key":{"id":2},"value":{"left":[{"id":2`, `"panes":[{"COUNT(*)":`, `"frame":[{"id":`} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no entry has %s", want)
		}
	}
	if got := ofKey.String(); got == "" || strings.Count(got, "\n") != strings.Count(got, `{"key":{"s":"s1"`) {
		t.Errorf("the entries of s1 are\n%s", got)
	}
}
