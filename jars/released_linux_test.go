package jars_test

import (
	"os"
	"testing"
)

// Release 0.5 wrote testdata/savepoint-0.5, which must not be written again. On the SDK of Flink 2, it ran
// "weir run -p 2 -Dstate.backend.type=rocksdb -c Moved test.jar DIR stop". So the state has the headers and timers of the paged format.
func TestSavepointOfRelease05(t *testing.T) {
	withSDKs(t, func(s suite) {
		startNodes(s, 1, 2)
		from := s.TempDir()
		s.must(os.CopyFS(from, os.DirFS("testdata/savepoint-0.5")))
		for _, options := range [][]string{{"-p", "2", "-Dstate.backend.type=rocksdb"}, {"-p", "1", "-Dstate.backend.type=hashmap"}} {
			dir, _ := s.moved(from, options)
			s.checkSums(dir, "list", "head", "inner")
		}
	}, "flink2")
}
