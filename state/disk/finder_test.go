package disk

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/state"
)

// Each checkpoint's finder inherits from the previous one, whose files cannot be read any more. Hints are often wrong.
func TestFinderFollowsCheckpoints(t *testing.T) {
	a, random, model := smallArea(t), rand.New(rand.NewPCG(1, 2)), map[string]string{}
	anyKey := func() []byte { return fmt.Appendf(nil, "%09d", random.IntN(600)) } // ten keys share an abbreviation
	contents := map[string][]byte{}
	var files []state.SharedFile
	var found state.RunFinder
	for round := range 12 {
		for range 600 / (round + 1) {
			key := anyKey()
			if random.IntN(5) == 0 {
				delete(model, string(key))
				must(t, a.Delete(append([]byte{0, 0}, key...)))
			} else {
				model[string(key)] = fmt.Sprint(random.Int())
				must(t, a.Put(append([]byte{0, 0}, key...), []byte(model[string(key)])))
			}
		}
		u, name := a.NewUpload(), fmt.Sprint(round)
		must(t, u.Freeze(0))
		write := func(b []byte) error { contents[name] = append(contents[name], b...); return nil }
		directories, older, err := u.Write(state.RunTarget{Write: write, Older: files, MaxFiles: 8})
		must(t, err)
		u.Release()
		files = append([]state.SharedFile{{Name: name, Size: int64(len(contents[name]))}}, older...)
		must(t, u.Install(files[0], nil))
		stored := state.StoredRuns{Directory: directories[0]}
		for _, f := range files {
			stored.Files = append(stored.Files, state.RunFile{Name: f.Name, Size: f.Size, Reader: bytes.NewReader(contents[f.Name])})
		}
		found, err = openFinder(stored, found)
		must(t, err)
		for range 4 {
			keys := make([][]byte, random.IntN(2*state.MaxExpected))
			for i := range keys {
				keys[i] = anyKey()
				must(t, found.(state.BatchFinder).Expect(keys[i]))
			}
			for _, key := range keys {
				if random.IntN(8) == 0 {
					key = anyKey()
				}
				if value, err := found.Find(key); err != nil || string(value) != model[string(key)] {
					t.Fatalf("checkpoint %d has %q for %s, want %q: %v", round, value, key, model[string(key)], err)
				}
			}
		}
		for _, f := range stored.Files {
			f.Reader.(*bytes.Reader).Reset(nil)
		}
	}
}
