package settings

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// Value is the effective value of one setting.
type Value struct {
	Key    string
	Value  string // empty: none
	Source Source
	Doc    string
}

// Values lists all settings, in the order of Keys.
func (s *Settings) Values() []Value {
	var all []Value
	for _, r := range rows() {
		all = append(all, Value{r.name, r.field.show(s), s.source(r.name), r.doc})
	}
	return append(all, s.reporterValues()...)
}

// PrintOptions configures Print.
type PrintOptions struct {
	// All includes settings that have their default value, and adds descriptions.
	All bool
	// JSON selects JSON output.
	JSON bool
	// Table, if it is set, draws the header and the rows in place of plain columns.
	Table func(rows [][]string) string
}

// Print prints the effective settings and the source of each.
func (s *Settings) Print(w io.Writer, o PrintOptions) error {
	var shown []Value
	defaulted := 0
	for _, v := range s.Values() {
		if o.All || v.Source.Kind > Derived {
			shown = append(shown, v)
		} else {
			defaulted++
		}
	}
	if o.JSON {
		return printJSON(w, shown)
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	columns := []string{"KEY", "VALUE", "SOURCE"}
	if o.All {
		columns = append(columns, "MEANING")
	}
	rows := [][]string{columns}
	for _, v := range shown {
		cells := []string{v.Key, printable(v.Value), printable(v.Source.String())}
		if o.All {
			cells = append(cells, v.Doc)
		}
		rows = append(rows, cells)
	}
	if o.Table != nil {
		fmt.Fprint(t, o.Table(rows))
	} else {
		for _, cells := range rows {
			fmt.Fprintln(t, strings.Join(cells, "\t"))
		}
	}
	if !o.All {
		fmt.Fprintf(t, "%d more have their defaults: --all shows them\n", defaulted)
	}
	for _, i := range s.ignored {
		fmt.Fprintln(t, i)
	}
	return t.Flush()
}

// printable is v without what would break a table.
func printable(v string) string {
	if v == "" {
		return "-"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return '?'
		}
		return r
	}, v)
}

func printJSON(w io.Writer, values []Value) error {
	type line struct {
		Key    string `json:"key"`
		Value  string `json:"value"`
		Source string `json:"source"`
		Where  string `json:"where,omitempty"`
		Doc    string `json:"doc"`
	}
	lines := []line{}
	for _, v := range values {
		lines = append(lines, line{v.Key, v.Value, v.Source.Kind.String(), v.Source.Where, v.Doc})
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(lines)
}

// Markdown returns the reference table of all settings.
func Markdown() string {
	var b strings.Builder
	group := ""
	for _, k := range Keys() {
		if k.Group != group {
			group = k.Group
			fmt.Fprintf(&b, "\n## %s\n\n| key | default | what |\n|---|---|---|\n", group)
		}
		byDefault := k.Default
		if r := rowOf(k.Name); r.derived == "" {
			byDefault = "`" + k.Default + "`"
		}
		if k.Live {
			k.Doc += " **Live.**"
		}
		fmt.Fprintf(&b, "| `%s`<br>`%s` | %s | %s <br>*%s* |\n", k.Name, k.Env, cell(byDefault), cell(k.Doc), cell(k.Allowed))
	}
	return b.String()
}

func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
