package tables

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/weirstream/weir/web"
)

// silentRecords never answer.
type silentRecords struct{ Records }

func (silentRecords) ConfirmRecords(ctx context.Context) (uint64, error) {
	<-ctx.Done()
	return 0, ctx.Err()
}

func TestReadsBeyondTheLimitAreRefused(t *testing.T) {
	for limit, q := range map[int]web.TableQuery{maxScans: {Filter: "{}"}, maxLookups: {Keys: [][]byte{{0}}}} {
		synctest.Test(t, func(t *testing.T) {
			r := NewReader(silentRecords{}, nil)
			ctx, cancel := context.WithCancel(t.Context())
			admitted := func() {
				if err := r.Read(ctx, q, nil); !errors.Is(err, context.Canceled) {
					t.Errorf("a read within the limit of %d: %v", limit, err)
				}
			}
			for range limit {
				go admitted()
			}
			synctest.Wait()
			if err := r.Read(ctx, q, nil); err == nil || !strings.Contains(err.Error(), "which is the limit") {
				t.Errorf("read %d: %v", limit+1, err)
			}
			cancel()
			synctest.Wait()
			admitted()
		})
	}
}
