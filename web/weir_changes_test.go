package web

import (
	"context"
	"strings"
)

var fakeChange = Change{ID: strings.Repeat("c", hexDigits), Step: 1, Kind: "upgrade", Phase: "stopping", Subject: "orders", Began: 1}

func (*fakeCluster) BeginChange(context.Context, ChangeRequest) (Change, error) {
	return fakeChange, nil
}
func (*fakeCluster) Changes(context.Context) ([]Change, error)            { return []Change{fakeChange}, nil }
func (*fakeCluster) Change(context.Context, string, int) (Change, error)  { return fakeChange, nil }
func (*fakeCluster) CancelChange(context.Context, string) (Change, error) { return fakeChange, nil }
