package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// defaultPlace precedes the full name of a table in SQL's default database.
	defaultPlace = "default_catalog.default_database."
	// insertJobPrefix begins the name of a SQL job that its user has not named.
	insertJobPrefix = "insert-into_"
	// maxTitleTables is the most tables that the title of a job lists.
	maxTitleTables = 3
)

// Unqualified removes SQL's default catalog and database from the names in a text.
func Unqualified(text string) string { return strings.ReplaceAll(text, defaultPlace, "") }

// InsertedTables returns the tables after which a job of INSERT statements is named, unqualified; nil for another name.
func InsertedTables(job string) []string {
	tables, generated := strings.CutPrefix(job, insertJobPrefix)
	if !generated {
		return nil
	}
	return strings.Split(strings.TrimPrefix(tables, defaultPlace), "-"+defaultPlace)
}

// JobTitle is what people call a job: its name, unless SQL has generated that. tables are the materialized tables that it
// refreshes, if they are known.
func JobTitle(name string, tables []string) string {
	first, ofTables := strings.CutPrefix(name, TableJobPrefix)
	switch inserted := InsertedTables(name); {
	case inserted != nil:
		return "insert into " + titleList(inserted)
	case !ofTables:
		return name
	case len(tables) == 0:
		return "table " + Unqualified(first)
	case len(tables) == 1:
		return "table " + Unqualified(tables[0])
	}
	tables = slices.Sorted(slices.Values(tables))
	if i := slices.Index(tables, first); i > 0 { // so the title begins the same while tables are added
		tables = slices.Insert(slices.Delete(tables, i, i+1), 0, first)
	}
	return "tables " + Unqualified(titleList(tables))
}

func titleList(names []string) string {
	if len(names) > maxTitleTables {
		return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
	}
	return strings.Join(names, ", ")
}

// Titled returns a copy of the job in which vertices, operators and failed subtasks have their titles as names. Text for
// people is made from it. A node of release 0.5 sends no titles, and the names then stay.
func (j *Job) Titled() *Job {
	titled := *j
	titled.Vertices, titled.Failures = slices.Clone(j.Vertices), slices.Clone(j.Failures)
	for i := range titled.Vertices {
		v := &titled.Vertices[i]
		v.Name, v.Operators = cmp.Or(v.Title, v.Name), slices.Clone(v.Operators)
		titles := map[string]string{}
		for k := range v.Operators {
			o := &v.Operators[k]
			titles[o.Name] = o.Title
			o.Name = cmp.Or(o.Title, o.Name)
		}
		v.Subtasks = slices.Clone(v.Subtasks)
		for k := range v.Subtasks {
			waits := slices.Clone(v.Subtasks[k].Waits)
			for n := range waits {
				waits[n].Step = cmp.Or(titles[waits[n].Step], waits[n].Step)
			}
			costly := slices.Clone(v.Subtasks[k].CostlyKeys)
			for n := range costly {
				costly[n].Operator = cmp.Or(titles[costly[n].Operator], costly[n].Operator)
			}
			v.Subtasks[k].Waits, v.Subtasks[k].CostlyKeys = waits, costly
		}
	}
	for i := range titled.Failures {
		f := &titled.Failures[i]
		f.Task = cmp.Or(f.TaskTitle, f.Task)
	}
	return &titled
}
