package checkpoint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/jobgraph"
)

// Earlier releases refuse a manifest with a new field, so the name of a vertex carries the titles of its operators.

const titleSeparator = " → "

// storedName is the VertexState.Name of v.
func (v *PlanVertex) storedName() string {
	return cmp.Or(strings.Join(v.Titles, titleSeparator), v.Name)
}

// Title is the display name of an operator of v. It is the name of v if that does not list each operator, as in the long chains of
// earlier releases.
func (v *VertexState) Title(uid string) string {
	titles, i := strings.Split(v.Name, titleSeparator), slices.Index(v.UIDs, uid)
	if i < 0 || len(titles) != len(v.UIDs) || slices.Contains(titles, "…") {
		return v.Name
	}
	return titles[i]
}

// titled names an operator in an error.
func titled(uid, title string) string {
	if title == "" || title == uid {
		return fmt.Sprintf("%q", uid)
	}
	return fmt.Sprintf("%q (%s)", uid, title)
}

// listStored names operators of m.
func listStored(m *Manifest, uids []string) string {
	var all []string
	for _, uid := range uids {
		all = append(all, titled(uid, m.Operator(uid).Title(uid)))
	}
	return strings.Join(all, ", ")
}

// listPlanned names operators of a job, whose vertices are given by UID.
func listPlanned(vertices map[string]*jobgraph.Vertex, uids []string) string {
	var all []string
	for _, uid := range uids {
		v := vertices[uid]
		title := v.Name
		if i := slices.Index(v.UIDs(), uid); i >= 0 {
			title = v.Steps[i].Name
		}
		all = append(all, titled(uid, title))
	}
	return strings.Join(all, ", ")
}
