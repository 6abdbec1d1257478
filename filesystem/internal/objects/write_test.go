package objects_test

import (
	"context"
	"testing"

	"github.com/weirstream/weir/filesystem/internal/objects"
)

// countingStore counts the bytes of the parts that it gets.
type countingStore struct {
	objects.Store
	uploaded int
}

func (s *countingStore) Upload(string, string, bool) objects.Upload { return s }

func (s *countingStore) Part(_ context.Context, data []byte) error {
	s.uploaded += len(data)
	return nil
}

func (s *countingStore) Finish(ctx context.Context, data []byte) ([]byte, error) {
	return nil, s.Part(ctx, data)
}

func TestLimitOfAnOpenFile(t *testing.T) {
	for size, buffered := range map[int]int{8 << 20: 8 << 20, 8<<20 + 1: 1, 16<<20 + 1: 1} {
		store := &countingStore{}
		w, err := objects.New(store, "gs://bucket", 0).Stage("gs://bucket/file")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(make([]byte, size)); err != nil || size-store.uploaded != buffered {
			t.Errorf("of %d bytes, %d are uploaded: %v", size, store.uploaded, err)
		}
		if _, err := w.Finish(); err != nil || store.uploaded != size {
			t.Errorf("of %d bytes, %d have arrived: %v", size, store.uploaded, err)
		}
	}
}
