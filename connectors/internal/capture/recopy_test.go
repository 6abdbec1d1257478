package capture

import (
	"strings"
	"testing"
	"testing/synctest"
)

func TestAPanicInTheRecopyWatchFailsTheFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options := &Options{Recopies: func() []Recopy { panic("a broken request") }}
		f := &Follower{Reader: &Reader{Selections: []*Selection{{Options: options}}}}
		ctx, stop := f.startRecopyWatch(t.Context())
		<-ctx.Done()
		if err := stop(); err == nil || !strings.Contains(err.Error(), "a broken request") {
			t.Errorf("got %v", err)
		}
	})
}
