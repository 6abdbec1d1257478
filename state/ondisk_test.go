package state

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/memdisk"
)

// testCold, while it is set, has the tests of this package run with a disk below all backends.
var testCold func() *Cold

// memoryDisk is a Disk.
type memoryDisk struct{ *memdisk.Disk }

func (d memoryDisk) View() (DiskView, error) { return d.Entries(), nil }

// NoMemory is a Cold that has everything written to the disk at once.
func NoMemory() *Cold { return NewCold(memoryDisk{memdisk.New()}, NewBudget(0)) }

// OnDisk runs tests with a disk below, and no memory.
func OnDisk(t *testing.T, tests map[string]func(t *testing.T)) {
	testCold = NoMemory
	defer func() { testCold = nil }()
	for name, test := range tests {
		t.Run(name, test)
	}
}

// CoolTest gives b the disk that tests are run with, if there is one.
func CoolTest(b *Backend) {
	if testCold != nil {
		b.Cool(testCold())
	}
}

// AllKeys is the number of keys of a backend, wherever they are.
func AllKeys(b *Backend) int {
	n := b.Len()
	if b.cold == nil || !b.cold.spilled {
		return n
	}
	view, err := b.cold.disk.View()
	mustDisk(err)
	mustDisk(view.Scan(b.cold.prefix, b.cold.end, func(key, _ []byte) error {
		k := b.keys.rows.keys.newKey()
		_, err := b.keys.rows.keys.codec.read(append([]byte(nil), key[keyAt:]...), k)
		hash := b.keys.rows.keys.hash(k)
		if b.keys.find(b.keys.rows.shardOf(hash), hash, k) == none {
			n++
		}
		return err
	}))
	return n
}

func TestValuesThatGrowKeepToTheBudget(t *testing.T) {
	const keys, size, limit = 32, 1 << 20, 8 << 20
	key, cold := mustKey[int64](t), NewCold(memoryDisk{memdisk.New()}, NewBudget(limit))
	table := NewKeyedTable(key, mustCodec[string](t), flow.KeyGroupRange{To: 128}, 128)
	table.Rows.Cool(cold)
	for _, value := range []string{"", strings.Repeat("x", size)} {
		for k := range int64(keys) {
			v, _ := table.Upsert(key.Hash(&k), &k)
			*v = value
			cold.NoteInput(int64(len(value)))
			cold.MakeRoom()
		}
	}
	if n := table.Rows.Len(); n > 2*limit/size {
		t.Errorf("%d values of 1 MiB are in memory", n)
	}
}

func TestBackendOnDisk(t *testing.T) {
	OnDisk(t, map[string]func(t *testing.T){
		"value":                   TestValue,
		"reducing":                TestReducingAndAggregating,
		"list":                    TestList,
		"delete while looking":    TestMapDeleteWhileLooking,
		"user states":             TestUserStates,
		"snapshot while writing":  TestSnapshotWhileWriting,
		"restore first":           TestRestoreBeforeDeclaring,
		"written once":            TestSnapshotIsWrittenOnce,
		"TTL of values":           TestTTLValue,
		"TTL of elements":         TestTTLElements,
		"TTL and reading":         TestTTLUpdateOnReadOfElements,
		"sweep":                   TestSweep,
		"TTL and snapshots":       TestTTLSnapshot,
		"TTL and a clock's steps": TestTTLClockStepsBack,
	})
}
