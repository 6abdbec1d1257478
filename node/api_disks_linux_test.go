package node

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestWhyNamesAFullDisk(t *testing.T) { bubble.Test(t, testWhyNamesAFullDisk) }

func testWhyNamesAFullDisk(t *testing.T) {
	disk := smallDisk(t)
	n := startNode(t, []Job{crossedJob()}, "execution.checkpointing.dir="+disk, "execution.checkpointing.interval=50ms",
		"execution.checkpointing.tolerable-failed-checkpoints=10000").leads(1)
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	fillDisk(t, disk)
	n.why(id, `(?s)^This job cannot complete checkpoints: [^\n]*no space left on device.*the checkpoint directory \S+ is full`)
	n.says("a disk is full", disk)
	text, _, err := n.Metrics(n.ctx, http.Header{})
	if err != nil || !regexp.MustCompile(`weir_disk_total_bytes{.*directory="checkpoint".*} 262144`).Match(text) {
		t.Errorf("the metrics lack the disk: %v", err)
	}
	n.p.Log.Warn("raft: failed to commit logs", "error", "no space left on device")
	expectText(t, n.WhyNoLeader(), "Raft's last error was: failed to commit logs")
}
