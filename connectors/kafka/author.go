package kafka

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
)

// author is whose transactions they are: those of one writer.
type author struct {
	prefix string
	lineage
	subtask int
	attempt int64
}

// lineage names the run that a writer belongs to.
type lineage struct {
	run string
	// origin is the first of the runs that led to this one by checkpoints and savepoints; "" if that is this one.
	origin string
	// step tells apart the steps of a job that share a prefix; "" if the prefix has the step's UID.
	step string
}

func (l lineage) root() string { return cmp.Or(l.origin, l.run) }

// String is run[~origin][@step].
func (l lineage) String() string {
	return strings.TrimSuffix(strings.TrimSuffix(l.run+"~"+l.origin, "~")+"@"+l.step, "@")
}

func parseLineage(s string) (l lineage) {
	s, l.step, _ = strings.Cut(s, "@")
	l.run, l.origin, _ = strings.Cut(s, "~")
	return l
}

// authorOf names a writer. prefix is the sink's TransactionalID.
func authorOf(prefix string, ctx connectors.WriterContext) author {
	a := author{prefix: cmp.Or(prefix, "weir/"+ctx.UID), lineage: lineage{run: ctx.Run}, subtask: ctx.Subtask, attempt: int64(ctx.Attempt)}
	if prefix != "" {
		a.step = fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(ctx.UID)))
	}
	if r := ctx.Restored; r != nil && len(r.States) > 0 {
		if s, err := decodeState(r.States[0]); err == nil && s.root() != a.run { // Recover reports the error
			a.origin = s.root()
		}
	}
	return a
}

// name is the transactional id of one of its slots. Everything of a prefix can be listed and told apart by it.
func (a author) name(slot int) string {
	return fmt.Sprintf("%s/%s/%d/%d/%d", a.prefix, a.lineage, a.subtask, a.attempt, slot)
}

// parseName reads what name made, for a prefix.
func parseName(prefix, id string) (a author, slot int, ok bool) {
	rest, ours := strings.CutPrefix(id, prefix+"/")
	part := strings.Split(rest, "/")
	if !ours || len(part) != 4 {
		return author{}, 0, false
	}
	subtask, err1 := strconv.Atoi(part[1])
	attempt, err2 := strconv.ParseInt(part[2], 10, 64)
	slot, err3 := strconv.Atoi(part[3])
	return author{prefix, parseLineage(part[0]), subtask, attempt}, slot, err1 == nil && err2 == nil && err3 == nil
}
