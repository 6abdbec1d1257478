package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// This file has the faults of a node's own files: its data directory and its log.

func (r *Run) dataDir(n *Node) string { return filepath.Join(r.options.Dir, n.Name, "data") }

// damageDataDir damages the Raft log, a snapshot or a small file of a stopped node. The node must then either run, or
// exit with an error that names the file. In that case it gets an empty directory, as the manual says.
func damageDataDir(ctx context.Context, s *strike) error {
	var outcome error
	err := s.withDisk(ctx, func(n *Node, data string) error {
		kind, files := "file of Raft", filesBelow(filepath.Join(data, "raft"))
		if len(files) == 0 || s.rng.IntN(3) == 0 {
			kind, files = "file of a data directory", slices.DeleteFunc(filesBelow(data), func(f string) bool { return filepath.Dir(f) != data })
		}
		file, h := files[s.rng.IntN(len(files))], s.harm()
		// Raft's file is allocated ahead, and has its content at the start.
		if _, err := h.inflict(file, s.rng.Float64()*s.rng.Float64()); err != nil {
			return err
		}
		s.run.note("%s %s", h, file)
		s.run.report.damaged(string(h), kind)
		refusal, err := s.tryToStart(ctx, n)
		if refusal == "" {
			return err
		}
		if !strings.Contains(refusal, filepath.Base(file)) && !strings.Contains(refusal, filepath.Dir(file)) {
			outcome = fmt.Errorf("%s has ended without naming the %s file %s: %s", n.Name, h, file, refusal)
		}
		return os.RemoveAll(data)
	})
	return errors.Join(err, outcome)
}

// tryToStart starts a node that may refuse to run, and returns its last words then. Otherwise it kills the node when
// that is ready, or after readyLimit.
func (s *strike) tryToStart(ctx context.Context, n *Node) (refusal string, err error) {
	c := s.run.cluster
	p, err := c.startAs(n, variant{mayEnd: true})
	if err != nil {
		return "", err
	}
	defer c.end(n, syscall.SIGKILL, 0)
	for late := time.Now().Add(readyLimit); ctx.Err() == nil && time.Now().Before(late); pause(ctx, poll) {
		if _, ended := p.Ended(); ended {
			return lastLine(p.Tail()), nil
		}
		if c.notReady(ctx, n) == "" {
			break
		}
	}
	return "", nil
}

// damageWorkingFiles damages a file of the disk backends, or a copy for local recovery, under a running node.
func damageWorkingFiles(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, false)
	if err != nil {
		return err
	}
	defer s.run.cluster.release(nodes...)
	data := s.run.dataDir(nodes[0])
	files := slices.DeleteFunc(filesBelow(data), func(f string) bool {
		folder, _, nested := strings.Cut(f[len(data)+1:], string(filepath.Separator))
		return !nested || folder == "programs" || strings.HasPrefix(folder, "raft")
	})
	if len(files) == 0 {
		return passed("%s has no working files", nodes[0].Name)
	}
	file, h := files[s.rng.IntN(len(files))], s.harm()
	s.run.damage.add("shared/") // a checkpoint may copy the file, under another name
	if _, err := h.inflict(file, s.rng.Float64()); err != nil {
		return passed("%v", err)
	}
	s.said("%s %s", h, file)
	s.run.report.damaged(string(h), "working file")
	return nil
}

// cloneNode starts a copy of a running node's data directory at other addresses. The copy must exit, and say why.
func cloneNode(ctx context.Context, s *strike) error {
	if !s.run.spare.TryLock() {
		return passed("the further node is there already")
	}
	defer s.run.spare.Unlock()
	c := s.run.cluster
	nodes, err := s.claimAll(ctx, false) // a copy that cannot reach its original is a node that has moved
	if err != nil {
		return err
	}
	defer c.release(nodes...)
	original := nodes[s.rng.IntN(len(nodes))]
	clone := &Node{Index: c.spare().Index, Name: "clone", Roles: original.Roles}
	s.said("of %s", original.Name)
	c.signal(original, syscall.SIGSTOP)
	err = errors.Join(os.RemoveAll(s.run.dataDir(clone)), copyTree(s.run.dataDir(original), s.run.dataDir(clone)))
	c.signal(original, syscall.SIGCONT)
	if err != nil {
		return err
	}
	refusal, err := s.tryToStart(ctx, clone)
	if err == nil && ctx.Err() == nil && !strings.Contains(refusal, "copy") {
		return fmt.Errorf("the copy of %s has not refused to run: %q", original.Name, refusal)
	}
	return err
}

// blockLog starts a node again with a standard error that nobody reads, and that is full. Half of the time it is then closed.
func blockLog(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, true)
	if err != nil {
		return err
	}
	c, n := s.run.cluster, nodes[0]
	pipe := filepath.Join(s.run.options.Dir, n.Name, "unread")
	unread, err := fullPipe(pipe)
	if err != nil {
		c.release(n)
		return err
	}
	defer func() { _, _ = unread.Close(), os.Remove(pipe) }() // it holds only padding
	d := s.upTo(2*time.Second, maxBad)
	closes := s.rng.IntN(2) == 0
	s.said("%s for %v, closed: %v", n.Name, d, closes)
	c.end(n, syscall.SIGKILL, 0)
	if _, err = c.startAs(n, variant{stderr: pipe}); err == nil {
		if late := c.ready(ctx, readyLimit, n); late != nil && ctx.Err() == nil {
			s.run.late("with a blocked log: %v", late)
		}
		if closes {
			err = unread.Close()
		}
		pause(ctx, d)
	}
	c.end(n, syscall.SIGKILL, 0)
	return errors.Join(err, s.restartNodes(ctx, n))
}

// fullPipe creates a named pipe and fills it. It stays full while the returned file is open.
func fullPipe(path string) (*os.File, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	fd, err := syscall.Open(path, syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	for padding := make([]byte, 512); err == nil; {
		_, err = syscall.Write(fd, padding)
	}
	return os.NewFile(uintptr(fd), path), nil
}
