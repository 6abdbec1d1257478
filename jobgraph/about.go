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
	byUID, titles := map[string]string{}, map[flow.VertexID][]string{}
	for _, n := range j.graph.Nodes {
		if !n.About.Minor {
			byUID[n.UID] = n.About.Title
		}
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
