package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// Raft panics if it cannot read an entry, and passes over a snapshot that it cannot read. So a server checks its
// directory before it starts (I9).

// SnapshotsDir is where Raft's file store keeps a folder for each snapshot, named TERM-INDEX-TIME.
const SnapshotsDir = "snapshots"

// maxTerm bounds the terms that a cluster can reach: attempt numbers have no room for more.
const maxTerm = 1 << 32

// ownerKey, in the stable store, is the id of the node that has written the log. Releases up to 0.4 do not set it.
var ownerKey = []byte("WeirNode")

// withWayOut adds to the error of a damaged directory what its operator can do.
func withWayOut(dir string, err error) error {
	return fmt.Errorf("%w. If the cluster has other jobmanagers, delete the folder %s and start this node again: it joins them and "+
		"copies their metadata. Otherwise restore a backup with weir restore FILE --replace", err, dir)
}

// HasState reports whether the directory of a stopped server has entries of a log, or a snapshot that its log belongs to.
// A snapshot alone does not count: it lacks the server's vote and all later entries.
func HasState(dir string) (has bool, err error) {
	path := filepath.Join(dir, LogFile)
	if st, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && st.Size() == 0 {
		return false, nil
	}
	log, err := openStore(path)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.close()) }()
	last, err := log.LastIndex()
	if err != nil || last > 0 {
		return last > 0, err
	}
	term, err := log.Get(currentTermKey)
	if err != nil {
		return false, err
	}
	newest, _, err := newestSnapshot(dir) // its name does not matter
	return newest > 0 && strings.Trim(string(term), "\x00") != "", err
}

// checkFile checks the pages of a store that exists. It holds the file's lock meanwhile.
func checkFile(path string) (oneMeta bool, err error) {
	st, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && st.Size() == 0 {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockWait, ReadOnly: true})
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return checkPages(f, st.Size(), db.Info().PageSize)
}

// verify checks that each entry is sound, and that a snapshot and the entries after it reach up to all that the server
// has stored.
func verify(dir string, log *store, snaps raft.SnapshotStore) error {
	newest, name, err := newestSnapshot(dir)
	if err != nil {
		return err
	}
	usable, err := usableSnapshot(dir, name, snaps)
	if err != nil {
		return err
	}
	next, err := log.checkEntries(usable + 1)
	switch {
	case newest > usable && (next <= newest || errors.Is(err, errGap)):
		return fmt.Errorf("raft snapshot %s is %w, and %s no longer has its entries", name, errDamaged, log.path)
	case errors.Is(err, errGap):
		return fmt.Errorf("raft log %s: entry %d is missing, and no snapshot in %s has it: %w",
			log.path, next, filepath.Join(dir, SnapshotsDir), errDamaged)
	case err != nil:
		return fmt.Errorf("raft log %s: %w", log.path, err)
	}
	return nil
}

// newestSnapshot returns the index and the path of the newest snapshot by its name, whether it can be read or not.
func newestSnapshot(dir string) (newest uint64, path string, err error) {
	all, err := os.ReadDir(filepath.Join(dir, SnapshotsDir))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, "", nil
	}
	for _, e := range all {
		var term, index, at uint64
		_, unnamed := fmt.Sscanf(e.Name(), "%d-%d-%d", &term, &index, &at) // the count says no more than the error
		if unnamed == nil && !strings.HasSuffix(e.Name(), ".tmp") && index > newest {
			newest, path = index, filepath.Join(dir, SnapshotsDir, e.Name())
		}
	}
	return newest, path, err
}

// usableSnapshot returns the index of the snapshot that Raft will start from, or 0. If none can be opened, the error
// names the folder newest, because the ID in a meta.json may be the damaged part.
func usableSnapshot(dir, newest string, snaps raft.SnapshotStore) (uint64, error) {
	all, err := snaps.List()
	if err != nil {
		return 0, err
	}
	for _, s := range all {
		_, r, err := snaps.Open(s.ID) // it compares the checksum, and s has the description already
		if err != nil {
			continue // Raft takes the next one too
		}
		if !strings.HasPrefix(s.ID, fmt.Sprintf("%d-%d-", s.Term, s.Index)) || len(s.Configuration.Servers) == 0 {
			err = fmt.Errorf("raft snapshot %s: its meta.json is %w", filepath.Join(dir, SnapshotsDir, s.ID), errDamaged)
		}
		return s.Index, errors.Join(err, r.Close())
	}
	if len(all) > 0 {
		return 0, fmt.Errorf("raft snapshot %s is %w", cmp.Or(newest, filepath.Join(dir, SnapshotsDir)), errDamaged)
	}
	return 0, nil
}

var errGap = errors.New("an entry is missing")

// checkEntries reads all entries. Those from index next on must have no gap. It returns the index that follows them, or
// the first that is missing.
func (s *store) checkEntries(next uint64) (uint64, error) {
	term, err := s.GetUint64(currentTermKey)
	if err != nil {
		return next, err
	}
	err = s.db.View(func(tx *bbolt.Tx) error {
		var l raft.Log
		b := tx.Bucket(logBucket)
		err := b.ForEach(func(k, v []byte) error {
			if len(k) != 8 {
				return fmt.Errorf("the key after entry %d: %w", l.Index, errDamaged)
			}
			if err := readEntry(indexOf(k), v, &l); err != nil {
				return err
			}
			if l.Index > next {
				return errGap
			}
			next = max(next, l.Index+1)
			return nil
		})
		switch {
		case err != nil:
			return err
		case l.Index < b.Sequence() && next <= b.Sequence():
			return fmt.Errorf("it ends with entry %d instead of %d: %w", l.Index, b.Sequence(), errDamaged)
		case term < l.Term || term >= maxTerm:
			return fmt.Errorf("its term is %d, and that of its last entry %d: %w", term, l.Term, errDamaged)
		}
		return nil
	})
	return next, err
}

// checkOwner refuses the log of another node. A server under a different id would have no seat in its own cluster.
func (s *store) checkOwner(nodeID string) error {
	owner, err := s.Get(ownerKey)
	if err == nil && len(owner) > 0 && string(owner) != nodeID {
		err = fmt.Errorf("raft log %s belongs to node %q, but the file NODE_ID of the data directory says %s: if that file was damaged "+
			"or deleted, write the first ID into it; if the directory is a copy of another node's, start with an empty one and weir.join",
			s.path, owner, nodeID)
	}
	return err
}

// claimLog records the owner of the log, unless an earlier release has written it and the node's id is in doubt.
func (n *Node) claimLog() {
	owner, err := n.store.Get(ownerKey)
	switch servers := n.servers(); {
	case err != nil || string(owner) == n.cfg.NodeID:
	case len(servers) > 0 && !hasServer(servers, n.cfg.NodeID):
		n.log.Warn("this node has no seat in its Raft log: unless it was removed, the file NODE_ID of the data directory has changed",
			"node", n.cfg.NodeID, "servers", servers)
	default:
		err = n.store.Set(ownerKey, []byte(n.cfg.NodeID))
	}
	if err != nil {
		n.log.Warn("cannot record the owner of the Raft log", "error", err)
	}
}
