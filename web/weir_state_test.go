package web

import (
	"context"
	"encoding/json"
)

func (f *fakeCluster) ReadState(_ context.Context, _ string, q StateQuery) (StateView, error) {
	if q.Key == nil {
		return StateView{Checkpoint: 7, States: []StoredState{{Operator: "sum", Name: "accumulators"}}}, f.fails
	}
	return StateView{Checkpoint: 7, Entries: []json.RawMessage{[]byte(`{"key":` + *q.Key + `}`)}}, f.fails
}
