package web

import "context"

// ReadTable implements TableReader. The rows of the table "broken" break off.
func (*fakeCluster) ReadTable(_ context.Context, q TableQuery, send func(TableMessage) error) error {
	if err := send(TableMessage{Checkpoint: &TableCheckpoint{Job: "j", Location: "j/chk-7"}}); err != nil || q.Table != "broken" {
		return err
	}
	return Unavailablef("the checkpoint was replaced")
}

// DeleteTable implements TableReader.
func (*fakeCluster) DeleteTable(context.Context, string, string) error { return nil }
