package jobgraph

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// About describes a node for the web UI. It is not part of the fingerprint.
type About struct {
	// Title says what the node does; "" if that is not worth showing.
	Title string
	// Reads and Writes name a table as catalog.database.table; "" for none.
	Reads, Writes string
}

// Tables returns the tables that the job reads, and those that it writes, sorted.
func (j *JobGraph) Tables() (read, written []string) {
	for _, n := range j.graph.Nodes {
		if n.About.Reads != "" {
			read = append(read, n.About.Reads)
		}
		if n.About.Writes != "" {
			written = append(written, n.About.Writes)
		}
	}
	slices.Sort(read)
	slices.Sort(written)
	return slices.Compact(read), slices.Compact(written)
}

// Titles returns the titles of the nodes of each vertex, in the order of its chain.
func (j *JobGraph) Titles() map[flow.VertexID][]string {
	byUID, titles := map[string]string{}, map[flow.VertexID][]string{}
	for _, n := range j.graph.Nodes {
		byUID[n.UID] = n.About.Title
	}
	for _, v := range j.Vertices {
		for _, uid := range v.UIDs() {
			if byUID[uid] != "" {
				titles[v.ID] = append(titles[v.ID], byUID[uid])
			}
		}
	}
	return titles
}
