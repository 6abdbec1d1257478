package chaos

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/weirstream/weir/web/client"
)

// This file has the faults that take stored data away, for good or for a while.

// replaceNode starts a node again at its old address with an empty data directory, as after its disk was replaced.
func replaceNode(ctx context.Context, s *strike) error {
	return s.withDisk(ctx, func(_ *Node, data string) error { return os.RemoveAll(data) })
}

// rollBackNode lets a node run for a while, and then gives it back its earlier data directory, as from a snapshot of the disk.
func rollBackNode(ctx context.Context, s *strike) error {
	return s.withDisk(ctx, func(n *Node, data string) error {
		c, older := s.run.cluster, data+"-older"
		if err := errors.Join(copyTree(data, older), c.start(n, "")); err != nil {
			return err
		}
		pause(ctx, s.upTo(2*time.Second, maxBad))
		c.end(n, syscall.SIGKILL, 0)
		return errors.Join(os.RemoveAll(data), os.Rename(older, data))
	})
}

// withDisk kills a node, lets damage change its data directory, and starts it again.
func (s *strike) withDisk(ctx context.Context, damage func(n *Node, data string) error) error {
	if s.run.options.Nodes < jobManagers {
		return passed("the cluster is too small to lose a disk")
	}
	if !s.run.replacing.TryLock() { // two of three disks are a lost majority
		return passed("another node is being replaced")
	}
	defer s.run.replacing.Unlock()
	nodes, err := s.claim(ctx, anyone, 1, true)
	if err != nil {
		return err
	}
	s.said("%s", nodes[0].Name)
	s.run.cluster.end(nodes[0], syscall.SIGKILL, 0)
	err = damage(nodes[0], filepath.Join(s.run.options.Dir, nodes[0].Name, "data"))
	return errors.Join(err, s.restartNodes(ctx, nodes...))
}

// copyTree copies directories and regular files. The workers of a killed node may still be deleting some.
func copyTree(from, to string) error {
	return filepath.WalkDir(from, func(name string, e fs.DirEntry, err error) error {
		switch target := filepath.Join(to, name[len(from):]); {
		case err != nil:
		case e.IsDir():
			err = os.MkdirAll(target, 0o700)
		case e.Type().IsRegular():
			var content []byte
			if content, err = os.ReadFile(name); err == nil {
				err = os.WriteFile(target, content, 0o700) // some are programs
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

// lateMount kills the leader, and hides the job's checkpoints from its successor for a while.
func lateMount(ctx context.Context, s *strike) error {
	var failure error // withJob takes errors for a job that could not be reached
	err := s.withJob(ctx, func(_ context.Context, _ *client.Client, id string) error {
		nodes, err := s.claim(ctx, leads, 1, true)
		if err != nil {
			return err
		}
		d := s.upTo(2*time.Second, maxBad)
		s.said("of %s, after a kill of %s, for %v", id, nodes[0].Name, d)
		s.run.cluster.end(nodes[0], syscall.SIGKILL, 0)
		dir, away := filepath.Join(s.run.options.Dir, "checkpoints", id), filepath.Join(s.run.options.Dir, "unmounted")
		if err := os.Rename(dir, away); err == nil {
			pause(ctx, d)
			failure = moveBack(away, dir)
		}
		failure = errors.Join(failure, s.restartNodes(ctx, nodes...))
		return nil
	})
	return errors.Join(err, failure)
}

// moveBack moves files into a directory that subtasks may have created again. A mount shows all files at once, so the
// manifests come last.
func moveBack(from, to string) error {
	for _, manifests := range []bool{false, true} {
		err := filepath.WalkDir(from, func(name string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() || (e.Name() == "manifest.json") != manifests {
				return err
			}
			return move(name, filepath.Join(to, name[len(from):]))
		})
		if err != nil {
			return err
		}
	}
	return os.RemoveAll(from)
}

// move renames a file. It tries again, because a node removes the target's directory while that is empty.
func move(from, to string) (err error) {
	for range 5 {
		if err = errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.Rename(from, to)); err == nil {
			break
		}
	}
	return err
}
