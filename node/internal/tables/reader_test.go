package tables

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/web"
)

// fixedRecords never change.
type fixedRecords struct{ Records }

func (fixedRecords) ConfirmRecords(context.Context) (uint64, error) { return 0, nil }

func (fixedRecords) HoldCheckpoint(context.Context, string, string) (func(), error) {
	return func() {}, nil
}

// Clients that take nothing occupy all places for scans, and then all for lookups.
func TestReadsBeyondTheLimitAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, resume := NewReader(fixedRecords{}, nil), make(chan struct{})
		for name, size := range map[string]int64{"small": smallTable, "large": smallTable + 1} {
			vertex := &checkpoint.VertexState{Parallelism: 1, MaxParallelism: 1}
			r.versions[name] = &version{TableCheckpoint: web.TableCheckpoint{Location: "job", Size: size}, table: name, vertex: vertex}
		}
		scan, lookup := web.TableQuery{Table: "large", Filter: "{}"}, web.TableQuery{Table: "large", Keys: [][]byte{{0}}}
		stall := func(q web.TableQuery, n int) {
			for range n {
				go func() {
					if err := r.Read(t.Context(), q, func(web.TableMessage) error { <-resume; return nil }); err != nil {
						t.Errorf("a read within the limit of %d: %v", n, err)
					}
				}()
			}
			synctest.Wait()
		}
		expect := func(q web.TableQuery, want string) {
			t.Helper()
			if err := r.Read(t.Context(), q, func(web.TableMessage) error { return nil }); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%+v: got %v, want %s", q, err, want)
			}
		}
		stall(scan, maxScans)
		expect(scan, "4 scans")
		expect(lookup, "<nil>")
		expect(web.TableQuery{Table: "small", Filter: "{}"}, "<nil>")
		stall(lookup, maxLookups)
		expect(lookup, "256 lookups")
		close(resume)
		synctest.Wait()
		expect(scan, "<nil>")
		expect(lookup, "<nil>")
	})
}

// Reads that begin during a request share the next one, also if the first reader has gone.
func TestReadsShareOnlyLaterRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, answers, requests := NewReader(nil, nil), make(chan struct{}), int64(0)
		leader := Leader{Read: func(_ context.Context, _ web.TableQuery, send func(web.TableMessage) error) error {
			requests++
			<-answers
			return send(web.TableMessage{Checkpoint: &web.TableCheckpoint{Completed: requests}})
		}}
		ask := func(ctx context.Context, want int64) {
			if at, err := r.questions.ask(ctx, leader, question{}); at.Completed != want {
				t.Errorf("got the answer to request %d, want %d: %v", at.Completed, want, err)
			}
		}
		first, cancel := context.WithCancel(t.Context())
		go ask(first, 0)
		synctest.Wait()
		for range 10 {
			go ask(t.Context(), 2)
		}
		cancel()
		synctest.Wait()
		close(answers)
		synctest.Wait()
		ask(t.Context(), 3)
	})
}

// A leader of release 0.4 gives no layout, and a node may be unable to read the store.
func TestTheLeaderReadsWhatAFollowerCannot(t *testing.T) {
	for _, layout := range []*web.TableLayout{nil, {}} {
		leader := Leader{Read: func(_ context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
			return send(web.TableMessage{Checkpoint: &web.TableCheckpoint{Location: "job/chk-1", Layout: layout}, Rows: []byte(q.Filter)})
		}}
		rows := ""
		collect := func(m web.TableMessage) error { rows += string(m.Rows); return nil }
		err := NewReader(nil, checkpoint.NewMemory(nil)).Follow(t.Context(), leader, leader.Read, web.TableQuery{Filter: "{}"}, collect)
		if err != nil || rows != "{}" {
			t.Errorf("with the layout %v: %q, %v", layout, rows, err)
		}
	}
}
