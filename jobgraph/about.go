package jobgraph

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// About describes a node in the terms of its SQL query. It is not part of the fingerprint.
type About struct {
	// Title replaces the node's name wherever people read it: see titles.go. It is "" if the user has chosen that name.
	Title string
	// Minor leaves the title out of the name of a vertex that has other operators.
	Minor bool
	// Part is the materialized table that the node helps to compute, in a job that several can share.
	Part string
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
	return j.byVertex(func(a About) string {
		if a.Minor {
			return ""
		}
		return a.Title
	})
}

// Writes returns the tables that each vertex writes.
func (j *JobGraph) Writes() map[flow.VertexID][]string {
	return j.byVertex(func(a About) string { return a.Writes })
}

// byVertex lists a text for the nodes of each vertex, except for empty ones.
func (j *JobGraph) byVertex(text func(About) string) map[flow.VertexID][]string {
	byUID, all := map[string]string{}, map[flow.VertexID][]string{}
	for _, n := range j.graph.Nodes {
		byUID[n.UID] = text(n.About)
	}
	for _, v := range j.Vertices {
		for _, uid := range v.UIDs() {
			if byUID[uid] != "" {
				all[v.ID] = append(all[v.ID], byUID[uid])
			}
		}
	}
	return all
}
