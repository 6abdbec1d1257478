package connector

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/sql/column"
)

// DeadLetterSpec declares a destination for dead letters, which every table with OnErrorOptions then has.
type DeadLetterSpec struct {
	// Key is the option that chooses the destination, such as 'scan.dead-letter.path'. Options must declare it.
	Key     string
	Options []Option
	// New makes the sink for a table that gives Key.
	New func(t *Table) connectors.Sink[deadletter.Letter]
}

var letterSpecs = plugins.Set[DeadLetterSpec]{Kind: "dead-letter destinations"}

// RegisterDeadLetters adds a destination for dead letters. The rules are those of Register.
func RegisterDeadLetters(s DeadLetterSpec) {
	mustDeclare("dead-letter destination", s.Key, s.New != nil, s.Options)
	letterSpecs.Add(s.Key, s)
}

// DeadLetterDirectory returns the destination that 'scan.dead-letter.path' = path chooses.
func DeadLetterDirectory(path string) (connectors.Sink[deadletter.Letter], error) {
	const key = "scan.dead-letter.path"
	spec, found, err := letterSpecs.Get(key)
	if err != nil || !found {
		return nil, cmp.Or(err, errors.New("this binary lacks the connector 'filesystem', which writes dead letters"))
	}
	o := newOptions("dead letters", map[string]string{key: path})
	o.Declare(spec.Options...)
	sink := spec.New(&Table{Options: o})
	return sink, o.finish()
}

// OnErrorOptions are declared by a connector that calls Table.OnError.
var OnErrorOptions = []Option{{
	Key: "scan.on-error", Choices: []string{"fail", "skip", "dead-letter"},
	Description: "What happens to input that is not a row. The default is `dead-letter` with a [destination](#dead-letters), " +
		"`skip` with the format's `ignore-parse-errors`, and otherwise `fail`.",
}}

// OnError is a table's policy for input that is not a row.
type OnError struct {
	skip    bool
	chosen  bool                               // the table sets 'scan.on-error'
	letters connectors.Sink[deadletter.Letter] // nil for none
	lenient string                             // the option of the format that reads bad values as NULL; "" for none
}

// OnError reads 'scan.on-error' and 'scan.dead-letter.*'. Call it after Format.
func (t *Table) OnError() OnError {
	o := t.Options
	e := OnError{letters: t.deadLetters(), chosen: o.String("scan.on-error") != ""}
	for _, d := range o.declared { // that of the value wins over that of the key
		if strings.HasSuffix(d.Key, ".ignore-parse-errors") && (e.lenient == "" || !strings.HasPrefix(d.Key, "key.")) {
			e.lenient = d.Key
		}
	}
	switch o.String("scan.on-error") {
	case "":
		e.skip = e.letters != nil || strings.EqualFold(o.Peek(e.lenient), "true")
	case "dead-letter":
		if e.letters == nil {
			o.Failf("'scan.on-error' = 'dead-letter' needs '%s'", strings.Join(letterSpecs.Names(), "' or '"))
		}
		e.skip = true
	case "skip":
		e.skip = true
	}
	return e
}

// deadLetters makes the destination that the table names; nil for none.
func (t *Table) deadLetters() (sink connectors.Sink[deadletter.Letter]) {
	o, chosen := t.Options, ""
	for _, s := range letterSpecs.All() {
		if o.Declare(s.Options...); o.String(s.Key) == "" {
			continue
		}
		if _, _, err := letterSpecs.Get(s.Key); err != nil {
			o.Failf("%w", err)
		}
		if chosen != "" {
			o.Failf("'%s' and '%s' exclude each other: set one of them", chosen, s.Key)
		}
		chosen, sink = s.Key, s.New(t)
	}
	return sink
}

// SourceMaker makes the source of the columns that a query reads. It is the type of Scan.Source.
type SourceMaker = func(columns []Column) (connectors.Source[column.Batch], error)

// Guard applies the policy to the sources of a table.
func (e OnError) Guard(source SourceMaker) SourceMaker {
	return func(columns []Column) (connectors.Source[column.Batch], error) {
		src, err := source(columns)
		if err != nil {
			return nil, err
		}
		if e.letters != nil {
			src = deadletter.To(src, e.letters)
		}
		return &guarded{src, e}, nil
	}
}

type guarded struct {
	connectors.Source[column.Batch]
	OnError
}

// JudgesRejects tells the scan to count the rejects that reach it, and to continue.
func (g *guarded) JudgesRejects() {}

// SkipsRejects reports whether the job continues after a reject.
func (g *guarded) SkipsRejects() bool { return g.skip }

func (g *guarded) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	// Without a policy a NULL travels on, as in Flink, and table.exec.sink.not-null-enforcer decides at the sink.
	ctx.RejectNulls = g.skip || g.chosen
	if !g.skip {
		ctx.Reject = func(r connectors.Reject) error {
			cure := "with 'scan.on-error' = 'skip' such input is counted and left out, with 'dead-letter' it is kept"
			if g.lenient != "" {
				cure += ", and with '" + g.lenient + "' = 'true' such values are NULL"
			}
			return connectors.Permanent(fmt.Errorf("%v; %s", r, cure))
		}
	}
	return g.Source.Reader(ctx)
}

// KeepsLetters reports whether the table has a destination for dead letters. Its source should then read whole records.
func (e OnError) KeepsLetters() bool { return e.letters != nil }

// Skips reports whether the job continues after a bad record.
func (e OnError) Skips() bool { return e.skip }
