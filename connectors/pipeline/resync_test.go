package pipeline

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
)

const resyncFile = `source: {type: postgres, hostname: db, username: u, tables: app.public.\.*, slot.name: s}
sink: {type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: /lake}
`

// replacedTables announces tables, and returns those whose snapshots replace their targets.
func replacedTables(h *operatortest.Harness, source *scriptedSource, names ...string) string {
	for _, name := range names {
		operatortest.Push(h, 0, source.event(name+" has *id integer"), flow.MinTime)
	}
	var replaced []string
	for _, b := range operatortest.Take[replica.Batch](h, 0) {
		if b.Requested() {
			replaced = append(replaced, strings.TrimPrefix(b.Table.Source, "public."))
		}
	}
	return strings.Join(replaced, " ")
}

func openResyncing(t *testing.T, file, mode string, restore ...*operatortest.Snapshot) *operatortest.Harness {
	d := define(t, file)
	d.resync = mode
	return operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }, Restore: restore})
}

func TestResyncSparesArchives(t *testing.T) {
	const evolve = "pipeline: {schema.change.behavior: evolve}\n"
	const soft = evolve + "transform: [{source-table: public.a, projection: '*', converter-after-transform: SOFT_DELETE}]\n"
	for _, c := range []struct{ more, mode, want string }{
		{evolve, "", ""},
		{evolve, ResyncMirrors, "a b c"},
		{"", ResyncMirrors, ""},
		{"", ResyncAll, "a b c"},
		{soft, ResyncMirrors, "b c"},
		{soft + "route: [{source-table: 'public.(a|b)', sink-table: public.both}]", ResyncMirrors, "c"},
	} {
		source := &scriptedSource{tables: map[string]*database.TableSchema{}}
		if got := replacedTables(openResyncing(t, resyncFile+c.more, c.mode), source, "a", "b", "c"); got != c.want {
			t.Errorf("%q with the mode %q replaces %q, want %q", c.more, c.mode, got, c.want)
		}
	}
}

func TestResyncOutlastsARestoreAndEndsWithItsSnapshots(t *testing.T) {
	source := &scriptedSource{tables: map[string]*database.TableSchema{}}
	h := openResyncing(t, resyncFile, "", openResyncing(t, resyncFile, ResyncAll).Snapshot())
	if got := replacedTables(h, source, "a"); got != "a" {
		t.Errorf("the restored job replaces %q", got)
	}
	operatortest.Push(h, 0, database.Event{Kind: database.EventConsistent}, flow.MinTime)
	if got := replacedTables(openResyncing(t, resyncFile, ResyncAll, h.Snapshot()), source, "b"); got != "" {
		t.Errorf("after its snapshots the job replaces %q", got)
	}
}
