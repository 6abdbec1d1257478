package iceberg

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

// lake has what the attempts of all jobs on one warehouse share.
type lake struct {
	sink        *tablesSink
	attempts    int
	checkpoints []*tablesJob // each has only what a restore needs
}

// attempt presents the operators of WriteTables as one sink, which is its own writer. Its state is an index in lake.checkpoints.
type attempt struct {
	*lake
	job   *tablesJob
	state []byte
}

func (a *attempt) Check() error { return nil }
func (a *attempt) Flush() error { return nil }

func (a *attempt) Writer(_ connectors.WriterContext, states [][]byte) (connectors.Writer[replica.Batch], error) {
	if len(states) > 0 {
		a.state = states[0]
		at, _ := strconv.Atoi(string(a.state))
		a.job.snapshots, a.job.saved, a.job.held = a.checkpoints[at].snapshots, a.checkpoints[at].saved, a.checkpoints[at].held
	}
	a.attempts++
	a.job.attempt = a.attempts
	a.job.start(1+a.attempts%2, false)
	return a, nil
}

func (a *attempt) Committer(connectors.WriterContext) (connectors.Committer, error) {
	return a.job.committer, nil
}

func (a *attempt) Write(b *replica.Batch, _ flow.Time) error {
	return a.job.distributor.Fails(func() { a.job.pass(*b) })
}

func (a *attempt) Prepare(flow.CheckpointID, bool) ([][]byte, error) {
	j := a.job
	j.barrier(false)
	a.state = fmt.Append(nil, len(a.checkpoints))
	a.checkpoints = append(a.checkpoints, &tablesJob{snapshots: j.snapshots, saved: j.saved, held: j.held})
	return j.pending[len(j.pending)-1], nil
}

func (a *attempt) Snapshot() ([][]byte, error) {
	d := a.job.own
	d.EmitDeferred()
	return slices.Concat([][]byte{a.state}, d.life.Stops.States(), d.life.PrefilledStates()), nil
}

func (a *attempt) Close() error {
	for _, w := range a.job.writers {
		w.Close()
	}
	return nil
}

func TestContractOfPipelineSinks(t *testing.T) {
	first := newTablesJob(t, replica.Evolve)
	l, catalog := &lake{sink: first.sink}, first.sink.catalog
	jt.Target{
		KeepsTables: true, KeepsScales: true, Reader: ReadTables(catalog),
		Sink: func(t *testing.T, o replica.Options) connectors.Sink[replica.Batch] {
			o.Properties = first.options.Properties
			return &attempt{lake: l, job: &tablesJob{t: t, sink: l.sink, options: o}}
		},
		Tables: func(t *testing.T) []string {
			names, err := catalog.Tables(t.Context(), jt.Database)
			check(t, err)
			return names
		},
		Read: func(t *testing.T, name string) (rows []map[string]string) {
			loaded, err := catalog.connect().load(t.Context(), jt.Database, name)
			check(t, err)
			if loaded.head(mainBranch) == nil {
				return nil
			}
			files, _, err := loaded.liveFiles(loaded.head(mainBranch))
			check(t, err)
			scan := keyScan{table: loaded, key: loaded.schema(loaded.CurrentSchema).Fields}
			defer scan.deletes.close()
			ts := sqlTypes(scan.key)
			for _, f := range slices.DeleteFunc(files, func(f liveFile) bool { return f.Content != dataContent }) {
				check(t, scan.each(context.Background(), f, func(b *column.Batch, _ int64) error {
					for _, at := range b.Selected() {
						row := map[string]string{}
						for i, v := range b.Values(ts, int(at)) {
							if v != nil {
								row[scan.key[i].Name] = journal.Text(ts[i], v)
							}
						}
						rows = append(rows, row)
					}
					return nil
				}))
			}
			return rows
		},
	}.Verify(t)
}
