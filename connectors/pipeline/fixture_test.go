package pipeline

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/state"
)

// Release 0.6 wrote the fixtures of this file.

// storedConverter opens a converter with the state in a file.
type storedConverter struct {
	*converter
	file []byte
}

func (c storedConverter) Open(ctx *operators.Context) error {
	f, err := state.OpenSnapshot("fixture", bytes.NewReader(c.file), int64(len(c.file)))
	if err != nil {
		return err
	}
	ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{f}}
	return c.converter.Open(ctx)
}

func TestResyncAndRenameFixture(t *testing.T) {
	source := &scriptedSource{tables: map[string]*database.TableSchema{}}
	events := []database.Event{source.event("a has *id integer"), source.event("a becomes b")}
	stored := fixture.Read(t, "testdata/resync.state", func() ([]byte, error) {
		h := openResyncing(t, resyncFile, ResyncAll)
		h.Do(operatortest.Records(0, flow.MinTime, events...)...)
		return h.Snapshot().Bytes(), nil
	})
	d := define(t, resyncFile)
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return storedConverter{&converter{definition: d}, stored} }})
	if requests := d.renames.list(); len(requests) != 1 || requests[0].Table.Name != "b" {
		t.Errorf("the requested copies are %v", requests)
	}
	if got := replacedTables(h, source, "c"); got != "c" {
		t.Errorf("the restored job replaces %q", got)
	}
}

// The fixtures are from the middle of a later copy. Only they have its row 1x, while the test's own copy has read another row.
func TestCorrectionFixtures(t *testing.T) {
	copying := func(row string) *correctedTopic {
		c := newCorrectedTopic(t, "", false)
		c.d.sink.(*kafkaSink).source = "fixture"
		for step := range strings.SplitSeq("restore; t has *id integer, v text; t reads 1|a; t reads 2|b; t ends; t reload; t reads "+row, "; ") {
			c.do(step)
		}
		storetest.Must(t, c.writer.repairs.Drain())
		return c
	}
	converted := fixture.Read(t, "testdata/later-copy.state", func() ([]byte, error) { return copying("1|x").harness.Snapshot().Bytes(), nil })
	written := fixture.Read(t, "testdata/later-copy-writer.json", func() ([]byte, error) {
		states, err := copying("1|x").writer.Snapshot()
		storetest.Must(t, err)
		return json.Marshal(states)
	})
	c := copying("1|other")
	own := c.writer.repairs.State()
	var states [][]byte
	storetest.Must(t, errors.Join(json.Unmarshal(written, &states), c.writer.Close()))
	// The state must have the ID of this broker's topic, or else the topic counts as deleted.
	topicID := regexp.MustCompile(`"cluster":"kfake","id":"[^"]*"`)
	for i := range states {
		states[i] = topicID.ReplaceAllLiteral(states[i], topicID.Find(own))
	}
	c.setup = operatortest.Setup{New: func() operators.Operator {
		c.converter = &converter{definition: c.d}
		return storedConverter{c.converter, converted}
	}}
	c.messages = nil
	c.open(states)
	for _, step := range []string{"t reads 3|c", "t ends", "finish"} {
		c.do(step)
	}
	var got []string
	for _, m := range c.messages {
		before, after := rowsOfMessage(t, m.Value)
		got = append(got, before+">"+after)
	}
	slices.Sort(got)
	if want := []string{"1a>1x", "2b>", ">3c"}; !slices.Equal(got, want) {
		t.Errorf("the corrections are %q, want %q", got, want)
	}
}
