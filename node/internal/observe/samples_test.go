package observe

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

var _ actors.Sampler = (*Tracer)(nil)

func TestSamplesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var e edgeSamples
		q, at := web.TraceQuery{Job: "j", Sample: "2.1"}, flow.SubtaskID{Vertex: 2}
		for i := range 2 * sampleLength {
			e.watch(q)
			if e.Sample("other", at, 1) != nil || e.Sample("j", at, 0) != nil {
				t.Fatal("another edge is sampled")
			}
			if e.Sample("j", at, 1)(fmt.Sprint(i)); e.Sample("j", at, 1) != nil {
				t.Fatal("two records are sampled at once")
			}
			time.Sleep(sampleInterval)
		}
		if got, _ := e.watch(q); len(got) != sampleLength || got[0].In != fmt.Sprint(sampleLength) {
			t.Errorf("want the newest records: %v", got)
		}
		for i := 1; i <= maxSamples; i++ {
			if _, err := e.watch(web.TraceQuery{Sample: fmt.Sprint("0.", i)}); (err != nil) != (i == maxSamples) {
				t.Errorf("sample %d: %v", i, err)
			}
		}
		if time.Sleep(2 * searchTime); e.Sample("j", at, 1) != nil || e.active.Load() {
			t.Error("sampling continues although nobody watches")
		}
		if _, err := e.watch(web.TraceQuery{Sample: "2.1x"}); err == nil {
			t.Error("a malformed input is accepted")
		}
	})
}
