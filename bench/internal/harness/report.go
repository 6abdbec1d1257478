package harness

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
)

// Cell identifies a figure.
type Cell struct {
	Table  string `json:"table"`
	Row    string `json:"row"`
	Column string `json:"column"`
}

// Figure is one measured value.
type Figure struct {
	Cell
	Value
	// Run is the ID of the run that measured it, or "" if none has yet.
	Run string `json:"run,omitempty"`
}

// Figures are the cells of some tables. Tables, rows and columns are in the order of their first figures.
type Figures []Figure

// Find returns the value of a cell.
func (fs Figures) Find(table, row, column string) (Value, bool) {
	if i := fs.index(Cell{table, row, column}); i >= 0 {
		return fs[i].Value, true
	}
	return Value{}, false
}

func (fs Figures) index(c Cell) int {
	return slices.IndexFunc(fs, func(f Figure) bool { return f.Cell == c })
}

// put replaces the figure of the same cell, or appends f.
func (fs *Figures) put(f Figure) {
	if i := fs.index(f.Cell); i >= 0 {
		(*fs)[i] = f
	} else {
		*fs = append(*fs, f)
	}
}

func (fs Figures) where(keep func(Figure) bool) Figures {
	return slices.DeleteFunc(slices.Clone(fs), func(f Figure) bool { return !keep(f) })
}

func (fs Figures) table(name string) Figures {
	return fs.where(func(f Figure) bool { return f.Table == name })
}

// byRun groups the figures by the run that measured them.
func (fs Figures) byRun() (runs []Figures) {
	for _, id := range fs.distinct(func(f Figure) string { return f.Run }) {
		runs = append(runs, fs.where(func(f Figure) bool { return f.Run == id }))
	}
	return runs
}

func (fs Figures) distinct(of func(Figure) string) (all []string) {
	for _, f := range fs {
		if !slices.Contains(all, of(f)) {
			all = append(all, of(f))
		}
	}
	return all
}

func (fs Figures) rows() []string    { return fs.distinct(func(f Figure) string { return f.Row }) }
func (fs Figures) columns() []string { return fs.distinct(func(f Figure) string { return f.Column }) }

// markdown prints the figures of one table, with tab before each bar. A goal is in the heading if the whole column has it.
func (fs Figures) markdown(tab string) string {
	var b strings.Builder
	line := func(cells []string) { b.WriteString("| " + strings.Join(cells, " "+tab+"| ") + " " + tab + "|\n") }
	columns, head, inHead := fs.columns(), []string{""}, map[string]bool{}
	for _, c := range columns {
		goals := fs.where(func(f Figure) bool { return f.Column == c }).distinct(Figure.goal)
		if inHead[c] = len(goals) == 1; inHead[c] {
			c += goals[0]
		}
		head = append(head, c)
	}
	line(head)
	line(slices.Repeat([]string{"---"}, len(head)))
	for _, row := range fs.rows() {
		cells := append([]string{row}, make([]string, len(columns))...)
		for i, c := range columns {
			if v, ok := fs.Find(fs[0].Table, row, c); ok && inHead[c] {
				cells[1+i] = v.String()
			} else if ok {
				cells[1+i] = v.String() + v.goal()
			}
		}
		line(cells)
	}
	return b.String()
}

// Report collects the figures of one run. The zero Report records nothing.
type Report struct {
	Run
	Figures Figures
	root    string // of the repository, if the run is recorded
}

// Table returns a function that adds a row to a table, with a value for each column.
func (r *Report) Table(name string, columns ...string) func(row string, values ...Value) {
	return func(row string, values ...Value) {
		for i, v := range values {
			r.Add(name, row, columns[i], v)
		}
	}
}

// Add sets one cell, unless v is empty.
func (r *Report) Add(table, row, column string, v Value) {
	if v.Unit != "" || v.Absent != "" {
		r.Figures.put(Figure{Cell: Cell{table, row, column}, Value: v})
	}
}

// Notef adds a sentence to the conditions of the run.
func (r *Report) Notef(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.Conditions, note) {
		r.Conditions = append(r.Conditions, note)
	}
}

// String is the tables, aligned for a terminal, and the conditions. It is empty without figures.
func (r *Report) String() string {
	if len(r.Figures) == 0 {
		return ""
	}
	var b strings.Builder
	for _, name := range r.Figures.distinct(func(f Figure) string { return f.Table }) {
		w := tabwriter.NewWriter(&b, 0, 0, 0, ' ', 0)
		fmt.Fprintf(w, "\n%s\n\n%s", name, r.Figures.table(name).markdown("\t"))
		_ = w.Flush() // a Builder cannot fail
	}
	missed := r.Figures.where(Figure.Missed)
	return fmt.Sprintf("%s\n%s.\n%s\nMissed goals, in bold: %d.\n", &b, r.Machine, strings.Join(r.Conditions, "\n"), len(missed))
}
