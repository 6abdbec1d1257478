package pipeline

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// discardedMessages is a writer that does nothing.
type discardedMessages struct {
	connectors.Writer[kafka.Message]
}

func (discardedMessages) Write(*kafka.Message, flow.Time) error { return nil }

// An operation is a batch of updates.
func BenchmarkMessages(b *testing.B) {
	p, err := Parse("p.yaml", kafkaFile("127.0.0.1:1", ""))
	if err != nil {
		b.Fatal(err)
	}
	opened, err := p.outline().sink.(*kafkaSink).Writer(connectors.WriterContext{Log: slog.New(slog.DiscardHandler)}, nil)
	if err != nil {
		b.Fatal(err)
	}
	w := opened.(*messageWriter)
	defer w.Writer.Close()
	w.Writer = discardedMessages{}
	table := &replica.Table{ID: 1, Targets: []replica.Name{{Database: "public", Table: "t"}}, Key: []int{0}, Columns: []replica.Column{
		{ID: 1, Field: types.Field{Name: "id", Type: types.Of(types.BigInt)}}, {ID: 2, Field: types.Field{Name: "note", Type: text}},
	}}
	for _, updates := range []int64{1, 100} {
		rows := column.Builder{Types: table.Types()}
		for id := range updates {
			rows.Row(operators.UpdateBefore, id, "the note before the update")
			rows.Row(operators.UpdateAfter, id, "the note after the update")
		}
		batch := &replica.Batch{Table: table, Rows: rows.Take()}
		b.Run(fmt.Sprint(updates), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := w.Write(batch, flow.MinTime); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
