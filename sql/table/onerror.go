package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
)

// onError says what becomes of input that is no row.
type onError struct {
	skip    bool
	letters connectors.Sink[deadletter.Letter] // nil for none
	lenient string                             // the option of the format that reads bad values as NULL; "" for none
}

// onError reads 'scan.on-error' and 'scan.dead-letter.*'. own is the cluster of a table of Kafka.
func (t *Table) onError(own kafka.Cluster) onError {
	o := t.opts
	var e onError
	dir, topic := o.text("scan.dead-letter.path", ""), o.text("scan.dead-letter.topic", "")
	if properties := o.below("scan.dead-letter.properties."); len(properties) > 0 {
		var err error
		if own, err = kafka.ClusterOf(properties); err != nil {
			o.fail("'scan.dead-letter.properties.*': %v", err)
		}
	} else if topic != "" && len(own.Brokers) == 0 {
		o.required("scan.dead-letter.properties.bootstrap.servers")
	} else if slices.Contains(list(o.values["topic"], ";"), topic) {
		o.fail("'scan.dead-letter.topic' is a topic that the table reads: its letters would come back for ever")
	}
	unless := "dead-letter"
	switch {
	case dir != "" && topic != "":
		o.fail("'scan.dead-letter.path' and 'scan.dead-letter.topic' exclude each other: set one of them")
	case dir != "":
		e.letters = files.JSONSink[deadletter.Letter](dir)
	case topic != "":
		e.letters = kafka.LetterSink(own, topic)
	default:
		unless = "fail"
	}
	for _, key := range slices.Sorted(maps.Keys(o.known)) { // those of the value come last
		if strings.HasSuffix(key, ".ignore-parse-errors") && (e.lenient == "" || !strings.HasPrefix(key, "key.")) {
			e.lenient = key
		}
	}
	if e.letters == nil && strings.EqualFold(o.values[e.lenient], "true") {
		unless = "skip"
	}
	choice := o.oneOf("scan.on-error", unless, "fail", "skip", "dead-letter")
	if choice == "dead-letter" && dir+topic == "" {
		o.fail("'scan.on-error' = 'dead-letter' needs 'scan.dead-letter.path' or 'scan.dead-letter.topic'")
	}
	e.skip = choice != "fail"
	return e
}

type sourceMaker = func(columns []plan.Column) (connectors.Source[column.Batch], error)

// guard makes the sources of a table treat their rejects so.
func (e onError) guard(source sourceMaker) sourceMaker {
	return func(columns []plan.Column) (connectors.Source[column.Batch], error) {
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
	onError
}

// JudgesRejects tells the scan to count the rejects that reach it, and to go on.
func (g *guarded) JudgesRejects() {}

func (g *guarded) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	if !g.skip {
		ctx.Reject = func(r connectors.Reject) error {
			cure := "with 'scan.on-error' = 'skip' such input is counted and left out"
			if g.lenient != "" {
				cure += ", and with '" + g.lenient + "' = 'true' such values are NULL"
			}
			return connectors.Permanent(fmt.Errorf("%v; %s", r, cure))
		}
	}
	return g.Source.Reader(ctx)
}
