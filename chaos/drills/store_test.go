//go:build linux

package drills

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

var storeDrills = []drill{
	{"hanging_write", "WeirCheckpointIsOverdue", "has waited .* for checkpoint|slow is the bottleneck", "the system that it calls",
		func(s *scene) func() {
			target := s.postgres()
			s.submit(ticks + target.slowTable() + "INSERT INTO slow SELECT k, k FROM ticks")
			s.awaitCheckpoints()
			target.exec(fmt.Sprintf(delay, 3600))
			return func() { target.exec(fmt.Sprintf(delay, 0), disconnect) }
		}},
	{"refused_deletion", "WeirCannotDeleteCheckpoints", "cannot delete its old checkpoints", "remove the object lock", func(s *scene) func() {
		s.submit(rareCheckpoints + counting)
		locked := s.checkpoint()
		must(s.t, os.CopyFS(s.home+"/copy", os.DirFS(locked)))
		unlock := s.mountSmallDisk(locked)
		must(s.t, os.CopyFS(locked, os.DirFS(s.home+"/copy")))
		must(s.t, syscall.Mount("", locked, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, "")) // permissions would not stop root
		for range 3 {
			s.checkpoint()
		}
		return func() {
			unlock()
			s.trickle(func() { s.try("state", s.name, "--now") }) // each checkpoint repeats the deletion
		}
	}},
	{"damaged_checkpoint", "WeirOutputMayBeDuplicated", "may have duplicated output", "ends after a day", func(s *scene) func() {
		s.ownCluster("--slots 1")
		s.submit(rareCheckpoints + counting)
		s.checkpoint()
		files, err := filepath.Glob(s.checkpoint() + "/*")
		must(s.t, err)
		s.nodes[0].Kill()
		for _, file := range files {
			must(s.t, os.Truncate(file, 10))
		}
		s.start(s.nodes[0])
		return nil
	}},
}

const rareCheckpoints = "SET 'execution.checkpointing.interval' = '1 h'; SET 'execution.checkpointing.num-retained' = '2';"

// checkpoint takes one, and returns its directory.
func (s *scene) checkpoint() string {
	var view struct{ Location string }
	eventually(s.t, "the job takes a checkpoint", func() error {
		out, err := s.try("state", s.name, "--now", "--json")
		if err != nil {
			return err
		}
		_, text, _ := strings.Cut(out, "{") // notes surround it
		return json.NewDecoder(strings.NewReader("{" + text)).Decode(&view)
	})
	return s.dir + "/store/" + view.Location
}

// mountSmallDisk mounts 1 MiB on a directory until the drill ends, or skips the drill.
func (s *scene) mountSmallDisk(dir string) (unmount func()) {
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		s.t.Skip("cannot mount a small file system:", err)
	}
	unmount = sync.OnceFunc(func() { must(s.t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	s.t.Cleanup(unmount)
	return unmount
}
