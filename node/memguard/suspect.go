package memguard

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
)

// maxDeaths is how often the process may die under the same suspect. One death may have any cause.
const maxDeaths = 2

// suspect is the job that held the most while memory was short. Its file exists only as long as memory is short.
type suspect struct {
	Job     flow.JobID
	Holding string
	OnDisk  bool
	Deaths  int

	recorded bool // this process has written the file
}

// recall counts the death of the previous process against its suspect.
func (g *Guard) recall() {
	text, err := os.ReadFile(g.cfg.File)
	if err != nil {
		return
	}
	g.remove() // only a death while memory is short again counts
	if json.Unmarshal(text, &g.suspect) != nil {
		g.suspect = suspect{}
		return
	}
	s := &g.suspect
	if s.Deaths++; s.Deaths < maxDeaths || g.cfg.Fail == 0 {
		g.cfg.Log.Warn("the previous process died while memory was short: "+s.Holding, "job", string(s.Job))
		return
	}
	g.fail(s.Job, s.OnDisk, fmt.Errorf("out of memory: the node died %d times in a row while memory was short and %s. %s",
		s.Deaths, s.Holding, cure(s.OnDisk)))
}

// note records the suspect. No sync is needed: the file has to outlive the process, not the machine.
func (g *Guard) note(j actors.JobHeap) {
	s := &g.suspect
	if s.Job != j.Job || s.OnDisk != j.OnDisk {
		*s = suspect{Job: j.Job}
	}
	if s.recorded {
		return
	}
	s.Holding, s.OnDisk, s.recorded = holding(j), j.OnDisk, true
	text, _ := json.Marshal(s) // it has only plain fields
	if err := os.WriteFile(g.cfg.File, text, 0o600); err != nil {
		g.cfg.Log.Warn("cannot record which job holds the most memory", "error", err)
	}
}

// relax forgets the suspect, once memory is no longer short.
func (g *Guard) relax() {
	if g.suspect.recorded {
		g.suspect = suspect{}
		g.remove()
	}
}

// Close records that the process ends on purpose.
func (g *Guard) Close() { g.relax() }

func (g *Guard) remove() {
	if err := os.Remove(g.cfg.File); err != nil && !errors.Is(err, fs.ErrNotExist) {
		g.cfg.Log.Warn("cannot delete the record of the job that held the most memory", "error", err)
	}
}
