package actors

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/scheduler"
)

// This file extends the control protocol without changing Protocol, so that programs built with an earlier release
// still run on these nodes, and nodes can be upgraded one at a time.
//
// The messages in releasedWire, and every type inside them, are frozen. To add a feature:
//
//  1. Name it in extensions, and append its messages to extensionWire. To give a released message more fields, embed
//     it in a new message. Once released, an extension is frozen too.
//  2. Send such a message from a master only if job.supports or job.slotSupports says so. Otherwise do without the
//     feature, and tell the user.
//  3. Send such a message from a slot or subtask only after the master has sent one of the same extension: the master
//     may be of an earlier release too.
//
// Each slot announces the extensions of the binary that runs it, before each pullDeployment and slotReady and then
// every seekEvery. The announcement is a requestSplits whose UID names no source, which all earlier masters ignore. A
// slot that has announced nothing has no extensions. That is also how a lost announcement looks until the next one.

// extension names a group of messages that not every process understands.
type extension string

// extensions are those that this binary understands.
var extensions = []extension{
	standbyExtension, unalignedCheckpoints, moveExtension, suspectsExtension, idleExtension, hostExtension, wavesExtension,
}

// extensionWire lists the messages of all extensions. Their numbers follow those of releasedWire, so only append.
var extensionWire = []wireKind{
	wireOf[prepareSlot](), wireOf[slotPrepared](), wireOf[dropStandbys](),
	wireOf[overtake](), wireOf[acknowledgeUnaligned](),
	wireOf[adoptSlot](), wireOf[slotAdopted](), wireOf[readerAdopted](),
	wireOf[eventSegment](),
	wireOf[suspectRuns](),
	wireOf[watchWork](),
	wireOf[hostSegment](),
	wireOf[pacedDeploy](),
	wireOf[acknowledgeFailedRows](),
}

const (
	// announceRequest marks a requestSplits as an announcement. Its UID has announcePrefix, the slot's key and the
	// extensions, one a line.
	announceRequest = -4
	announcePrefix  = "\x02"
)

// key identifies a slot at a place in an announcement. A TaskManager's ID changes whenever it starts.
func (p placedSlot) key() string {
	return fmt.Sprintf("%d %q %q %d", p.SlotID, p.TaskManager, p.Address, p.Place.Slot)
}

func announcement(p placedSlot, understood []extension) requestSplits {
	lines := []string{announcePrefix + p.key()}
	for _, e := range understood {
		lines = append(lines, string(e))
	}
	return requestSplits{Request: announceRequest, UID: strings.Join(lines, "\n")}
}

// announce tells the master which extensions this slot understands.
func (s *slot) announce() { s.env.send(s.master, announcement(placedSlot{s.id, s.place}, extensions)) }

// announced records what a slot understands.
func (j *job) announced(m requestSplits) {
	lines := strings.Split(strings.TrimPrefix(m.UID, announcePrefix), "\n")
	j.understood[lines[0]] = lines[1:]
}

// slotSupports reports whether the slot at a place has announced an extension.
func (j *job) slotSupports(id scheduler.SlotID, place scheduler.Place, e extension) bool {
	return slices.Contains(j.understood[placedSlot{id, place}.key()], string(e))
}

// supports reports whether all slots of the job are deployed and have announced an extension.
func (j *job) supports(e extension) bool {
	for _, s := range j.slotPlan().Slots {
		if place, deployed := j.slots[s.ID]; !deployed || !j.slotSupports(s.ID, place, e) {
			return false
		}
	}
	return true
}
