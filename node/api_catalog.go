package node

import (
	"context"
	"errors"

	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

// Objects implements web.Catalog.
func (a *api) Objects(context.Context) (map[string]string, error) {
	all := map[string]string{}
	for _, o := range a.p.records.Objects() {
		text, err := a.p.unsealObject(o.Key, o.Value)
		if err != nil {
			return nil, err
		}
		all[o.Key] = text
	}
	return all, nil
}

// PutObject implements web.Catalog.
func (a *api) PutObject(ctx context.Context, c web.ObjectChange) error {
	term := flow.Term(a.p.leading.Load())
	if term == 0 {
		return &web.NotLeader{Leader: a.leader()}
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	change, err := a.p.sealedChange(c.Key, c.Old, c.Text)
	if err == nil {
		err = metadata.Do(ctx, a.p.adds, term, change)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, metadata.ErrChanged):
		return web.Conflictf("%v", err)
	case errors.Is(err, consensus.ErrUncertain):
		return web.Unavailablef("%v: try it again", err)
	}
	return err
}
