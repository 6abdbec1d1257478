package sim

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/scheduler"
)

// This file damages stored files, for good or for one read, and judges what the job makes of that (I5).

// damageOf gives about a quarter of the seeds damaged files and an operator's commands. No seed that has found a bug without
// them is among these, so its schedule stays.
func damageOf(seed uint64) bool { return seed%59 > 32 && seed%59 < 47 }

// The kinds of stored files that have content.
const (
	manifestFile = "manifest"
	stateFile    = "state file"
	sharedFile   = "shared file"
	savedFile    = "savepoint file"
)

// savepointsDir is where the operator puts savepoints.
const savepointsDir = "savepoints"

func kindOfFile(name string) string {
	switch {
	case !strings.HasSuffix(name, ".state") && path.Base(name) != "manifest.json":
		return ""
	case strings.HasPrefix(name, savepointsDir+"/"):
		return savedFile
	case strings.Contains(name, "/shared/"):
		return sharedFile
	case strings.HasSuffix(name, ".state"):
		return stateFile
	}
	return manifestFile
}

// The ways in which a file is damaged.
const (
	flipped   = "flipped"
	truncated = "truncated"
	missing   = "missing"
)

// damage is the state of these faults in one run.
type damage struct {
	cluster *cluster
	memory  *checkpoint.Memory
	rand    *rand.Rand
	// mild says that no damage lasts, so that the output must be exact.
	mild bool
	// next is the fault of the next opening of a file of the kind nextKind; "" for none.
	next, nextKind string
	// badReads counts them since a checkpoint last completed. As many as checkpoint.DamageReads cannot be told from damage.
	badReads int
	// struck are the files that had a fault, and lasting those that keep it.
	struck, lasting []string
	// lostManifests are the directories whose manifest was deleted.
	lostManifests []string
	// fallbacks are the causes that were recorded, or shown to the operator.
	fallbacks []string
}

// strike damages a file, and mostly makes the job restore at once. It returns the kind of a lasting fault.
func (d *damage) strike(p *process) (kind string) {
	kind = d.strikeIn("")
	switch d.rand.IntN(4) {
	case 0:
	case 1:
		d.cluster.elect()
	default:
		d.cluster.faults.crash(p)
	}
	return kind
}

// strikeIn damages a file in a directory, or the next read of a file of its kind. It returns the kind of a lasting fault.
func (d *damage) strikeIn(dir string) string {
	how, names := []string{flipped, truncated, missing}[d.rand.IntN(3)], d.files(dir)
	switch {
	case len(names) == 0:
	case !d.mild && d.rand.IntN(2) == 0:
		return d.spoil(names[len(names)-1-d.rand.IntN(1+d.rand.IntN(len(names)))], how) // mostly a recent one
	case d.next == "" && d.badReads < checkpoint.DamageReads-1:
		d.next, d.nextKind = how, kindOfFile(names[0])
	}
	return ""
}

// files lists the files of one kind, which is chosen among those in a directory.
func (d *damage) files(dir string) []string {
	all, _ := d.memory.List(dir) // only changes of this store fail
	byKind := map[string][]string{}
	var kinds []string
	for _, f := range all {
		kind := kindOfFile(f.Name)
		if kind == "" || f.Size == 0 || slices.Contains(d.lasting, f.Name) {
			continue
		}
		if byKind[kind] == nil {
			kinds = append(kinds, kind)
		}
		byKind[kind] = append(byKind[kind], f.Name)
	}
	if len(kinds) == 0 {
		return nil
	}
	return byKind[kinds[d.rand.IntN(len(kinds))]]
}

// spoil damages a file for good.
func (d *damage) spoil(name, how string) (kind string) {
	isManifest := path.Base(name) == "manifest.json"
	next := d.next
	d.next = ""
	data, err := checkpoint.ReadAll(d.memory, name, checkpoint.MaxManifest)
	d.next = next
	if err != nil {
		panic(err)
	}
	d.cluster.world.trace.note("damage", "%s is %s", name, how)
	d.struck, d.lasting = append(d.struck, name), append(d.lasting, name)
	if how != missing {
		d.memory.Put(name, d.alter(data, how))
	} else {
		insist(func() error { return d.memory.Delete(name) })
	}
	if how == missing && isManifest {
		d.lostManifests = append(d.lostManifests, path.Dir(name))
	}
	return fmt.Sprintf("%s %s", how, kindOfFile(name))
}

// insist repeats a change of the store until no fault strikes it.
func insist(change func() error) {
	for change() != nil {
	}
}

func (d *damage) alter(data []byte, how string) []byte {
	if len(data) == 0 {
		return data
	}
	at := d.rand.IntN(len(data))
	if how == truncated {
		return data[:at]
	}
	data[at] ^= 1 << d.rand.IntN(8)
	return data
}

// fault is that of a call of the store.
func (d *damage) fault(op checkpoint.Op) checkpoint.Fault {
	how := d.next
	if op.Kind != checkpoint.OpOpen || how == "" || kindOfFile(op.Name) != d.nextKind {
		return d.cluster.world.store(op)
	}
	d.next, d.badReads, d.struck = "", d.badReads+1, append(d.struck, op.Name)
	d.cluster.faults.kinds[fmt.Sprintf("%s %s, one read", how, d.nextKind)]++
	d.cluster.world.trace.note("damage", "%s is %s for one read", op.Name, how)
	if how == missing {
		return checkpoint.Fault{Err: checkpoint.ErrNotFound}
	}
	return checkpoint.Fault{Alter: func(data []byte) []byte { return d.alter(data, how) }}
}

// explains reports whether a text names a file that had a fault, in a run that has lasting damage. d may be nil.
func (d *damage) explains(text string) bool {
	if d == nil || len(d.lasting) == 0 {
		return false
	}
	named := func(name string) bool { return strings.Contains(text, name) }
	return slices.ContainsFunc(d.struck, named) || slices.ContainsFunc(d.lostManifests, named)
}

// explainsWait reports whether a job waits for a checkpoint that has lost its manifest, and says so. d may be nil.
func (d *damage) explainsWait(reason string) bool {
	return d != nil && slices.ContainsFunc(d.lostManifests, func(dir string) bool { return strings.Contains(reason, dir) })
}

// noteFallback fails the run unless a fallback is allowed, and names the file.
func (d *damage) noteFallback(cause string) {
	c := d.cluster
	if slices.Contains(d.fallbacks, cause) {
		return
	}
	d.fallbacks = append(d.fallbacks, cause)
	if (c.raft.record.Spec.OnDamage == scheduler.FailOnDamage || !d.explains(cause)) && c.world.trace.bug == nil {
		c.world.trace.bug = fmt.Errorf("with the damaged files %q, the job must not fall back like this: %s", d.lasting, cause)
	}
}

// fellBack reports whether users have been told that output may be duplicated. d may be nil.
func (d *damage) fellBack() bool { return d != nil && len(d.fallbacks) > 0 }
