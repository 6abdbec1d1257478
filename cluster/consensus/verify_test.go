package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	_ "github.com/weirstream/weir/internal/testing/seedtest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// readBack opens a log as a server does, and returns the data of its entries.
func readBack(dir string) (data []string, warned bool, err error) {
	log, snaps, err := openOffline(dir)
	if err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, log.close()) }()
	if err := verify(dir, log, snaps); err != nil {
		return nil, false, err
	}
	last, err := log.LastIndex()
	for i := uint64(1); i <= last && err == nil; i++ {
		var l raft.Log
		err = log.GetLog(i, &l)
		data = append(data, string(l.Data))
	}
	return data, log.oneMeta, err
}

// Whatever happens to the file, the log is whole or the server says so. bbolt alone faults, panics or loops on many of these.
func TestDamageToTheLogIsNeverSilent(t *testing.T) {
	t.Parallel()
	const entries = 40
	s := newStore(t)
	must(t, s.SetUint64(currentTermKey, 1))
	var all []*raft.Log
	for i := range uint64(entries) {
		all = append(all, &raft.Log{Index: i + 1, Term: 1, Data: bytes.Repeat([]byte{'x'}, 300)})
	}
	must(t, errors.Join(s.StoreLogs(all[:entries-1]), s.StoreLog(all[entries-1])))
	page := s.db.Info().PageSize
	must(t, s.close())
	sound, err := os.ReadFile(s.path)
	must(t, err)
	dir := t.TempDir()
	try := func(what string, file []byte) {
		must(t, os.WriteFile(filepath.Join(dir, LogFile), file, 0o600))
		data, warned, err := readBack(dir)
		if err != nil && !strings.Contains(err.Error(), LogFile) || err == nil && !warned && len(data) != entries {
			t.Errorf("%s: %d entries, %v", what, len(data), err)
		}
	}
	for at := 0; at < len(sound); at += page {
		if len(bytes.Trim(sound[at:at+page], "\x00")) == 0 {
			continue
		}
		try(fmt.Sprint("cut at ", at+1), sound[:at+1])
		file := bytes.Clone(sound)
		clear(file[at : at+page])
		try(fmt.Sprint("zeros at ", at), file)
		for i := at; i < at+128; i += 2 { // headers, elements and the first keys
			file := bytes.Clone(sound)
			file[i] ^= 1 << (i / 2 % 3)
			try(fmt.Sprint("a bit at ", i), file)
		}
	}
}

// The check knows bbolt's format, and must accept each tree that bbolt builds.
func TestSoundFilesPassTheCheck(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		s, err := openStore(filepath.Join(t.TempDir(), LogFile))
		must(t, err)
		s.db.NoSync = true
		next := uint64(1)
		for range rapid.IntRange(1, 6).Draw(rt, "steps") {
			var batch []*raft.Log
			size := rapid.SampledFrom([]int{10, 900, 5000}).Draw(rt, "size")
			for range rapid.IntRange(0, 300).Draw(rt, "entries") {
				batch, next = append(batch, &raft.Log{Index: next, Data: make([]byte, size)}), next+1
			}
			from := rapid.Uint64Range(0, next).Draw(rt, "from")
			must(t, errors.Join(s.StoreLogs(batch), s.DeleteRange(from, rapid.Uint64Range(from, next).Draw(rt, "to"))))
		}
		must(t, s.close())
		if oneMeta, err := checkFile(s.path); err != nil || oneMeta {
			rt.Fatal(oneMeta, err)
		}
		must(t, os.Remove(s.path))
	})
}

func TestAServerRefusesADamagedDirectory(t *testing.T) {
	t.Parallel()
	cfg := config(t, "a", 1)
	s := start(t, cfg)
	s.await(t, "leadership", anyLeader)
	s.propose(t, "one")
	must(t, s.raft.Snapshot().Error())
	s.propose(t, "precious")
	must(t, s.store.DeleteRange(0, 2)) // as a compaction does
	must(t, s.Close())
	_, snapshot, err := newestSnapshot(cfg.Dir)
	must(t, err)
	snapshot = filepath.Join(SnapshotsDir, filepath.Base(snapshot))
	edit := func(name, old, changed string) func(*Config) error {
		return func(c *Config) error {
			b, err := os.ReadFile(filepath.Join(c.Dir, name))
			return errors.Join(err, os.WriteFile(filepath.Join(c.Dir, name), bytes.ReplaceAll(b, []byte(old), []byte(changed)), 0o600))
		}
	}
	for name, c := range map[string]struct {
		damage func(*Config) error
		want   string
	}{
		"an entry":           {edit(LogFile, "precious", "previous"), "wrong checksum: damaged. If the cluster"},
		"the term":           {edit(LogFile, "CurrentTerm", "CurrentTerl"), "its term is 0"},
		"a snapshot":         {edit(snapshot+"/state.bin", "one", "two"), snapshot + " is damaged"},
		"its description":    {edit(snapshot+"/meta.json", "{", "["), snapshot + " is damaged"},
		"its name":           {edit(snapshot+"/meta.json", `{"Version":1,"ID":"`, `{"Version":1,"ID":"x`), snapshot + " is damaged"},
		"its index":          {edit(snapshot+"/meta.json", `"Index":`, `"Index":1`), "meta.json is damaged"},
		"a deleted snapshot": {func(c *Config) error { return os.RemoveAll(filepath.Join(c.Dir, snapshot)) }, "entry 1 is missing"},
		"the node's id":      {func(c *Config) error { c.NodeID = "b"; return nil }, `belongs to node "a"`},
	} {
		copied := config(t, "a", 1)
		copied.Machine, copied.Log = newTally(), slog.New(slog.DiscardHandler)
		must(t, os.CopyFS(copied.Dir, os.DirFS(cfg.Dir)))
		must(t, c.damage(&copied))
		n, err := Start(copied)
		if err == nil {
			must(t, n.Close())
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
	for _, want := range []bool{true, false} { // a snapshot without its log is not the state of a server
		if has, err := HasState(cfg.Dir); err != nil || has != want {
			t.Errorf("HasState is %v, want %v: %v", has, want, err)
		}
		must(t, os.Truncate(filepath.Join(cfg.Dir, LogFile), 0))
	}
}
