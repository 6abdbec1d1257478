package catalog

import (
	"fmt"
	"reflect"
	"testing"
)

func memberOf(t *testing.T, members int) *Entry {
	e, err := readEntry([]string{"c", "d", "t"}, "CREATE TABLE t (n INT) WITH ('connector' = 'materialized', 'freshness' = '1s') AS SELECT 1")
	if err != nil {
		t.Fatal(err)
	}
	d := &Dataflow{ID: "flow", Jobs: []string{"job"}}
	for i := range members {
		d.Members = append(d.Members, Member{Name: fmt.Sprint("c.d.t", i), Scope: fmt.Sprint(i, "/")})
	}
	return e.With(Materialized{Dataflow: d})
}

func rewritten(t *testing.T, e *Entry) *Entry {
	read, err := readEntry(e.Path, e.With(*e.Materialized).Text)
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func TestMembersAreDecodedOnce(t *testing.T) {
	small, large := memberOf(t, 1), memberOf(t, 300)
	few, many := testing.AllocsPerRun(20, func() { rewritten(t, small) }), testing.AllocsPerRun(20, func() { rewritten(t, large) })
	if many > few+100 {
		t.Errorf("an entry takes %v allocations with one member, and %v with 300", few, many)
	}
}

func TestEntriesShareNoDataflow(t *testing.T) {
	for name, change := range map[string]func(*Dataflow){
		"member": func(d *Dataflow) { d.Members[1].Filled = true },
		"job":    func(d *Dataflow) { d.Jobs[0] = "other" },
		"flag":   func(d *Dataflow) { d.Frozen = true },
	} {
		original := memberOf(t, 2)
		changed := rewritten(t, original)
		change(changed.Materialized.Dataflow)
		for _, e := range []*Entry{changed, original} {
			got, want := rewritten(t, e).Materialized.Dataflow, e.Materialized.Dataflow
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		}
	}
}
