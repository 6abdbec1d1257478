package objects_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/filesystem/internal/objects"
)

// gatedSource is a fake whose reads wait until open is closed. Each byte of its object equals its offset.
type gatedSource struct {
	objects.Source
	open      chan struct{}
	requests  atomic.Int32
	failFirst bool
}

func (s *gatedSource) Read(_ context.Context, _ objects.Object, offset int64, p []byte) error {
	n := s.requests.Add(1)
	<-s.open
	if n == 1 && s.failFirst {
		return errors.New("refused")
	}
	for i := range p {
		p[i] = byte(offset + int64(i))
	}
	return nil
}

func TestReadsWaitOnlyForARequestThatCoversThem(t *testing.T) {
	for failFirst, want := range map[bool]int32{false: 3, true: 4} {
		synctest.Test(t, func(t *testing.T) {
			source := &gatedSource{open: make(chan struct{}), failFirst: failFirst}
			r := objects.Reader{Source: source, MinWindow: 16, MaxWindow: 16, MaxRequest: 64, Retry: objects.Retry{
				Life: t.Context(), RequestTimeout: time.Hour, Timeout: time.Hour, MaxTries: 1,
				Explain: func(_ objects.Call, err error, _ int) error { return err },
			}}
			f := r.File("f", objects.Object{Bytes: 256}, nil)
			var reading sync.WaitGroup
			for i, offset := range []byte{100, 110, 116, 20} {
				reading.Go(func() {
					var got [2]byte
					_, err := f.ReadAt(got[:], int64(offset))
					if (err != nil) != (failFirst && i == 0) || err == nil && got != [2]byte{offset, offset + 1} {
						t.Errorf("at byte %d: %v, %v", offset, got, err)
					}
				})
				synctest.Wait()
			}
			together := source.requests.Load()
			close(source.open)
			reading.Wait()
			if all := source.requests.Load(); together != 3 || all != want {
				t.Errorf("%d requests at once and %d in all, want 3 and %d", together, all, want)
			}
		})
	}
}
