package heapgoal

import (
	"bytes"
	"os"
	"testing"
)

func TestKernelTakesTheAdvice(t *testing.T) {
	if !takesAdvice() {
		t.Skip("transparent huge pages are not in the mode madvise")
	}
	advised := func(huge bool) int {
		adviseHeap(huge)
		smaps, err := os.ReadFile("/proc/self/smaps")
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Count(smaps, []byte(" hg "))
	}
	if with, without := advised(true), advised(false); with <= without {
		t.Errorf("%d mappings are advised, and %d after the advice is withdrawn", with, without)
	}
}
