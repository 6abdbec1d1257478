package cluster

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/weirstream/weir/internal/fsync"
)

// dataFormat is the format of a data directory. A release reads its own and all before it.
const dataFormat = 1

// The files of a data directory.
const (
	lockFile    = "LOCK"       // held while a process uses the directory
	versionFile = "VERSION"    // "weir <format> <release>"
	nodeFile    = "NODE_ID"    // made once
	clusterFile = "CLUSTER_ID" // made when the node has found its cluster
	hadLogFile  = "HAD_LOG"    // empty; made when the node has got a place in a Raft cluster
	keyFile     = "gossip.keys"

	// clusterSumFile has a checksum of the cluster's id, which damage can turn into another valid one. Earlier releases lack it.
	clusterSumFile = "CLUSTER_ID.sum"
)

// RaftDir is the directory of a jobmanager's log, in its data directory.
const RaftDir = "raft"

// maxSmallFile, in bytes, bounds the files of a data directory but its stores.
const maxSmallFile = 64 << 10

// ErrInUse is wrapped by the error of opening a data directory that another process has opened.
var ErrInUse = errors.New("in use by another process")

// DataDir is what a node keeps on its own disk. One process at a time has it open; any goroutine of it may use it.
type DataDir struct {
	path   string
	lock   *os.File
	nodeID string
	newID  bool // nodeID was made by this process
	// guards what is below, and the writing of files
	mu        sync.Mutex
	clusterID string
	hadLog    bool
}

// OpenDataDir opens the data directory at path, and makes it when there is none. release is the binary's version, for
// messages only.
func OpenDataDir(path, release string) (d *DataDir, err error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("data directory %s cannot be created: %w; use a path that this user can write to", path, err)
	}
	lock, err := lockDataDir(filepath.Join(path, lockFile))
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return nil, fmt.Errorf("data directory %s is not writable: %w; use a path that this user can write to", path, err)
	}
	if err != nil {
		return nil, fmt.Errorf("data directory %s: %w", path, err)
	}
	d = &DataDir{path: path, lock: lock}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("data directory %s: %w", path, err), d.Close())
			d = nil
		}
	}()
	if err := d.hideFromGit(); err != nil {
		return d, err
	}
	if err := d.checkVersion(release); err != nil {
		return d, err
	}
	if d.nodeID, err = d.readID(nodeFile); err != nil {
		return d, err
	}
	if d.nodeID == "" {
		if err := d.RenewNodeID(); err != nil {
			return d, err
		}
	}
	if _, err := os.Stat(filepath.Join(path, hadLogFile)); !errors.Is(err, fs.ErrNotExist) {
		d.hadLog = true
	}
	if d.clusterID, err = d.readID(clusterFile); err != nil || d.clusterID == "" {
		return d, err
	}
	return d, d.checkClusterID()
}

func clusterSum(id string) []byte { return fmt.Appendf(nil, "%08x\n", crc32.ChecksumIEEE([]byte(id))) }

func (d *DataDir) checkClusterID() error {
	sum, err := d.read(clusterSumFile)
	if errors.Is(err, fs.ErrNotExist) {
		return d.write(clusterSumFile, clusterSum(d.clusterID))
	} else if err == nil && !bytes.Equal(sum, clusterSum(d.clusterID)) {
		return fmt.Errorf("file %s does not match %s, so one of them is damaged: delete both, and start the node again", clusterFile,
			clusterSumFile)
	}
	return err
}

func (d *DataDir) checkVersion(release string) error {
	b, err := d.read(versionFile)
	if errors.Is(err, fs.ErrNotExist) {
		return d.write(versionFile, fmt.Appendf(nil, "weir %d %s\n", dataFormat, release))
	}
	if err != nil {
		return err
	}
	words := strings.Fields(string(b))
	format, err := 0, errors.New("too short")
	if len(words) >= 2 && words[0] == "weir" {
		format, err = strconv.Atoi(words[1])
	}
	switch {
	case err != nil:
		return fmt.Errorf("%s holds %.60q: this is not a node's data directory; give another path", versionFile, b)
	case format > dataFormat:
		by := "a newer release"
		if len(words) > 2 {
			by = "release " + words[2]
		}
		return fmt.Errorf("its format is %d, this release reads up to %d: %w (%s); start that release, or give another path", format, dataFormat, ErrNewer, by)
	}
	return nil
}

func (d *DataDir) readID(name string) (string, error) {
	b, err := d.read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	id := string(bytes.TrimSpace(b))
	if err := CheckID(id); err != nil {
		return "", fmt.Errorf("file %s is damaged: %w; delete the file, and start the node again", name, err)
	}
	return id, nil
}

func (d *DataDir) read(name string) ([]byte, error) {
	path := filepath.Join(d.path, name)
	if st, err := os.Stat(path); err == nil && st.Size() > maxSmallFile { // ReadFile reports the error
		return nil, fmt.Errorf("file %s has %d bytes, more than %d: it is damaged", name, st.Size(), maxSmallFile)
	}
	return os.ReadFile(path)
}

// write makes or replaces a file as a whole: a crash leaves the old one or the new one.
func (d *DataDir) write(name string, b []byte) error {
	return fsync.Replace(filepath.Join(d.path, name), b)
}

// Path is where the directory is.
func (d *DataDir) Path() string { return d.path }

// NodeID is the node's own, made with the directory.
func (d *DataDir) NodeID() string { return d.nodeID }

// HasNewID reports whether this process has made the node's id. No other process can have it then.
func (d *DataDir) HasNewID() bool { return d.newID }

// RenewNodeID makes the directory that of a new node. It must be called before other goroutines use d.
func (d *DataDir) RenewNodeID() error {
	d.nodeID, d.newID = NewID(), true
	return d.write(nodeFile, []byte(d.nodeID+"\n"))
}

// HadLog reports whether the node has ever had a Raft log. If it has none now, it has lost it.
func (d *DataDir) HadLog() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hadLog
}

// NoteLog records that the node has a Raft log.
func (d *DataDir) NoteLog() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hadLog {
		return nil
	}
	if err := d.write(hadLogFile, nil); err != nil {
		return fmt.Errorf("data directory %s: %w", d.path, err)
	}
	d.hadLog = true
	return nil
}

// ClusterID is the cluster that the node belongs to, empty as long as it has not found one.
func (d *DataDir) ClusterID() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.clusterID
}

// SetClusterID writes down the cluster that the node has found. It belongs to it from then on.
func (d *DataDir) SetClusterID(id string) error {
	if err := CheckID(id); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.clusterID == id {
		return nil
	}
	if d.clusterID != "" {
		return fmt.Errorf("data directory %s belongs to cluster %s, not to %s: give this node a new data directory to move it", d.path, d.clusterID, id)
	}
	return d.writeClusterID(id)
}

// ReplaceClusterID moves the directory to another cluster. It is only for a directory whose log has been replaced too.
func (d *DataDir) ReplaceClusterID(id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return errors.Join(d.forgetMembers(), d.writeClusterID(id))
}

func (d *DataDir) writeClusterID(id string) error {
	err := os.RemoveAll(filepath.Join(d.path, clusterSumFile)) // a crash between the two writes must not look like damage
	if err == nil {
		err = d.write(clusterFile, []byte(id+"\n"))
	}
	if err == nil {
		err = d.write(clusterSumFile, clusterSum(id))
	}
	if err != nil {
		return fmt.Errorf("data directory %s: %w", d.path, err)
	}
	d.clusterID = id
	return nil
}

// GossipKeys are the keys that were saved last, the one in use first; none when none were.
func (d *DataDir) GossipKeys() ([][]byte, error) {
	b, err := d.read(keyFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("data directory %s: %w", d.path, err)
	}
	var keys [][]byte
	for _, line := range strings.Fields(string(b)) {
		k, err := base64.StdEncoding.DecodeString(line)
		if err != nil {
			return nil, fmt.Errorf("data directory %s: file %s is damaged: %w", d.path, keyFile, err)
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// SaveGossipKeys keeps the keys of a rotation over a restart.
func (d *DataDir) SaveGossipKeys(keys [][]byte) error {
	var b []byte
	for _, k := range keys {
		b = append(base64.StdEncoding.AppendEncode(b, k), '\n')
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.write(keyFile, b); err != nil {
		return fmt.Errorf("data directory %s: the gossip keys cannot be saved: %w", d.path, err)
	}
	return nil
}

// Sub is a directory in it, made when there is none.
func (d *DataDir) Sub(name string) (string, error) {
	path := filepath.Join(d.path, name)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("data directory %s: %w", d.path, err)
	}
	return path, nil
}

// Close gives the directory free for others. It must come after the stores in it are closed.
func (d *DataDir) Close() error { return unlockDataDir(d.lock) }
