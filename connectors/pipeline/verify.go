package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secretref"
)

// Limits of a verification.
const (
	// checksumRanges take 9 MiB, and reveal about 300,000 keys. A table with more differences is compared in parts.
	checksumRanges = 1 << 17
	// maxDifferences of one target are named. After as many, its remaining parts are not compared.
	maxDifferences = 1000
	// confirmations is how many rechecks in a row must find the same difference. One would do if no row ever returned to an earlier value.
	confirmations = 6
	// maxMoves is in how many rechecks a row may change before it is left out as changing.
	maxMoves = 4
)

// Verify compares the tables of a job with their targets: all, or those with one of some names. next returns the job's status at a newer
// checkpoint than its last call did. progress is called often. A difference is a result, and so is a table that cannot be read.
//
// A key whose rows differ is a suspect, because its change may be in flight. It is reported when the job has committed everything up to
// the reading of its row, and neither side has changed since.
func (p *Pipeline) Verify(
	ctx context.Context, names []string, next func(context.Context) (*cdcreport.Status, error), progress func(cdcreport.Progress),
) ([]cdcreport.Comparison, error) {
	d, err := p.define(secretref.Resolve)
	if err != nil {
		return nil, err
	}
	target, readable := d.sink.(replica.TargetReader)
	if !readable {
		return nil, fmt.Errorf("the sink '%s' has no tables that can be read back, so it cannot be verified", p.file.sink.values()["type"])
	}
	v := &verifier{definition: d, target: target, next: next, report: progress, sums: newChecksums(checksumRanges)}
	return v.run(ctx, names)
}

type verifier struct {
	*definition
	target replica.TargetReader
	next   func(context.Context) (*cdcreport.Status, error)
	report func(cdcreport.Progress)
	sums   *checksums

	all      []*comparison
	status   *cdcreport.Status // the newest
	progress cdcreport.Progress
}

func (v *verifier) step(format string, a ...any) {
	v.progress.Step, v.progress.Rows = fmt.Sprintf(format, a...), 0
	v.report(v.progress)
}

func (v *verifier) run(ctx context.Context, names []string) (results []cdcreport.Comparison, err error) {
	v.step("listing the tables")
	plan, err := v.describeSource(ctx)
	if err != nil {
		return nil, err
	}
	if v.all, err = v.comparisonsOf(plan.Tables, names); err != nil {
		return nil, err
	}
	v.progress.Total = len(v.all)
	if err := v.catchUp(ctx, v.all); err != nil {
		return nil, err
	}
	if len(names) == 0 {
		results = v.unlisted()
	}
	for _, c := range v.all {
		if err := v.compare(ctx, c); err != nil {
			return nil, err
		}
		v.progress.Done++
	}
	if err := v.recheck(ctx); err != nil {
		return nil, err
	}
	for _, c := range v.all {
		c.noteStatus(v.status)
		if c.Differing == 0 && len(c.lacking) > 0 {
			c.giveUp(fmt.Errorf("the target lacks the columns %s, or cannot give their values back; the others have no difference",
				strings.Join(c.lacking, ", ")))
		}
		slices.SortFunc(c.Differences, func(a, b cdcreport.Difference) int {
			return cmp.Or(cmp.Compare(len(a.Key), len(b.Key)), cmp.Compare(a.Key, b.Key)) // numbers in their order
		})
		results = append(results, c.Comparison)
	}
	return results, nil
}

// unlisted returns a problem for each table of the job that the source has not listed, and whose targets would go unnoticed.
func (v *verifier) unlisted() (all []cdcreport.Comparison) {
	listed := map[string]bool{}
	for _, c := range v.all {
		for _, name := range c.Sources {
			listed[name] = true
		}
	}
	for _, t := range v.status.Tables {
		if listed[t.Name] {
			continue
		}
		problem := "the source has not listed it: it is new, was renamed or dropped, or cannot be read with the pipeline's rights"
		if t.Phase == cdcreport.Stopped {
			problem = t.Name + " is stopped: " + t.Reason
		}
		all = append(all, cdcreport.Comparison{Target: strings.Join(t.Targets, ", "), Sources: []string{t.Name}, Problem: problem})
	}
	return all
}

// comparisonsOf returns one comparison for each target that has one of names, or a source of that name.
func (v *verifier) comparisonsOf(tables []*database.TableSchema, names []string) ([]*comparison, error) {
	byTarget, known := map[string]*comparison{}, []string{}
	for _, s := range tables {
		id := v.tableID(s.TableName)
		targets, err := v.targets(s.TableName)
		if err != nil { // a target may be named id
			byTarget[id+"\x00"] = &comparison{Comparison: cdcreport.Comparison{Sources: []string{id}, Problem: err.Error()}}
		}
		for _, name := range targets {
			c := cmp.Or(byTarget[name.String()], &comparison{name: name, Comparison: cdcreport.Comparison{Target: name.String()}})
			byTarget[c.Target], c.Sources, c.inputs = c, append(c.Sources, id), append(c.inputs, &input{schema: s})
			known = append(known, c.Target)
		}
		known = append(known, id)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("the pipeline has no table %.200s%s", name, nearest.Hint(name, known, ""))
		}
	}
	var all []*comparison
	for _, key := range slices.Sorted(maps.Keys(byTarget)) {
		c := byTarget[key]
		if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return name == c.Target || slices.Contains(c.Sources, name) }) {
			all = append(all, c)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("the pipeline selects no table of the source")
	}
	return all, nil
}

// catchUp returns when the targets have every change that the source has now, and the snapshots of these comparisons are complete.
func (v *verifier) catchUp(ctx context.Context, open []*comparison) (err error) {
	if v.status != nil && v.status.Finished {
		return nil
	}
	reached := func([]byte) bool { return false }
	if !v.capture.SnapshotOnly {
		if reached, err = v.system.mark(ctx, v.capture); err != nil {
			return err
		}
	}
	v.step("waiting for a checkpoint")
	for {
		if v.status, err = v.next(ctx); err != nil || v.status.Finished {
			return err
		}
		if copying := copyingTable(v.status, open); copying != "" {
			v.step("waiting until %s is copied", copying)
		} else if reached(v.status.Position) {
			break
		} else if v.status.Stalled != "" {
			v.step("waiting for the job, which cannot read its source: %s", v.status.Stalled)
		} else {
			v.step("waiting for the job to catch up")
		}
	}
	for open := v.status.Uncommitted; slices.ContainsFunc(v.status.Uncommitted, func(c uint64) bool { return slices.Contains(open, c) }); {
		v.step("waiting for the job to commit")
		if v.status, err = v.next(ctx); err != nil {
			return err
		}
	}
	for _, c := range open {
		c.noteStatus(v.status)
	}
	return nil
}

// copyingTable names a source of the comparisons whose snapshot is not complete, if there is one.
func copyingTable(s *cdcreport.Status, open []*comparison) string {
	for _, t := range s.Tables {
		if t.Phase != string(cdcprogress.Following) && t.Phase != cdcreport.Stopped &&
			slices.ContainsFunc(open, func(c *comparison) bool { return c.Problem == "" && slices.Contains(c.Sources, t.Name) }) {
			return t.Name
		}
	}
	return ""
}

// noteStatus ends a comparison with a table that the job does not copy.
func (c *comparison) noteStatus(s *cdcreport.Status) {
	for _, name := range c.Sources {
		at, captured := slices.BinarySearchFunc(s.Tables, name, func(t cdcreport.Table, name string) int { return cmp.Compare(t.Name, name) })
		switch {
		case s.Finished:
		case !captured:
			c.giveUp(fmt.Errorf("the job does not copy %s now: it is new, or was renamed or dropped; verify it again", name))
		case s.Tables[at].Phase == cdcreport.Stopped:
			c.giveUp(fmt.Errorf("%s is stopped: %s", name, s.Tables[at].Reason))
		}
	}
}

// hashRange is a part of a table: the keys whose hashes are at least from, and less than to.
type hashRange struct{ from, to uint64 }

// compare finds the suspects of a target. It rechecks all suspects whenever they are many, so that memory stays flat.
func (v *verifier) compare(ctx context.Context, c *comparison) error {
	if c.Problem == "" {
		c.giveUp(v.prepare(ctx, c))
	}
	for parts := []hashRange{{0, prime}}; len(parts) > 0 && c.Problem == ""; {
		if c.Differing >= maxDifferences {
			c.Partial = true
			break
		}
		part := parts[0]
		parts = parts[1:]
		keys, all, err := v.checksum(ctx, c, part)
		c.giveUp(err)
		if err == nil && !all {
			const pieces = 8
			for i, size := uint64(0), (part.to-part.from)/pieces+1; i < pieces; i++ {
				parts = slices.Insert(parts, int(i), hashRange{part.from + i*size, min(part.to, part.from+(i+1)*size)})
			}
			continue
		}
		for _, key := range keys {
			c.suspects[key] = &suspect{}
		}
		if _, n := v.unsettled(); n > len(v.sums.ranges[0]) || len(parts) > 0 {
			if err := v.recheck(ctx); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// checksum reads both sides, and returns the hashes of the keys of a part that differ. all is false if they are too many.
func (v *verifier) checksum(ctx context.Context, c *comparison, part hashRange) (keys []uint64, all bool, err error) {
	add := func(rows *int64, ofTarget bool) visitor {
		*rows = 0
		return func(key, row uint64, _ rowRef) {
			*rows++
			if part.from <= key && key < part.to {
				v.sums.add(key, row, ofTarget)
			}
		}
	}
	v.step("reading the source of %s", c.Target)
	if err = v.readSource(ctx, c, nil, add(&c.SourceRows, false)); err == nil {
		v.step("reading %s", c.Target)
		err = v.readTarget(ctx, c, add(&c.TargetRows, true))
	}
	if err != nil {
		v.sums.reset()
		return nil, false, err
	}
	keys, all = v.sums.differing()
	return keys, all, nil
}

// unsettled returns the comparisons that have suspects, and the number of those.
func (v *verifier) unsettled() (open []*comparison, suspects int) {
	for _, c := range v.all {
		if len(c.suspects) > 0 {
			open, suspects = append(open, c), suspects+len(c.suspects)
		}
	}
	return open, suspects
}

// recheck decides about all suspects. The tables share each wait for the job.
func (v *verifier) recheck(ctx context.Context) error {
	for open, _ := v.unsettled(); len(open) > 0; open, _ = v.unsettled() {
		if err := v.catchUp(ctx, open); err != nil {
			return err
		}
		for _, c := range open {
			if len(c.suspects) > 0 {
				v.step("rechecking %d keys of %s", len(c.suspects), c.Target)
				c.giveUp(v.recheckOnce(ctx, c))
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// digest describes the rows of one key on one side.
type digest struct {
	rows int64
	sum  uint64
}

// suspect is a key whose rows have differed.
type suspect struct {
	key    string   // for people; empty until a row has been seen
	lookup []string // for the source, if it can be read by key

	source, target digest // at the last recheck
	seen           bool   // there was one
	same, moves    int
}

// recheckOnce reads the suspects of a target on both sides. The job has committed all that the last recheck has read of the source.
func (v *verifier) recheckOnce(ctx context.Context, c *comparison) error {
	collect := func(into map[uint64]digest) visitor {
		return func(key, row uint64, at rowRef) {
			if s := c.suspects[key]; s != nil {
				into[key] = digest{into[key].rows + 1, into[key].sum + row}
				if s.key == "" {
					s.key, s.lookup = c.describe(at, v.zone)
				}
			}
		}
	}
	lookUp := func(into map[uint64]digest) bool {
		keys, add := c.lookups(), collect(into)
		once := func(key, row uint64, at rowRef) { // under a collation, several keys find the same row
			if into[key].rows == 0 {
				add(key, row, at)
			}
		}
		if keys != nil && v.readSource(ctx, c, keys, once) != nil { // the source may refuse a key of the target: scan instead
			c.byKey = false
		}
		complete := keys != nil && c.byKey
		for key, s := range c.suspects { // only a scan shows that a row is gone: the source may not find it by the text of its key
			complete = complete && (s.source.rows == 0 || into[key].rows > 0)
		}
		if !complete {
			clear(into)
		}
		return complete
	}
	before, target, after := map[uint64]digest{}, map[uint64]digest{}, map[uint64]digest{}
	if !lookUp(before) { // one more sample is not worth a scan
		before = after
	}
	if err := v.readTarget(ctx, c, collect(target)); err != nil {
		return err
	}
	if !lookUp(after) {
		if err := v.readSource(ctx, c, nil, collect(after)); err != nil {
			return err
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.suspects)) {
		if c.judge(c.suspects[key], before[key], target[key], after[key], v.status.Finished) {
			delete(c.suspects, key)
		}
	}
	return nil
}

// judge takes the rows of a suspect in the target, and those in the source before and after. It reports whether that decides.
func (c *comparison) judge(s *suspect, before, target, after digest, finished bool) bool {
	switch {
	case target == before || target == after || s.seen && target == s.source:
		return true
	case !s.seen:
	case before == s.source && after == s.source && target == s.target:
		s.same++
	default:
		s.same, s.moves = 0, s.moves+1
	}
	s.source, s.target, s.seen = after, target, true
	switch {
	case s.same == confirmations || finished:
		c.Differing++
		if len(c.Differences) < maxDifferences {
			c.Differences = append(c.Differences, cdcreport.Difference{Key: s.key, SourceRows: after.rows, TargetRows: target.rows})
		}
	case s.moves == maxMoves:
		c.Changing++
	default:
		return false
	}
	return true
}
