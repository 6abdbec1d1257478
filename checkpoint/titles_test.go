package checkpoint

import (
	"fmt"
	"strings"
	"testing"
)

func TestErrorsHaveTheTitlesOfOperators(t *testing.T) {
	planned := PlanVertex{Name: "short", Titles: []string{"read t", "aggregate by k", "write u"}}
	for name, want := range map[string]string{
		planned.storedName(): "aggregate by k", "a → … → c": "a → … → c", "a → b → c → d": "a → b → c → d",
	} {
		m, g := &Manifest{Vertices: []VertexState{{Name: name, UIDs: []string{"x", "y", "z"}}}}, graph("x,new,z/1")
		g.Vertices[0].Steps[1].Name = "rank"
		_, err := Assign(m, "", g, nil, false)
		if !strings.Contains(fmt.Sprint(err), `"y" (`+want+`), which the job does not have (new in the job: "new" (rank))`) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
