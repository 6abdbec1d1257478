package pipeline

import (
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
)

// TestScenarios runs testdata/scenarios.txt, which explains its form.
func TestScenarios(t *testing.T) {
	all, err := os.ReadFile("testdata/scenarios.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range strings.Split(string(all), "\n== ")[1:] {
		name, scenario, _ := strings.Cut(scenario, "\n")
		t.Run(name, func(t *testing.T) {
			var file, script, want []string
			for line := range strings.SplitSeq(scenario, "\n") {
				if step, ok := strings.CutPrefix(line, "< "); ok {
					script = append(script, step)
				} else if result, ok := strings.CutPrefix(line, "> "); ok {
					want = append(want, result)
				} else {
					file = append(file, line)
				}
			}
			got := runScenario(t, strings.Join(file, "\n"), script)
			matches := func(got, want string) bool {
				return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*") + "$").MatchString(got)
			}
			if !slices.EqualFunc(got, want, matches) {
				t.Errorf("got\n> %s", strings.Join(got, "\n> "))
			}
		})
	}
}

// scriptedSource turns the steps of a scenario into events.
type scriptedSource struct {
	tables map[string]*database.TableSchema
	lastID int
}

func scriptedRow(text string) (values []*string, whole bool) {
	if text == "" {
		return nil, false
	}
	for v := range strings.SplitSeq(text, "|") {
		values = append(values, map[bool]*string{true: &v}[v != "null" && v != "?"])
	}
	return values, !strings.Contains(text, "?")
}

func (s *scriptedSource) event(step string) database.Event {
	name, step, _ := strings.Cut(step, " ")
	verb, rest, _ := strings.Cut(step, " ")
	e := database.Event{Table: s.tables[name], Time: 7, Replaces: verb == "reads", Kind: map[string]database.EventKind{
		"has": database.EventSchema, "becomes": database.EventSchema, "+": database.EventInsert, "reads": database.EventRead,
		"-": database.EventDelete, "~": database.EventUpdate, "truncate": database.EventTruncate, "reload": database.EventReload,
		"drop": database.EventDrop, "leaves": database.EventDrop, "rewritten": database.EventReload, "repeats": database.EventRead,
		"ends": database.EventSnapshotEnd, "consistent": database.EventConsistent,
	}[verb], Gone: verb == "drop", Repeats: verb == "rewritten" || verb == "repeats"}
	switch verb {
	case "has":
		e.Previous, e.Table = e.Table, s.declare(name, rest)
		s.tables[name] = e.Table
	case "becomes":
		e.Previous, e.Table = e.Table, new(*e.Table)
		e.Table.Name, s.tables[rest] = rest, e.Table
	case "reload":
		e.Group = rest
	case "+", "reads", "repeats":
		e.Values, _ = scriptedRow(rest)
	case "-":
		e.Before, e.Whole = scriptedRow(rest)
	case "~":
		before, after, _ := strings.Cut(rest, "->")
		e.Before, e.Whole = scriptedRow(strings.TrimSpace(before))
		e.Values, _ = scriptedRow(strings.TrimSpace(after))
	}
	return e
}

func (s *scriptedSource) declare(name, columns string) *database.TableSchema {
	s.lastID++
	table, before := &database.TableSchema{TableName: database.TableName{Schema: "public", Name: name}, ID: uint64(s.lastID)}, s.tables[name]
	if before != nil {
		table.ID = before.ID
	}
	for i, declared := range strings.Split(columns, ", ") {
		s.lastID++
		c := database.ColumnSchema{ID: s.lastID}
		c.Name, c.Type, _ = strings.Cut(declared, " ")
		if c.Name, c.NotNull = strings.CutPrefix(c.Name, "*"); c.NotNull {
			table.Key = append(table.Key, i)
		}
		earlier := c.Name
		if name, was, renamed := strings.Cut(c.Name, "="); renamed {
			c.Name, earlier = name, was
		}
		for j := 0; before != nil && j < len(before.Columns); j++ {
			if before.Columns[j].Name == earlier {
				c.ID = before.Columns[j].ID
			}
		}
		table.Columns = append(table.Columns, c)
	}
	return table
}

var shortEvents = strings.NewReplacer("DataChangeEvent{tableId=", "", "Event{tableId=", " ", "public.", "", ", meta=()}", "", "`", "",
	", before=[], after=", " ", ", after=[]", "", ", before=", " ", ", after=", " ", ", op=", " ", ", schema=columns=", " ",
	", options=()}", "", ", addedColumns=[ColumnWithPosition{column=", " ", ", position=LAST, existedColumnName=null}]}", "")

// runScenario passes events through a converter and the sink "values", which it restores from its state at "restart".
func runScenario(t *testing.T, file string, script []string) []string {
	if !strings.Contains(file, "sink:") {
		file += "\nsink: {type: values}"
	}
	p, err := Parse("p.yaml", strings.Replace(onlySource, "source:\n", "source:\n  metadata.list: op_ts\n", 1)+file)
	if err != nil {
		return []string{"refused " + err.Error()}
	}
	d, _ := p.define(func(string) (string, error) { return "", nil })
	var out strings.Builder
	for _, warning := range p.Ignored() {
		out.WriteString("warning " + warning + "\n")
	}
	sink, ctx := d.sink.(valuesSink), connectors.WriterContext{Log: slog.New(slog.DiscardHandler)}
	sink.out = &out
	w, _ := sink.Writer(ctx, nil)
	c, source, reported := &converter{definition: d}, scriptedSource{tables: map[string]*database.TableSchema{}}, map[string]bool{}
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return c }})
	for _, step := range script {
		states, _ := w.Snapshot()
		if step == "restart" {
			w, err = sink.Writer(ctx, states)
		} else {
			err = h.Fails(func() { operatortest.Push(h, 0, source.event(step), flow.MinTime); c.Flush() })
		}
		for _, b := range operatortest.Take[replica.Batch](h, 0) {
			if err == nil {
				err = w.Write(&b, flow.MinTime)
			}
		}
		if w.Close(); err != nil {
			out.WriteString("fails " + err.Error() + "\n")
			break
		}
		states, _ = w.Snapshot()
		for _, state := range append(states, c.stops.States()...) {
			stops, _ := replica.DecodeStops(state)
			for _, stop := range stops {
				if !reported[stop.Reason] {
					reported[stop.Reason] = true
					out.WriteString("stops " + stop.Reason + "\n")
				}
			}
		}
	}
	return strings.Split(strings.TrimSpace(shortEvents.Replace(out.String())), "\n")
}
