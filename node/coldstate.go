package node

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

// Directories in the data directory.
const (
	// stateDir has the state that memory has no room for, in a directory for each process. It is worth nothing once the process has ended.
	stateDir = "state"
	// copiesDir has local copies of checkpoints.
	copiesDir = "recovery"
)

// coldState is the disk for the state of a process. It is opened when the first job needs it.
type coldState struct {
	set     *settings.Settings
	managed int64         // bytes for the whole node
	scratch *scratch.Pool // of batch operators

	mu     sync.Mutex // guards what follows
	memory int64      // bytes for this process
	store  *disk.Store
	aside  int64 // bytes of the store's budget that are set aside for what it does not count
}

// managedMemory is the node's budget for state in bytes, on a machine or in a container of total bytes.
func managedMemory(set *settings.Settings, total int64) (int64, error) {
	if set.Memory > 0 && (total == 0 || set.Memory < total) {
		total = set.Memory
	}
	switch {
	case set.ManagedFraction == 0:
		return set.ManagedMemory, nil
	case total == 0:
		return 0, errors.New("taskmanager.memory.managed.fraction: cannot determine this system's memory size: set " +
			"taskmanager.memory.managed.size")
	}
	return max(int64(set.ManagedFraction*float64(total)), disk.MinBudget), nil
}

// openState gives subtasks a disk for their state, and for copies of their checkpoints. The process of a program uses the data directory of its node.
func (p *process) openState() error {
	total, _ := machineMemory()
	managed, err := managedMemory(p.set, total)
	if err != nil {
		return err
	}
	if p.dir != nil {
		if err := disk.RemoveAll(filepath.Join(p.set.DataDir, stateDir)); err != nil {
			p.log.Warn("the state of an earlier process was not deleted", "error", err)
		}
	}
	p.cold = &coldState{set: p.set, managed: managed, memory: managed}
	p.cold.scratch = scratch.NewPool(filepath.Join(p.set.DataDir, stateDir), managed)
	if p.env.Scratch = p.cold.scratch; p.set.Encryption.Enabled() {
		p.cold.scratch.Encrypt()
	}
	if p.env.Cold = p.cold.subtask; p.worker == nil {
		p.env.Lent = func(slots int) { p.cold.holdSlots(p.set.Slots - slots) }
	}
	p.closing(func() {
		if err := p.cold.close(); err != nil {
			p.log.Warn("the state on disk was not deleted; the next start will delete it", "error", err)
		}
	})
	copies := checkpoint.NewLocalCopies(filepath.Join(p.set.DataDir, copiesDir))
	if p.keys != nil {
		copies.Encrypt(p.keys)
	}
	if p.keys != nil && p.worker == nil {
		if err := copies.DeleteUnencrypted(); err != nil {
			return fmt.Errorf("cannot delete the unencrypted local copies of checkpoints: %w", err)
		}
	}
	if p.set.LocalRecovery {
		p.env.Copies = copies
	}
	p.ended.Go(func() { p.sweepCopies(copies) }) // also those from before the setting was turned off
	return nil
}

// sweepCopies ends with the process.
func (p *process) sweepCopies(copies *checkpoint.LocalCopies) {
	tick := time.NewTicker(checkpoint.SweepCopiesEvery)
	defer tick.Stop()
	for {
		select {
		case <-p.ctx.Done():
			return
		case now := <-tick.C:
			if err := copies.Sweep(now); err != nil {
				p.log.Warn("old local copies of checkpoints were not deleted", "error", err)
			}
		}
	}
}

// subtask is actors.Env.Cold.
func (c *coldState) subtask(backend string) (_ *state.Cold, err error) {
	on := cmp.Or(settings.Backend(backend), c.set.StateBackend)
	if !on.OnDisk() {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil {
		if c.store, err = disk.OpenTemp(filepath.Join(c.set.DataDir, stateDir), c.memory); err != nil {
			return nil, fmt.Errorf("state.backend.type %s: %w", on, err)
		}
		if c.set.Encryption.Enabled() {
			c.store.Encrypt()
		}
	}
	return c.store.SubtaskOn(string(on))
}

// holdSlots gives the process the share of the node's budget that so many slots have. The node's own process has those that no program has.
// It is called at each heartbeat.
func (c *coldState) holdSlots(slots int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory = max(c.managed*int64(max(slots, 1))/int64(max(c.set.Slots, 1)), disk.MinBudget)
	c.scratch.SetBudget(c.memory)
	if c.store != nil {
		c.store.SetMemory(c.memory)
		c.setAside(heapgoal.Live())
	}
}

// setAside has the tables leave room for what else is alive on a heap of so many bytes, mostly records on their way. A large budget has that
// room anyway. The room is bounded, because jobs on the heap may take any amount.
func (c *coldState) setAside(live int64) {
	const most = 32 << 20 // bytes
	budget := c.store.Budget()
	uncounted := live - (budget.Used() - c.aside)
	want := min(max(uncounted-c.memory/8, 0), c.memory/3, most)
	step := want - c.aside
	if step < 0 {
		step /= 4 // live is as old as the last collection, and the next checkpoint needs the room again
	}
	budget.Reserve(step)
	c.aside += step
}

func (c *coldState) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil {
		return nil
	}
	return c.store.Close()
}

func (c *coldState) addMetrics(set *metrics.Set, labels []metrics.Label) {
	c.mu.Lock()
	defer c.mu.Unlock()
	used := int64(0)
	if c.store != nil {
		used = c.store.Budget().Used() - c.aside
	}
	set.Define(taskManagerScope, "Status.Flink.Memory.Managed.Used", "Bytes of memory used by disk-backed state in the "+
		"node's own process.").Add(float64(used), labels)
	set.Define(taskManagerScope, "Status.Flink.Memory.Managed.Total", "Memory budget of disk-backed "+
		"state, in bytes.").Add(float64(c.managed), labels)
}

// addStates tells the figures of the states of one operator.
func addStates(set *metrics.Set, states []state.Reading, operator string, of []metrics.Label) {
	for _, r := range states {
		if r.Operator != operator {
			continue
		}
		labels := append(of[:len(of):len(of)], metrics.Label{Name: "state_name", Value: r.State})
		add := func(name, help string, v int64) { own(set, operatorScope, name, help).Add(float64(v), labels) }
		add("state_memory_bytes", "Bytes of a state that are in memory. Without a disk, its encoded size in the last checkpoint.", r.Memory)
		add("state_disk_bytes", "Bytes of a state that are on disk.", r.Disk)
		add("state_pending_bytes", "Bytes of a state that are waiting to be written to disk.", r.Pending)
		add("state_lookups", "Key lookups in a state.", r.Lookups)
		add("state_disk_reads", "Key lookups that were served from disk instead of memory.", r.DiskReads)
	}
}
