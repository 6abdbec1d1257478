package tables

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

// slowStore takes a while to open a file.
type slowStore struct {
	checkpoint.Store
	delay time.Duration
}

func (s slowStore) Open(name string) (checkpoint.File, error) {
	wait.Elapse(s.delay) // in virtual time
	return s.Store.Open(name)
}

// storedVersion returns a table that has a key group for each section.
func storedVersion(t *testing.T, sections ...[]byte) (checkpoint.Store, *version) {
	var snapshot state.Snapshot
	for g, body := range sections {
		snapshot.AddBytes(state.Section{Operator: "table", Name: matview.StoreState, Kind: state.Keyed, Format: "(,rows)", KeyGroup: g}, body)
	}
	var file bytes.Buffer
	if _, _, err := snapshot.WriteFile(&file); err != nil {
		t.Fatal(err)
	}
	store := checkpoint.NewMemory(nil)
	if err := store.CreateIfAbsent("job/state", file.Bytes()); err != nil {
		t.Fatal(err)
	}
	v := &version{uid: "table", format: "rows", TableCheckpoint: web.TableCheckpoint{Location: "job"}}
	v.vertex = &checkpoint.VertexState{MaxParallelism: len(sections), Subtasks: []checkpoint.SubtaskState{{File: "state"}}}
	return store, v
}

func TestLimitOfAScansTime(t *testing.T) {
	store, v := storedVersion(t, make([]byte, 4))
	synctest.Test(t, func(t *testing.T) {
		scan := func(delay time.Duration) error {
			r := NewReader(nil, slowStore{store, delay})
			return r.scan(t.Context(), v, matview.StoreFilter{}, func(web.TableMessage) error { return nil })
		}
		if err := scan(10*time.Minute - time.Second); err != nil {
			t.Errorf("within the limit: %v", err)
		}
		if err := scan(10*time.Minute + time.Second); err == nil || !strings.Contains(err.Error(), "time limit of 10m") {
			t.Errorf("past the limit: %v", err)
		}
	})
}

// remoteStore has files that cannot be read once gone is set.
type remoteStore struct {
	checkpoint.Store
	gone bool
}

type remoteFile struct {
	checkpoint.File
	store *remoteStore
}

func (s *remoteStore) Open(name string) (checkpoint.File, error) {
	f, err := s.Store.Open(name)
	return remoteFile{f, s}, err
}

func (f remoteFile) ReadAt(into []byte, offset int64) (int, error) {
	if f.store.gone {
		return 0, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	return f.File.ReadAt(into, offset)
}

// web.Server.OnLeader repeats a call that ends in a failed dial, and the client would keep the rows of both calls.
func TestAFollowerThatLosesTheStoreRepeatsNoRows(t *testing.T) {
	oneRow := rowdata.AppendInt(rowdata.AppendText([]byte{1, 0, 0, 0, 1, 'k'}, strings.Repeat("x", partBytes)), 1)
	files, v := storedVersion(t, oneRow, oneRow)
	store, rows := &remoteStore{Store: files}, int64(0)
	r := NewReader(nil, store)
	r.followed["t"] = v
	leader := Leader{Read: func(_ context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
		if q.Filter != "" {
			t.Error("the leader was asked for the rows too")
		}
		return send(web.TableMessage{Checkpoint: &web.TableCheckpoint{Location: "job", Layout: v.layout()}})
	}}
	err := r.Follow(t.Context(), leader, leader.Read, web.TableQuery{Table: "t", Filter: "{}"}, func(m web.TableMessage) error {
		rows += matview.CountRows(m.Rows)
		store.gone = rows > 0
		return nil
	})
	if rows != 1 || !errors.As(err, new(*web.Unavailable)) || errors.As(err, new(*net.OpError)) {
		t.Errorf("got %d rows and %#v, want one row and an error that makes the client start again", rows, err)
	}
}
