package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
)

// Start is a START_MODE by which the sources of a materialized table skip their earlier rows.
type Start struct {
	// Mode is the clause's value with its argument, and without RESUME_OR_.
	Mode string `json:"mode"`
	// Time is in milliseconds since 1970. That of FROM_NOW is fixed by the statement.
	Time int64 `json:"time"`
}

const fromNow = "FROM_NOW"

// StartOf returns the Start of a statement that runs now; nil if its sources start as their options say.
func StartOf(st *ast.CreateMaterializedTable, now time.Time) (*Start, error) {
	switch mode := strings.TrimPrefix(st.StartMode, "RESUME_OR_"); {
	case mode == fromNow && st.StartAgo == 0:
		return &Start{mode, now.UnixMilli()}, nil
	case mode == fromNow:
		return &Start{mode + "(" + intervalText(st.StartAgo) + ")", now.Add(-st.StartAgo).UnixMilli()}, nil
	case mode != "FROM_TIMESTAMP":
		return nil, nil
	case st.StartAt > now.UnixMilli():
		return nil, ast.Errorf(st, "the time of START_MODE is in the future: it is read as UTC, unless it has an offset")
	}
	return &Start{"FROM_TIMESTAMP(TIMESTAMP '" + time.UnixMilli(st.StartAt).UTC().Format(time.DateTime+".999") + "')", st.StartAt}, nil
}

// clause is the line of CREATE MATERIALIZED TABLE. s may be nil.
func (s *Start) clause() string {
	if s == nil {
		return ""
	}
	return "\nSTART_MODE = " + s.Mode
}

// SameMode reports whether two statements have asked for the same start. Either may be nil.
func (s *Start) SameMode(other *Start) bool { return s.clause() == other.clause() }

// isStartOption reports whether an option says where a source starts.
func isStartOption(o ast.Option) bool {
	prefixes := []string{"scan.startup.", "source.init.", "scan.stream.initpos"}
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(o.Key, p) })
}

// options returns those that make a table with the given ones start at s; nil if it cannot.
func (s Start) options(given []ast.Option) []ast.Option {
	const mode = "scan.startup.mode"
	switch c := OptionOf(given, "connector"); {
	case strings.EqualFold(OptionOf(given, mode), "snapshot"):
	case s.Mode == fromNow && (c == "postgres-cdc" || c == "mysql-cdc" || c == "mongodb-cdc"): // the database's clock may be behind
		return []ast.Option{{Key: mode, Value: "latest-offset"}}
	case c == "kafka", c == "upsert-kafka", c == "mysql-cdc", c == "mongodb-cdc",
		(c == "rabbitmq" || c == "redis") && OptionOf(given, "stream") != "":
		return []ast.Option{{Key: mode, Value: "timestamp"}, {Key: "scan.startup.timestamp-millis", Value: strconv.FormatInt(s.Time, 10)}}
	case c == "kinesis":
		at := time.UnixMilli(s.Time).UTC().Format("2006-01-02T15:04:05.000Z")
		return []ast.Option{{Key: "source.init.position", Value: "AT_TIMESTAMP"}, {Key: "source.init.timestamp", Value: at}}
	}
	return nil
}

// applyTo returns the options of a table, with s in place of their own start unless it is zero.
func (s Start) applyTo(given []ast.Option) []ast.Option {
	if s == (Start{}) {
		return given
	}
	return append(slices.DeleteFunc(slices.Clone(given), isStartOption), s.options(given)...)
}

// AssignStart sets Input.Start for the sources of a new query. It refuses a stream that cannot start there. Bounded tables that
// cannot, such as dimensions, are read whole.
func (s *Session) AssignStart(m *Materialized, isStream func(table string) bool) error {
	if m.Start == nil {
		return nil
	}
	unused := fmt.Errorf("START_MODE = %s needs a source that can start at a time, such as a topic, and the query has none", m.Start.Mode)
	for i := range m.Inputs {
		in := &m.Inputs[i]
		if in.Kind == InputView {
			continue
		}
		err := s.checkStart(*in, *m.Start)
		if err == nil {
			in.Start, unused = *m.Start, nil
		} else if !errors.Is(err, errNoStart) || isStream(in.Name()) {
			return fmt.Errorf("START_MODE = %s does not apply to table %s: %w", m.Start.Mode, in.Path[2], err)
		}
	}
	return unused
}

var errNoStart = errors.New("cannot start there: filter its rows by a time in WHERE")

// checkStart returns nil if a table can start as asked.
func (s *Session) checkStart(in Input, start Start) error {
	if in.Kind == InputMaterialized {
		return fmt.Errorf("a materialized table %w", errNoStart)
	}
	r, err := s.Relation(ast.Name{Parts: in.Path}, nil)
	switch {
	case err != nil:
		return err
	case r.Table == nil:
		return errNoStart
	case start.options(r.Table.Options) == nil:
		return fmt.Errorf("the connector %s %w", cmp.Or(OptionOf(r.Table.Options, "connector"), "of its catalog"), errNoStart)
	case in.Kind == InputOther:
		return errors.New("it is in an external catalog: set its start with the hint OPTIONS")
	case in.hintsStart:
		return errors.New("the hint OPTIONS sets its start too: remove one of them")
	}
	scan, err := r.Connector.Scan()
	if err == nil && scan.Changelog == plan.Retracts {
		return errors.New("its changelog would retract rows that were never read: filter its rows by a time in WHERE")
	}
	return err
}

// startedInputs returns the sources of a materialized table that have an Input.Start, with that in their options.
func (s *Session) startedInputs(m *Materialized) (map[string]*Entry, error) {
	all := map[string]*Entry{}
	for _, in := range m.Inputs {
		if in.Start == (Start{}) || in.Capture != "" { // CopyScript starts a copy
			continue
		}
		e, err := s.Entry(in.Path)
		if err != nil {
			return nil, err
		} else if e == nil || e.Table == nil || in.Start.options(e.Table.Options) == nil {
			return nil, fmt.Errorf("table %s is gone, or can no longer start %s: %s", in.Path[2], in.Start.Mode, redefineAdvice)
		}
		def := *e.Table
		def.Options = in.Start.applyTo(def.Options)
		if all[keyOf(ofTable, in.Path...)], err = readEntry(in.Path, tableText(in.Path, &def, e.texts)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// CheckStartsAtBeginning returns an error if a source of the materialized table e is set to skip its earliest rows.
func (s *Session) CheckStartsAtBeginning(e *Entry) error {
	inputs, err := s.Inputs(e)
	if err != nil {
		return err
	}
	for _, in := range inputs {
		source, err := s.Entry(in.Path)
		if err != nil {
			return err
		} else if source == nil || source.Table == nil {
			continue
		}
		key, earliest, byDefault := "scan.startup.mode", []string{"earliest-offset", "initial", "snapshot"}, true
		switch OptionOf(source.Table.Options, "connector") {
		case "kafka":
			byDefault = false
		case "kinesis":
			key, earliest, byDefault = "source.init.position", []string{"trim_horizon"}, false
		}
		mode := strings.ToLower(OptionOf(source.Table.Options, key))
		if mode == "" && !byDefault || mode != "" && !slices.Contains(earliest, mode) {
			return fmt.Errorf("START_MODE asks for all rows, but table %s does not start at its earliest: set its option '%s', or omit "+
				"START_MODE", in.Path[2], key)
		}
	}
	return nil
}
