package inspect

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/schema"
	"github.com/weirstream/weir/timeservice"
)

// released is a savepoint that the first release has written.
const released = "../../local/testdata/released/savepoint"

// TestReleased reads all states of a savepoint of the first release, and finds as many entries as are listed.
func TestReleased(t *testing.T) {
	c, err := Open(released)
	if err != nil {
		t.Fatal(err)
	}
	all, err := c.States()
	if err != nil {
		t.Fatal(err)
	}
	read := map[string]bool{}
	for _, s := range all {
		var out bytes.Buffer
		err := c.Dump(&out, s.Operator, s.Name, nil)
		if s.Entries < 0 {
			if !errors.Is(err, schema.ErrOpaque) || !strings.HasPrefix(s.Name, "sink.") {
				t.Errorf("%s %s: %v", s.Operator, s.Name, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s %s: %v", s.Operator, s.Name, err)
			continue
		}
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		if int64(len(lines)) != s.Entries || s.Bytes == 0 {
			t.Errorf("%s %s: %d lines, %d entries in %d bytes", s.Operator, s.Name, len(lines), s.Entries, s.Bytes)
		}
		for _, l := range lines {
			if !json.Valid([]byte(l)) {
				t.Fatalf("%s %s: %s", s.Operator, s.Name, l)
			}
		}
		t.Log(s.Operator[:min(len(s.Operator), 12)], s.Name, s.Format, lines[0])
		form, _, _ := strings.Cut(s.Format, "(")
		read[form] = true
	}
	for _, form := range []string{"entries1", "slices1", "panes1", "timers1", "records1", "w1:int64:map1", "w1:int64:list1"} {
		if !read[form] {
			t.Errorf("no state with the form %s was read", form)
		}
	}
}

// TestMistakes names what is wrong.
func TestMistakes(t *testing.T) {
	c, err := Open(released)
	if err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][2]string{
		"no operator's name begins":     {"nobody", "x"},
		"there are fold-":               {"fold", "x"},
		"give a longer prefix":          {"group", "groups"},
		"has no entries that could be ": {"sink-53d", "sink.writers"},
	} {
		if err := c.Dump(&bytes.Buffer{}, args[0], args[1], nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", args, err, want)
		}
	}
	if _, err := Open(t.TempDir()); err == nil || !strings.Contains(err.Error(), "give the directory") {
		t.Error(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(released)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "15-0-1.state")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/3] ^= 1
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err = Open(dir); err != nil {
		t.Fatal(err)
	}
	if err := c.Dump(&bytes.Buffer{}, "fold", "accumulators", nil); !errors.Is(err, state.ErrDamaged) || !strings.Contains(err.Error(), "15-0-1.state") {
		t.Errorf("a damaged file: %v", err)
	}
}

type registry struct{ b *state.Backend }

func (r registry) StateBackend() *state.Backend { return r.b }
func (r hand) StateScope() *state.Scope         { return r.Scope }

type hand struct{ *state.Scope }

// TestUserState reads what process functions keep, with and without a time to live, and counts what has a codec of its own.
func TestUserState(t *testing.T) {
	key, err := codec.KeyFor[string]()
	if err != nil {
		t.Fatal(err)
	}
	b := state.NewBackend(key, flow.KeyGroupRange{From: 0, To: 1}, 1, timeservice.NewManual(70))
	r, h, k := registry{&b.Backend}, hand{new(state.Scope)}, "a"
	b.At(h.Scope, key.Hash(&k), &k)
	ttl := state.WithTTL(state.TTL{Duration: time.Hour})
	state.NewValue[int64](r, "value").Set(h, 5)
	state.NewReducing(r, "sum", func(into, v *int64) { *into += *v }, ttl).Add(h, 6)
	state.NewList[string](r, "list", ttl).Append(h, "x", "y")
	state.NewMap[string, bool](r, "map").Put(h, "m", true)
	state.NewValue[int64](r, "own", state.WithCodec[int64](own{codec.MustFor[int64]()})).Set(h, 7)
	var s state.Snapshot
	var out bytes.Buffer
	b.Snapshot(&s, "op")
	if _, _, err := s.WriteFile(&out); err != nil {
		t.Fatal(err)
	}
	f, err := state.OpenSnapshot("file", bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"value": `{"key":"a","value":5}`,
		"sum":   `{"key":"a","value":{"updated":70,"value":6}}`,
		"list":  `{"key":"a","value":[{"updated":70,"value":"x"},{"updated":70,"value":"y"}]}`,
		"map":   `{"key":"a","value":[{"key":"m","value":true}]}`,
		"own":   "",
	} {
		err := f.Each("op", "state/"+name, nil, func(sec state.Section, body []byte) error {
			form := schema.ParseLayout(sec.Format)
			if n, ok := form.Count(body); n != 1 || !ok {
				t.Errorf("%s: %d entries, %v", name, n, ok)
			}
			if !form.Readable() {
				if want != "" {
					t.Errorf("%s: %s is not understood", name, sec.Format)
				}
				return nil
			}
			return form.Each(body, func(e schema.Entry) error {
				if line, err := e.AppendJSON(nil); err != nil || string(line) != want {
					t.Errorf("%s: %s, want %s", name, line, want)
				}
				return nil
			})
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// own is a codec that only its program knows.
type own struct{ flow.Codec[int64] }

func (own) Fingerprint() string { return "own/1" }
