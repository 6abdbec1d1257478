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

func TestOnlyTheSameMirrorHasTheSameOwner(t *testing.T) {
	const file = resyncFile + "pipeline: {schema.change.behavior: evolve}\n"
	owner := func(text string) string {
		source := &scriptedSource{tables: map[string]*database.TableSchema{}}
		m, err := define(t, text).tableOf(source.event("a has *id integer").Table, nil)
		if err != nil {
			t.Fatal(err)
		}
		return m.Owner
	}
	const stored = "ad792f8043d5b3a998048ed55b6c6a79"
	for text, same := range map[string]bool{
		file: true,
		strings.NewReplacer("username: u", "username: v", "slot.name: s", "slot.name: t").Replace(file): true,
		strings.Replace(file, "hostname: db", "hostname: shard", 1):                                     false,
		strings.Replace(file, "app.", "other.", 1):                                                      false,
		file + "transform: [{source-table: public.a, filter: id > 5}]":                                  false,
	} {
		if got := owner(text); got == "" || (got == stored) != same {
			t.Errorf("the owner is %q for\n%s", got, text)
		}
	}
	if owner(resyncFile) != "" {
		t.Error("an archive has an owner")
	}
}

func TestTheCopyOfARenamedTableIsRequestedUntilItBegins(t *testing.T) {
	source := &scriptedSource{tables: map[string]*database.TableSchema{}}
	h := openResyncing(t, resyncFile, "")
	restoredAfter := func(steps ...string) []database.Recopy {
		for _, step := range steps {
			operatortest.Push(h, 0, source.event(step), flow.MinTime)
		}
		d, from := define(t, resyncFile), []*operatortest.Snapshot{h.Snapshot()}
		h = operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }, Restore: from})
		return d.renames.list()
	}
	first, second := restoredAfter("a has *id integer", "a becomes b", "b becomes c"), restoredAfter()
	if len(first) != 1 || first[0].Table.Name != "c" || len(second) != 1 || second[0].ID != first[0].ID {
		t.Fatalf("the requests are %v, and then %v", first, second)
	}
	if left := restoredAfter("c reload"); len(left) != 0 {
		t.Errorf("the requests are still %v", left)
	}
}
