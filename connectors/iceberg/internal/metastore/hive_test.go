package metastore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
)

func encoded(t testing.TB, f fields) []byte {
	data, err := thrift.NewTSerializer().Write(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// A struct that was read is written back with all its fields (I3).
func FuzzThrift(f *testing.F) {
	f.Add(encoded(f, fields{1: "a", 2: listOf(fields{1: true, 2: 1.5, 3: int8(1)}), 3: mapOf(map[string]string{"k": "v"}), 99: int64(1)}))
	f.Add([]byte("\x0f\x00\x01\x0c\x01\xff\xff\xff"))
	f.Add(bytes.Repeat([]byte("\x0c\x00\x01"), 1000))
	f.Fuzz(func(t *testing.T, data []byte) {
		first, second := fields{}, fields{}
		if thrift.NewTDeserializer().Read(t.Context(), first, data) != nil {
			return
		}
		if err := thrift.NewTDeserializer().Read(t.Context(), second, encoded(t, first)); err != nil || fmt.Sprint(first) != fmt.Sprint(second) {
			t.Errorf("%v became %v: %v", first, second, err)
		}
	})
}

func TestAbandonedLocks(t *testing.T) {
	live := newHiveLock(nil, Name{}).agent
	defer liveAgents.Delete(live)
	for agent, want := range map[string][2]bool{
		live: {false, false}, processAgent + "ended": {true, true}, "weir-elsewhere": {false, true}, "Iceberg-java": {false, false},
	} {
		if got := [2]bool{isAbandoned(agent, time.Second), isAbandoned(agent, time.Hour)}; got != want {
			t.Errorf("%s: got %v, want %v", agent, got, want)
		}
	}
}

// fakeBusyHive grants every lock. A writer without locks commits to its table just after that was read.
func fakeBusyHive(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	p := thrift.NewTBinaryProtocolConf(thrift.NewStreamTransportRW(conn), nil)
	for {
		args, result := fields{}, fields{}
		method, _, sequence, err := p.ReadMessageBegin(ctx)
		if err != nil || args.Read(ctx, p) != nil {
			return
		}
		switch {
		case method == "lock":
			result[returned] = fields{lockID: int64(1), lockState: acquired}
		case method == "get_table_req":
			result[returned] = fields{1: fields{tableParameters: mapOf(map[string]string{typeKey: "iceberg", metadataKey: "old"})}}
		case stringMap(get[fields](args, 4), 1)["expected_parameter_value"] == "old":
			result[2] = fields{exceptionMessage: "The table has been modified."}
		}
		if errors.Join(p.WriteMessageBegin(ctx, method, thrift.REPLY, sequence), result.Write(ctx, p), p.Flush(ctx)) != nil {
			return
		}
	}
}

func TestRenameKeepsALockFreeCommit(t *testing.T) {
	client, server := net.Pipe()
	go fakeBusyHive(t.Context(), server)
	h := &Hive{conn: client}
	defer h.Close()
	if err := h.Rename(t.Context(), Name{"db", "a"}, Name{"db", "b"}, true); !errors.Is(err, ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestRealCatalogLocks(t *testing.T) {
	ctx, addresses, name := t.Context(), []string{testserver.Hive(t).Address}, Name{"default", "t"}
	h, other := &Hive{Addresses: addresses}, &Hive{Addresses: addresses}
	defer h.Close()
	defer other.Close()
	expect := func(err error, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("got %v, want %s", err, want)
		}
	}
	const ok = "<nil>"
	expect(h.Create(ctx, Entry{Name: name, Metadata: "1", Location: t.TempDir(), Columns: []Column{{Name: "a", Type: "int"}}}), ok)

	held := newHiveLock(other, name)
	expect(held.acquire(ctx), ok)
	brief, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	expect(h.Swap(brief, Entry{Name: name, Previous: "1", Metadata: "2"}), "waiting for the lock")
	shown, _ := h.ask(ctx, "show_locks", fields{})
	if locks := itemsOf[fields](shown, 1); len(locks) != 1 || time.Since(time.UnixMilli(get[int64](locks[0], shownHeartbeat))) > 24*time.Hour {
		t.Errorf("want one lock with a heartbeat in milliseconds: %v", locks)
	}
	liveAgents.Delete(held.agent)
	expect(h.Swap(ctx, Entry{Name: name, Previous: "1", Metadata: "2"}), ok)
	expect(held.confirm(ctx), "refuses heartbeat")
	expect(h.Swap(ctx, Entry{Name: name, Previous: "1", Metadata: "3"}), ErrConflict.Error())

	// apache/iceberg 15446: a lock expired during a commit, which then overwrote that of the next writer.
	expect(h.alter(ctx, name, false, func(fields, map[string]string) error {
		liveAgents.Clear()
		return other.Swap(ctx, Entry{Name: name, Previous: "2", Metadata: "3"})
	}), "refuses heartbeat")

	expect(h.alter(ctx, name, false, func(table fields, parameters map[string]string) error {
		delete(parameters, typeKey)
		table[tableParameters] = mapOf(parameters)
		return nil
	}), ok)
	expect(h.Drop(ctx, name), "not an Iceberg table")
	if names, err := h.Tables(ctx, name.Database); err != nil || names != nil {
		t.Errorf("got %q, %v", names, err)
	}
}
