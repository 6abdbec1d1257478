package iceberg

import (
	"context"

	"github.com/weirstream/weir/connectors"
)

// Intercept passes the requests of a committer to its catalog through around. request is load, expire, or the operation of a snapshot.
func Intercept(c connectors.Committer, around func(request string, send func() error) error) {
	own := c.(*committer)
	own.catalog = intercepted{own.catalog, around}
}

type intercepted struct {
	backend
	around func(request string, send func() error) error
}

func (i intercepted) load(ctx context.Context, database, name string) (t *table, err error) {
	err = i.around("load", func() error { t, err = i.backend.load(ctx, database, name); return err })
	return t, err
}

func (i intercepted) commit(ctx context.Context, t *table, branch string, s *snapshot, change propertyChange) error {
	return i.around(s.Summary["operation"], func() error { return i.backend.commit(ctx, t, branch, s, change) })
}

func (i intercepted) removeSnapshots(ctx context.Context, t *table, ids []int64, refs []string) error {
	return i.around("expire", func() error { return i.backend.removeSnapshots(ctx, t, ids, refs) })
}

// InOtherProcess runs f without the locks of the rewrite whose attempt to commit calls it.
func InOtherProcess(f func()) {
	maintained.Lock()
	busy := maintained.busy
	maintained.busy = map[string]chan struct{}{}
	maintained.Unlock()
	for uuid := range busy {
		turnOf(uuid).Unlock()
		defer turnOf(uuid).Lock()
	}
	f()
	maintained.Lock()
	defer maintained.Unlock()
	maintained.busy = busy
}
