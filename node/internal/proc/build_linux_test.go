package proc

import (
	"fmt"
	"os"
	"testing"
)

func TestBuildDigestDoesNotReadTheExecutable(t *testing.T) {
	bytesRead := func() (n int64) {
		counters, err := os.ReadFile("/proc/self/io")
		if err != nil {
			t.Skipf("this kernel does not count reads: %v", err)
		}
		if _, err := fmt.Sscanf(string(counters), "rchar: %d", &n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := bytesRead()
	digest := buildDigest()
	if read := bytesRead() - before; len(digest) != 64 || read > 1<<20 {
		t.Errorf("digest %q after reading %d bytes", digest, read)
	}
}
