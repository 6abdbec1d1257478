package cli

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
)

func TestCompareState(t *testing.T) {
	of := func(nodes ...jobgraph.NodeDescription) *jobgraph.Description {
		return &jobgraph.Description{Nodes: nodes}
	}
	c := compareState(
		of(jobgraph.NodeDescription{UID: "a", Name: "source"}, jobgraph.NodeDescription{UID: "b", Name: "sum", State: "int"}, jobgraph.NodeDescription{UID: "c", Name: "old"}),
		of(jobgraph.NodeDescription{UID: "a", Name: "source"}, jobgraph.NodeDescription{UID: "b", Name: "sum", State: "float"}, jobgraph.NodeDescription{UID: "d", Name: "new"}))
	got := strings.Join([]string{none(c.kept), none(c.changed), none(c.lost), none(c.added)}, "; ")
	if want := "a (source); b (sum): int, now float; c (old); d (new)"; got != want {
		t.Errorf("%s, expected %s", got, want)
	}
}

// Types that can be converted are told, others are refused, and a step without state loses none.
func TestCompareTypes(t *testing.T) {
	of := func(filter, sum, top string) *jobgraph.Description {
		return &jobgraph.Description{Nodes: []jobgraph.NodeDescription{
			{UID: filter, Kind: "filter"}, {UID: "a", Name: "sum", State: "w1:string → w1:" + sum}, {UID: "b", Name: "top", State: "top 3 w1:int64 → w1:" + top},
		}}
	}
	c := compareState(of("old", "struct{N int64}", "struct{N int64}"), of("new", "struct{N int64;Max int64}", "struct{N string}"))
	got := strings.Join([]string{none(c.kept), none(c.changed), none(c.lost), none(c.added), none(c.refused)}, "; ")
	if want := "a (sum); a (sum): value.Max is new and begins as zero; none; none; b (top): value.N was int64 and is string\n"; !strings.HasPrefix(got, want) {
		t.Errorf("%s, expected %s", got, want)
	}
}
