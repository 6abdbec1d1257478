package engine

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/security/encryption"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

// Directories in the data directory.
const (
	// StateDir has the state that memory has no room for, in a directory for each process. It is worth nothing once the
	// process has ended.
	StateDir = "state"
	// CopiesDir has local copies of checkpoints.
	CopiesDir = "recovery"
)

// ColdState is the disk for the state of a process. It is opened when the first job needs it.
type ColdState struct {
	set     *settings.Settings
	managed int64         // bytes for the whole node
	scratch *scratch.Pool // of batch operators
	copies  *checkpoint.LocalCopies

	mu     sync.Mutex // guards what follows
	memory int64      // bytes for this process
	disk   int64      // the same on the disk; 0 is no limit
	moved  bool       // a job has moved to disk by itself, and the budget is not set: see stateMemory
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

// openColdState gives subtasks a disk for their state, and for copies of their checkpoints. A worker process uses the
// data directory of its node.
func openColdState(scope *proc.Scope, env *actors.Env, keys *encryption.Keys) (*ColdState, error) {
	set := scope.Set
	total, _ := proc.MachineMemory()
	managed, err := managedMemory(set, total)
	if err != nil {
		return nil, err
	}
	c := &ColdState{
		set: set, managed: managed, memory: managed, disk: set.DiskLimit,
		scratch: scratch.NewPool(filepath.Join(set.DataDir, StateDir), managed),
		copies:  checkpoint.NewLocalCopies(filepath.Join(set.DataDir, CopiesDir)),
	}
	c.scratch.SetBudget(c.stateMemory())
	if keys != nil {
		c.scratch.Encrypt()
		c.copies.Encrypt(keys)
	}
	env.MayMove = set.Unset.Backend && disk.CheckBackend(disk.Pebble) == nil
	if env.Scratch, env.Cold = c.scratch, c.subtask; set.LocalRecovery {
		env.Copies = c.copies
	}
	scope.Closing(func() {
		if err := c.close(); err != nil {
			scope.Log.Warn("the state on disk was not deleted; the next start will delete it", "error", err)
		}
	})
	return c, nil
}

// RemoveLeftovers deletes the state of earlier processes, and local copies that should be encrypted and are not. A node
// calls it before it runs anything.
func (c *ColdState) RemoveLeftovers(log *slog.Logger) error {
	if err := disk.RemoveAll(filepath.Join(c.set.DataDir, StateDir)); err != nil {
		log.Warn("the state of an earlier process was not deleted", "error", err)
	}
	if !c.set.Encryption.Enabled() {
		return nil
	}
	if err := c.copies.DeleteUnencrypted(); err != nil {
		return fmt.Errorf("cannot delete the unencrypted local copies of checkpoints: %w", err)
	}
	return nil
}

// copiesSweeper deletes old local copies, including those from before local recovery was turned off.
func (c *ColdState) copiesSweeper(log *slog.Logger) actors.Service {
	return actors.Service{Name: "copies-sweeper", Every: checkpoint.SweepCopiesEvery, Start: func(func(func())) func() {
		return func() {
			if err := c.copies.Sweep(time.Now()); err != nil {
				log.Warn("old local copies of checkpoints were not deleted", "error", err)
			}
		}
	}}
}

// subtask is actors.Env.Cold.
func (c *ColdState) subtask(backend string) (_ *state.Cold, err error) {
	on := cmp.Or(settings.Backend(backend), c.set.StateBackend)
	if backend == actors.MovedBackend {
		on = settings.Pebble
	}
	if !on.OnDisk() {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil {
		if c.store, err = disk.OpenTemp(filepath.Join(c.set.DataDir, StateDir), c.stateMemory()); err != nil {
			return nil, fmt.Errorf("state.backend.type %s: %w", on, err)
		}
		c.store.SetEagerRestore(c.set.EagerRestore)
		if c.store.SetDiskLimit(c.disk); c.set.Encryption.Enabled() {
			c.store.Encrypt()
		}
	}
	if backend == actors.MovedBackend && c.set.Unset.ManagedMemory {
		c.moved = true
		c.store.SetMemory(c.stateMemory())
	}
	return c.store.SubtaskOn(string(on))
}

// movedPercent is the default of Flink's taskmanager.memory.managed.fraction.
const movedPercent = 40

// stateMemory is the budget of the store. The default size would be more than a small process has, and a sliver of what
// a job had on the heap of a large one. So the memory limit caps the default, and replaces it after a move. The caller
// holds mu.
func (c *ColdState) stateMemory() int64 {
	if !c.set.Unset.ManagedMemory {
		return c.memory
	}
	hard, _ := proc.HardMemoryLimit() // the processes of a node share it, as they share managed
	limit, _ := proc.MemoryLimit()
	if hard > 0 {
		limit = min(limit, int64(float64(hard)*float64(c.memory)/float64(c.managed)))
	}
	derived := max(cmp.Or(limit/100*movedPercent, c.memory), disk.MinBudget)
	if c.moved {
		return derived
	}
	return min(derived, c.memory)
}

// HoldSlots gives the process the share of the node's budget that so many slots have. The node's own process has those
// that no program has. It is called at each heartbeat.
func (c *ColdState) HoldSlots(slots int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory = max(c.managed*int64(max(slots, 1))/int64(max(c.set.Slots, 1)), disk.MinBudget)
	c.scratch.SetBudget(min(c.memory, c.stateMemory()))
	if limit := c.set.DiskLimit; limit > 0 {
		c.disk = max(limit/int64(max(c.set.Slots, 1))*int64(max(slots, 1)), 1)
	}
	if c.store != nil {
		c.store.SetDiskLimit(c.disk)
		memory := c.stateMemory()
		c.store.SetMemory(memory)
		c.setAside(heapgoal.Live(), memory)
	}
}

// setAside has the tables leave room for what else is alive on a heap of so many bytes, mostly records on their way. A
// large budget has that room anyway. The room is bounded, because jobs on the heap may take any amount.
func (c *ColdState) setAside(live, memory int64) {
	const most = 32 << 20 // bytes
	budget := c.store.Budget()
	uncounted := live - (budget.Used() - c.aside)
	want := min(max(uncounted-memory/8, 0), memory/3, most)
	step := want - c.aside
	if step < 0 {
		step /= 4 // live is as old as the last collection, and the next checkpoint needs the room again
	}
	budget.Reserve(step)
	c.aside += step
}

func (c *ColdState) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil {
		return nil
	}
	return c.store.Close()
}

// Memory returns the bytes that state uses in this process, the budget of this process, and that of the whole node.
func (c *ColdState) Memory() (used, budget, managed int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store != nil {
		used = c.store.Budget().Used() - c.aside
	}
	budget = c.stateMemory()
	if budget < c.memory { // capped by the memory limit
		return used, budget, c.managed - c.memory + budget
	}
	return used, budget, max(c.managed, budget)
}
