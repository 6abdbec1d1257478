package jobgraph_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

type (
	zone  int32
	line  struct{ SKU string }
	order struct {
		ID    int64
		At    time.Time
		Zone  zone
		Lines []line
		Notes map[string]*line `msgpack:"n,omitempty"`
		Next  *order
		_     [4]byte
		Point struct{ X, Y float64 }
	}
)

const orderLayout = `jobgraph_test.order struct{ID int64;At time.Time;Zone jobgraph_test.zone;Lines []jobgraph_test.line;` +
	`Notes map[string]*jobgraph_test.line "n";Next *jobgraph_test.order;Point struct{X float64;Y float64}}, ` +
	`time.Time, jobgraph_test.zone int32, jobgraph_test.line struct{SKU string}`

// TestLayout is golden: what a layout says may only change with the fingerprint of every job.
func TestLayout(t *testing.T) {
	for want, typ := range map[string]reflect.Type{
		orderLayout:         reflect.TypeFor[order](),
		"int64":             reflect.TypeFor[int64](),
		"map[string][2]int": reflect.TypeFor[map[string][2]int](),
		"[]jobgraph_test.line, jobgraph_test.line struct{SKU string}": reflect.TypeFor[[]line](),
		"struct{A int;B string}": reflect.TypeFor[struct {
			A int
			B string
		}](),
		"jobgraph_test.zone int32": reflect.TypeFor[zone](),
		"interface {}":             reflect.TypeFor[any](),
	} {
		if got := jobgraph.LayoutOf(typ).String(); got != want {
			t.Errorf("layout of %v is\n  %s\nwant\n  %s", typ, got, want)
		}
	}
}

// described is a graph of two steps with records of T between them.
func described(t *testing.T, record reflect.Type, parallelism int, change func(a, b *jobgraph.Node)) *jobgraph.Description {
	t.Helper()
	g := &jobgraph.Graph{Name: "shop"}
	a, b := node(g, "orders", 0), node(g, "totals", 0)
	if change != nil {
		change(a, b)
	}
	edge(g, a, b, operators.Hash).Record = jobgraph.Record{Layout: jobgraph.LayoutOf(record), Format: "w1:x"}
	j := job(t, g, jobgraph.Options{Parallelism: parallelism})
	d, err := j.Describe()
	if err != nil {
		t.Fatal(err)
	}
	if d.Fingerprint() != j.Fingerprint {
		t.Errorf("the description has fingerprint %s, the job %s", d.Fingerprint(), j.Fingerprint)
	}
	return d
}

func TestDescriptionIsGolden(t *testing.T) {
	d := described(t, reflect.TypeFor[line](), 1, nil)
	want := `job "shop"
node 0 "orders" "filter" "" max 128
node 1 "totals" "filter" "" max 128
edge 0.0 1.0 HASH record "jobgraph_test.line struct{SKU string}" codec "w1:x"
`
	if d.String() != want {
		t.Errorf("got\n%s\nwant\n%s", d, want)
	}
}

func TestDifferences(t *testing.T) {
	type inner struct{ Zone int32 }
	type innerToo struct{ Zone string }
	type old struct {
		ID   int64
		Gone bool
		In   []inner
	}
	type fresh struct {
		ID   string
		In   []innerToo
		More int
	}
	base := described(t, reflect.TypeFor[old](), 2, nil)
	for _, c := range []struct {
		name  string
		other *jobgraph.Description
		same  bool // the fingerprint
		want  []string
	}{
		{"nothing", described(t, reflect.TypeFor[old](), 2, nil), true, nil},
		{"parallelism", described(t, reflect.TypeFor[old](), 4, nil), true, []string{
			"operator orders: parallelism 2 vs 4", "operator totals: parallelism 2 vs 4"}},
		{"name and state", described(t, reflect.TypeFor[old](), 2, func(a, b *jobgraph.Node) { a.Name, b.Format = "sales", "sum" }), false, []string{
			"operator orders: name orders vs sales", "operator totals: state none vs sum"}},
		{"another UID", described(t, reflect.TypeFor[old](), 2, func(_, b *jobgraph.Node) { b.UID = "x" }), false,
			[]string{"operator totals: UID totals vs x"}},
		{"another step", described(t, reflect.TypeFor[old](), 2, func(_, b *jobgraph.Node) { b.UID, b.Name = "x", "x" }), false, []string{
			"operator totals (filter, UID totals): only on node-a", "operator x (filter, UID x): only on node-b"}},
		{"records", described(t, reflect.TypeFor[fresh](), 2, nil), false, []string{
			"edge orders → totals: record type differs: jobgraph_test.old vs jobgraph_test.fresh",
			"edge orders → totals: record type differs: field ID int64 vs string",
			"edge orders → totals: record type differs: field Gone bool vs none",
			"edge orders → totals: record type differs: field In []jobgraph_test.inner vs []jobgraph_test.innerToo",
			"edge orders → totals: record type differs: field In jobgraph_test.inner vs jobgraph_test.innerToo",
			"edge orders → totals: record type differs: field In.Zone int32 vs string",
			"edge orders → totals: record type differs: field More none vs int"}},
		{"none", nil, false, []string{"node-b gave no description of its graph"}},
		{"damaged", &jobgraph.Description{Edges: []*jobgraph.EdgeDescription{{From: 7}}}, false, []string{
			"the description of node-b's graph is damaged: an edge leads to an operator that it does not have"}},
	} {
		got := jobgraph.Differences("node-a", base, "node-b", c.other)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n  %s\nwant\n  %s", c.name, strings.Join(got, "\n  "), strings.Join(c.want, "\n  "))
		}
		if c.other != nil && (c.other.Fingerprint() == base.Fingerprint()) != c.same {
			t.Errorf("%s: fingerprints %s and %s, want the same: %v", c.name, base.Fingerprint(), c.other.Fingerprint(), c.same)
		}
	}
}

// TestRescale: another parallelism, the same state.
func TestRescale(t *testing.T) {
	g := &jobgraph.Graph{Name: "rescale"}
	a, b, c := node(g, "a", 0), node(g, "b", 3), node(g, "c", 1)
	b.MaxParallelism, c.Fixed = 8, true
	edge(g, a, b, operators.Hash)
	edge(g, b, c, operators.Hash)
	j := job(t, g, jobgraph.Options{Parallelism: 2, NoChaining: true})
	for _, want := range []struct {
		to    int
		all   bool
		sizes []int
	}{{5, false, []int{5, 3, 1}}, {5, true, []int{5, 5, 1}}, {1, true, []int{1, 1, 1}}, {100, false, []int{100, 3, 1}}} {
		k, err := j.Rescale(want.to, want.all)
		if err != nil {
			t.Fatal(err)
		}
		var sizes []int
		for i, v := range k.Vertices {
			sizes = append(sizes, v.Parallelism)
			if v.MaxParallelism != j.Vertices[i].MaxParallelism || !slices.Equal(v.UIDs(), j.Vertices[i].UIDs()) {
				t.Errorf("%s has %d key groups and UIDs %v at %d", v.Name, v.MaxParallelism, v.UIDs(), want.to)
			}
		}
		if !slices.Equal(sizes, want.sizes) || k.Fingerprint != j.Fingerprint {
			t.Errorf("rescaled to %d: %v with %s, want %v with %s", want.to, sizes, k.Fingerprint, want.sizes, j.Fingerprint)
		}
	}
	for _, refused := range []struct {
		to   int
		want string
	}{
		{9, "job rescale cannot be rescaled to a parallelism of 9: b: parallelism 9 is above its maximum of 8"},
		{0, "job rescale: parallelism 0: it must be at least 1"},
	} {
		if _, err := j.Rescale(refused.to, true); err == nil || !strings.Contains(err.Error(), refused.want) {
			t.Errorf("Rescale says %v, want %q", err, refused.want)
		}
	}
}
