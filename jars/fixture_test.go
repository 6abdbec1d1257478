package jars

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
)

// The encoder of release 0.5 wrote both fixtures. That of version 2 has only the fields of release 0.4.
func TestPlanFixtures(t *testing.T) {
	digest := strings.Repeat("0", 64)
	for version, key := range map[int]string{2: "", 3: "00ff"} {
		want := &plan{
			Version: version, Release: "1.20",
			Jar: File{Path: "job.jar", Digest: digest, Size: 900}, Graph: File{Path: "graph.zip", Digest: digest, Size: 70, Secret: key},
			Vertices: []vertex{
				{UID: "a", Name: "orders", MaxParallelism: 128, Source: true},
				{UID: "b", Name: "sums", Parallelism: 2, MaxParallelism: 128, Sink: true, Keyed: []string{"b"}},
			},
			Edges: []edge{{To: 1, Strategy: "HASH"}},
		}
		got, err := parsePlan(string(fixture.Read(t, fmt.Sprintf("testdata/plan-v%d.json", version), want.encode)))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}
