package tables

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/weirstream/weir/web"
)

func TestAPanicFailsOnlyItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		read := ReadFunc(func(context.Context, web.TableQuery, func(web.TableMessage) error) error {
			calls++
			panic("a broken answer")
		})
		s := questions{next: map[question]*answer{}}
		for range 2 {
			if _, err := s.ask(t.Context(), Leader{Read: read}, question{}); err == nil || !strings.Contains(err.Error(), "a broken answer") {
				t.Errorf("got %v", err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), renewTime*5/2)
		defer cancel()
		read.Renew(ctx, web.TableQuery{})
		if calls != 4 {
			t.Errorf("%d calls, want two questions and two renewals", calls)
		}
	})
}
