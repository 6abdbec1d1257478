package web

import "context"

func (*fakeCluster) ListOwners(context.Context, string, string) ([]Owned, error) {
	return []Owned{{Kind: "table", Name: "c.d.t", Owner: "group:billing"}}, nil
}

func (f *fakeCluster) TransferOwner(_ context.Context, t Transfer) ([]Owned, error) {
	f.tell("transfer %s", t.Object)
	return []Owned{{Kind: "table", Name: t.Object, Owner: t.To}}, f.fails
}
