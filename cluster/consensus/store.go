package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/weirstream/weir/cluster"
)

// storeFormat is written into a new store.
const storeFormat = 1

// lockWait is how long opening waits for another process to let go.
const lockWait = 300 * time.Millisecond

var (
	logBucket    = []byte("log")    // index in 8 bytes, big-endian: entry. Its sequence is at most the last index
	stableBucket = []byte("stable") // raft's own keys: term, vote
	aboutBucket  = []byte("about")  // format
	formatKey    = []byte("format")
)

// store is raft's log and its few settled values, in one bbolt file. Each call that writes is one transaction and one
// sync of the disk. Any goroutine may call it.
type store struct {
	db   *bbolt.DB
	path string
	// oneMeta says that the file was opened with one of its two meta pages invalid.
	oneMeta bool
}

var (
	_ raft.LogStore    = (*store)(nil)
	_ raft.StableStore = (*store)(nil)
)

func openStore(path string) (*store, error) {
	var db *bbolt.DB
	oneMeta, err := checkFile(path)
	if err == nil {
		db, err = bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockWait, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType})
	}
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("raft log %s is %w: stop that process, or give this node another data directory", path, cluster.ErrInUse)
	}
	if err != nil {
		isSystems := errors.As(err, new(syscall.Errno)) // such as a full disk, or no permission: the file may be sound
		if err = fmt.Errorf("raft log %s cannot be opened: %w", path, err); !isSystems {
			err = withWayOut(filepath.Dir(path), err)
		}
		return nil, err
	}
	s := &store{db: db, path: path, oneMeta: oneMeta}
	fresh := false
	err = db.View(func(tx *bbolt.Tx) error {
		first, _ := tx.Cursor().First() // only the key matters
		fresh = first == nil
		if fresh {
			return nil
		}
		return checkBuckets(tx)
	})
	if errors.Is(err, errDamaged) {
		err = withWayOut(filepath.Dir(path), err)
	}
	if fresh && err == nil {
		err = db.Update(s.prepare)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("raft log %s: %w", path, err), db.Close())
	}
	return s, nil
}

// prepare makes what a store has, in one transaction: it has all of it or none.
func (s *store) prepare(tx *bbolt.Tx) error {
	for _, b := range [][]byte{logBucket, stableBucket, aboutBucket} {
		if _, err := tx.CreateBucketIfNotExists(b); err != nil {
			return err
		}
	}
	return tx.Bucket(aboutBucket).Put(formatKey, indexKey(storeFormat))
}

func checkBuckets(tx *bbolt.Tx) error {
	var v []byte
	if about := tx.Bucket(aboutBucket); about != nil {
		v = about.Get(formatKey)
	}
	if len(v) != 8 {
		return fmt.Errorf("its format is missing: %w", errDamaged)
	}
	if format := binary.BigEndian.Uint64(v); format > storeFormat {
		return fmt.Errorf("its format is %d, this release reads up to %d: %w", format, storeFormat, cluster.ErrNewer)
	}
	if tx.Bucket(logBucket) == nil || tx.Bucket(stableBucket) == nil {
		return fmt.Errorf("a bucket is missing: %w", errDamaged)
	}
	return nil
}

func indexKey(i uint64) []byte { return binary.BigEndian.AppendUint64(nil, i) }

// indexOf is 0 for a key that is not an index.
func indexOf(key []byte) uint64 {
	if len(key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(key)
}

// FirstIndex implements raft.LogStore.
func (s *store) FirstIndex() (uint64, error) { return s.edge((*bbolt.Cursor).First) }

// LastIndex implements raft.LogStore.
func (s *store) LastIndex() (uint64, error) { return s.edge((*bbolt.Cursor).Last) }

func (s *store) edge(move func(*bbolt.Cursor) (k, v []byte)) (index uint64, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		k, _ := move(tx.Bucket(logBucket).Cursor()) // only the key matters
		index = indexOf(k)
		return nil
	})
	return index, err
}

// GetLog implements raft.LogStore.
func (s *store) GetLog(index uint64, l *raft.Log) error {
	return s.db.View(func(tx *bbolt.Tx) error {
		v := tx.Bucket(logBucket).Get(indexKey(index))
		if v == nil {
			return raft.ErrLogNotFound
		}
		if err := readEntry(index, v, l); err != nil {
			return fmt.Errorf("raft log %s: %w", s.path, err)
		}
		return nil
	})
}

// StoreLog implements raft.LogStore.
func (s *store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (s *store) StoreLogs(ls []*raft.Log) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(logBucket)
		b.FillPercent = 0.9 // entries come in order
		for _, l := range ls {
			if err := b.Put(indexKey(l.Index), appendEntry(nil, l)); err != nil {
				return err
			}
			if err := b.SetSequence(l.Index); err != nil {
				return err
			}
		}
		return nil
	})
}

// DeleteRange implements raft.LogStore. Both ends are included.
func (s *store) DeleteRange(from, to uint64) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(logBucket)
		var keys [][]byte // a cursor may skip keys while it deletes
		c := b.Cursor()
		for k, _ := c.Seek(indexKey(from)); len(k) == 8 && binary.BigEndian.Uint64(k) <= to; k, _ = c.Next() {
			keys = append(keys, k)
		}
		for _, k := range keys {
			if err := b.Delete(k); err != nil {
				return err
			}
		}
		if to >= b.Sequence() {
			return b.SetSequence(0) // the next entry sets it again
		}
		return nil
	})
}

// Set implements raft.StableStore.
func (s *store) Set(key, val []byte) error {
	return s.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(stableBucket).Put(key, val) })
}

// Get implements raft.StableStore. What is not there is empty.
func (s *store) Get(key []byte) (val []byte, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		val = append(val, tx.Bucket(stableBucket).Get(key)...)
		return nil
	})
	return val, err
}

// SetUint64 implements raft.StableStore.
func (s *store) SetUint64(key []byte, val uint64) error { return s.Set(key, indexKey(val)) }

// GetUint64 implements raft.StableStore. What is not there is 0.
func (s *store) GetUint64(key []byte) (uint64, error) {
	v, err := s.Get(key)
	if err != nil || len(v) == 0 {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("raft log %s: value of %q: %w", s.path, key, errDamaged)
	}
	return binary.BigEndian.Uint64(v), nil
}

func (s *store) close() error { return s.db.Close() }
