package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

// StepWaits is what a step of a subtask keeps until event time has come to it.
type StepWaits struct {
	Step string `json:"step"`
	Kind string `json:"kind"` // window, session, timers, co-group, join
	// Next is when the first of it is due, flow.MaxTime for nothing; Count is how much of it there is.
	Next  flow.Time `json:"next"`
	Count int64     `json:"count"`
}

// Split is how a split stands that a source reads.
type Split struct {
	ID        string    `json:"id"`
	Watermark flow.Time `json:"watermark"`
	// Moved is when it last gave a record, 0 for never.
	Moved flow.Time `json:"moved"`
	// Idle splits hold nothing back.
	Idle bool `json:"idle"`
	// Lag is there where the connector measures it.
	Lag *Lag `json:"lag,omitempty"`
}

// Lag is how much of a split was read, and how much waits.
type Lag struct {
	// Pending records wait at the source; -1 while that is not known.
	Pending int64 `json:"pending"`
	// Records and Bytes are what was read since the subtask has the split, PerSecond the records a second in the recent time.
	Records   int64   `json:"records"`
	Bytes     int64   `json:"bytes"`
	PerSecond float64 `json:"per-second"` // records read per second, recently
	// Unreachable says that the server of the split does not answer.
	Unreachable bool `json:"unreachable,omitempty"`
	// TypesUnchecked says that the source cannot ask its database whether collations and enums have changed.
	TypesUnchecked bool `json:"types-unchecked,omitempty"`
	// CreatesSlot says that the source waits for its database to create its replication slot.
	CreatesSlot bool `json:"creates-slot,omitempty"`
}

// Wait is a step that goes by event time, over all its subtasks.
type Wait struct {
	Vertex string `json:"vertex"`
	Step   string `json:"step"`
	Kind   string `json:"kind"`
	// Next is when the first of what it keeps is due; nil for nothing. Waiting is how much there is.
	Next    *flow.Time `json:"next,omitempty"`
	Waiting int64      `json:"waiting,omitempty"`
	// EventTime is where the slowest subtask stands, Behind how far that is behind the clock; -1 where that says nothing.
	EventTime flow.Time `json:"event-time"`
	Behind    int64     `json:"behind"`
	// Holder is who holds event time back; nil where nobody does.
	Holder *Holder `json:"holder,omitempty"`
}

// Holder is the input that event time waits for.
type Holder struct {
	Vertex      string `json:"vertex"` // the source
	Name        string `json:"name"`
	Subtask     int    `json:"subtask"` // from 1
	TaskManager string `json:"taskmanager,omitempty"`
	Split       string `json:"split,omitempty"`
	// Since is when it last gave something, 0 for never.
	Since flow.Time `json:"since,omitempty"`
	// Why goes behind the name of the split: "has sent nothing for 29 min".
	Why string `json:"why"`
	// Release says what would let event time go on: the first line is a title, lines that begin with a tab are code.
	Release []string `json:"release"`
}

func (h *Holder) what() string {
	if h.Split == "" {
		return fmt.Sprintf("subtask %d of %s", h.Subtask, h.Name)
	}
	return fmt.Sprintf("split %s of %s", h.Split, h.Name)
}

const (
	// silentAfter is for how long a split gives nothing before it is named as the cause, in milliseconds: streams have pauses.
	silentAfter = flow.Time(10_000)
	// farBehind is how far a split that gives records is behind the others before it is, in milliseconds.
	farBehind = flow.Time(60_000)
	// farAhead is how far event time is ahead of the clock before that is named, in milliseconds.
	farAhead = flow.Time(10 * 60_000)
)

// Ahead words how far a watermark is in the future, or returns "" unless that is far.
func Ahead(watermark, now flow.Time) string {
	if watermark == flow.MaxTime || watermark <= now+farAhead {
		return ""
	}
	return spanText(int64(watermark - now))
}

// eventTimeWaits lists the steps that go by event time, those that are held back first.
func eventTimeWaits(j *Job, now flow.Time) []Wait {
	g, held, free := topologyOf(j), []Wait{}, []Wait{}
	for i := range j.Vertices {
		v := &j.Vertices[i]
		for _, w := range waitsOf(v) {
			w.Behind = Behind(w.EventTime, now)
			switch {
			case j.State != "RUNNING":
			case ranAhead(v, w.EventTime, now):
				w.Holder = aheadOf(g, v, now)
			case w.Next != nil:
				w.Holder = holderOf(g, v, *w.Next, now)
			case w.EventTime == flow.MinTime && w.Kind != "timers": // nothing has come at all
				w.Holder = holderOf(g, v, flow.MinTime+1, now)
			}
			if w.Holder != nil {
				w.Holder.adviseFor(j)
				held = append(held, w)
			} else {
				free = append(free, w)
			}
		}
	}
	return append(held, free...)
}

// waitsOf sums up the steps of a vertex over its subtasks.
func waitsOf(v *Vertex) []Wait {
	var all []Wait
	at := map[string]int{}
	for i := range v.Subtasks {
		s := &v.Subtasks[i]
		if s.State != "RUNNING" {
			continue
		}
		for _, x := range s.Waits {
			k, seen := at[x.Step]
			if !seen {
				k = len(all)
				at[x.Step] = k
				all = append(all, Wait{Vertex: v.ID, Step: x.Step, Kind: x.Kind, EventTime: flow.MaxTime})
			}
			w := &all[k]
			w.Waiting += x.Count
			w.EventTime = min(w.EventTime, s.Watermark)
			if x.Next != flow.MaxTime && (w.Next == nil || x.Next < *w.Next) {
				w.Next = &x.Next
			}
		}
	}
	return all
}

// slowestSource goes from a vertex up to the subtask of a source whose event time is the least. h is nil for none.
func slowestSource(g *topology, v *Vertex) (source *Vertex, s *Subtask, h *Holder) {
	for range len(g.position) + 1 {
		before, b := slowestBefore(g, v)
		if before == nil {
			break
		}
		v, s = before, b
	}
	if s == nil {
		if s = slowest(v); s == nil {
			return nil, nil, nil
		}
	}
	return v, s, holderAt(v, s)
}

// ranAhead reports whether event time is far in the future, and records are late.
func ranAhead(v *Vertex, eventTime, now flow.Time) bool {
	return eventTime != flow.MaxTime && eventTime > now+farAhead && slices.ContainsFunc(v.Subtasks, func(s Subtask) bool { return s.LateDropped > 0 })
}

// aheadOf names the source that has taken event time into the future.
func aheadOf(g *topology, v *Vertex, now flow.Time) *Holder {
	_, s, h := slowestSource(g, v)
	if h == nil {
		return nil
	}
	if len(s.Splits) > 0 {
		h.Split = s.Splits[0].ID
	}
	h.Why = fmt.Sprintf("has sent a timestamp %s in the future, so records with correct times are dropped as late",
		spanText(int64(s.Watermark-now)))
	h.Release = []string{"Keep wrong timestamps out of the watermarks\nWatermarks never move back. Correct such timestamps " +
		"where they are assigned, and restore a savepoint from before that record."}
	return h
}

// adviseFor makes the advice fit a job: it has the job's id, and no Go for a job of SQL.
func (h *Holder) adviseFor(j *Job) {
	if j.Config.Program == "sql" {
		if i := slices.Index(h.Release, idleness); i >= 0 {
			h.Release[i] = idlenessSQL
		}
		h.Release = slices.DeleteFunc(h.Release, func(r string) bool { return strings.Contains(r, "\tstream.") })
	}
	for i, r := range h.Release {
		h.Release[i] = strings.Replace(r, "stop JOB", "stop "+j.ID, 1)
	}
}

// holderOf looks what is the matter with the source that a vertex waits for. due is what waits.
func holderOf(g *topology, v *Vertex, due, now flow.Time) *Holder {
	sources := sourcesBefore(g, v)
	if h := allIdle(sources, now); h != nil {
		return h
	}
	v, s, h := slowestSource(g, v)
	// A source that is backpressured, or stuck in a call of its chain, is not silent by itself.
	if h == nil || s.Backpressured >= limitShare || s.Busy >= saturatedShare && s.Recent.Read == 0 {
		return nil
	}
	newest, moving := sourceProgress(sources, max(now, s.Watermark)+farAhead, now)
	var split *Split
	for i := range s.Splits {
		if x := &s.Splits[i]; !x.Idle && (split == nil || x.Watermark < split.Watermark) {
			split = x
		}
	}
	if split == nil {
		if len(s.Splits) > 0 || now-s.Started < silentAfter || s.Watermark >= due || s.Busy >= limitShare { // a busy one has input
			return nil
		}
		if !slices.ContainsFunc(v.Subtasks, func(s Subtask) bool { return len(s.Splits) > 0 }) {
			h.Why = "has nothing to read"
			h.Release = []string{"Provide input\nCheck the path or topic, and that its producer is running.", drain}
			if moving || newest >= due {
				h.Release = slices.Insert(h.Release, 1, idleness)
			}
			return h
		}
		h.Why = "has no split to read and is not marked idle"
		h.Release = []string{
			"Lower the parallelism\nThere are fewer splits than subtasks. Rescale the job to the number of splits.",
			idleness,
		}
		return h
	}
	h.Split, h.Since = split.ID, split.Moved
	return cmp.Or(h.look(split, s, due, newest, now, moving), splitAhead(sources, max(now, s.Watermark), now))
}

// sourceProgress returns the greatest watermark of some sources, and whether any of them is sending records. It ignores watermarks above
// plausible, so that no input counts as behind because of another's wrong clock.
func sourceProgress(sources []*Vertex, plausible, now flow.Time) (newest flow.Time, moving bool) {
	newest = flow.MinTime
	for _, source := range sources {
		for i := range source.Subtasks {
			s := &source.Subtasks[i]
			if len(s.Splits) == 0 && s.Watermark <= plausible { // it has read its files to their end
				newest = max(newest, s.Watermark)
			}
			for _, x := range s.Splits {
				if x.Watermark <= plausible {
					newest = max(newest, x.Watermark)
				}
				moving = moving || x.Moved != 0 && now-x.Moved < silentAfter
			}
		}
	}
	return newest, moving
}

// sourcesBefore are the sources whose records reach v, which may be one itself. The last comes first.
func sourcesBefore(g *topology, v *Vertex) []*Vertex {
	sources := slices.DeleteFunc(g.upstream(v), func(from *Vertex) bool { return g.inputs[from.ID] != nil })
	slices.Reverse(sources)
	return sources
}

func holderAt(v *Vertex, s *Subtask) *Holder {
	return &Holder{Vertex: v.ID, Name: v.Name, Subtask: s.Index + 1, TaskManager: s.TaskManager}
}

// allIdle names the split that sent last, if no input is left that could move event time on.
func allIdle(sources []*Vertex, now flow.Time) (h *Holder) {
	for _, v := range sources {
		for i := range v.Subtasks {
			s := &v.Subtasks[i]
			if s.State == "FINISHED" {
				continue
			}
			if !s.Idle || now-s.Started < silentAfter {
				return nil
			}
			h = cmp.Or(h, holderAt(v, s))
			for _, x := range s.Splits {
				if x.Moved >= h.Since {
					h = holderAt(v, s)
					h.Split, h.Since = x.ID, x.Moved
				}
			}
		}
	}
	switch {
	case h == nil || now-h.Since < silentAfter:
		return nil
	case h.Split == "":
		h.Why = "has nothing to read, and neither has any other input"
	case h.Since == 0:
		h.Why = noRecords + ", and all inputs are idle"
	default:
		h.Why = fmt.Sprintf("has sent nothing for %s, and all inputs are idle", spanText(int64(now-h.Since)))
	}
	h.Release = []string{"Send a newer record\nOnly records advance the watermark, even with idle inputs. Check that the " +
		"producers are running.", drain}
	return h
}

// splitAhead names a split whose times are far ahead of the others and of the clock; nil for none. Only its own records wait.
func splitAhead(sources []*Vertex, others, now flow.Time) *Holder {
	for _, v := range sources {
		for i := range v.Subtasks {
			for _, x := range v.Subtasks[i].Splits {
				if x.Watermark != flow.MaxTime && x.Watermark > others+farAhead {
					h := holderAt(v, &v.Subtasks[i])
					h.Split, h.Since = x.ID, x.Moved
					h.Why = fmt.Sprintf("has sent a timestamp %s in the future, so its records wait for the other splits",
						spanText(int64(x.Watermark-now)))
					h.Release = []string{"Fix the producer's clock\nIf the other splits go idle, the watermark jumps ahead and their records are late."}
					return h
				}
			}
		}
	}
	return nil
}

// noRecords does not say "never", because a split may have sent records before a restore.
const noRecords = "has sent no record since its subtask started"

const drain = "Drain the job\nAll windows and timers fire, and the job stops with a savepoint.\n\tnode stop JOB --drain"

const idleness = "Mark silent splits as idle\nSet idleness in the source's watermark strategy, and upgrade the job.\n" +
	"\tstream.BoundedOutOfOrderness[T](5 * time.Second).\n\t\tWithIdleness(time.Minute)"

const idlenessSQL = "Mark silent splits as idle\nAdd this before the INSERT, and upgrade the job.\n" +
	"\tSET 'table.exec.source.idle-timeout' = '1 min';"

// look says what is the matter with a split; nil for nothing.
func (h *Holder) look(x *Split, s *Subtask, due, newest, now flow.Time, moving bool) *Holder {
	silent := x.Moved == 0 && now-s.Started >= silentAfter || x.Moved != 0 && now-x.Moved >= silentAfter
	sends := "Send it a record\nResults are emitted as soon as the watermark advances. Check that its producer is running."
	switch {
	case x.Watermark >= due:
		return nil
	case x.Watermark == flow.MinTime && x.Moved != 0 && !silent:
		h.Why = "sends records, but its source has no watermarks"
		h.Release = []string{"Give the source watermarks\nA window fires when the watermark passes its end.\n" +
			"\tstream.From(job, source, stream.BoundedOutOfOrderness[T](5*time.Second))", drain}
	case silent && x.Moved == 0:
		h.Why = noRecords
		h.Release = []string{sends, idleness, drain}
	case silent:
		h.Why = "has sent nothing for " + spanText(int64(now-x.Moved))
		h.Release = []string{sends, drain}
		if moving || newest >= due { // without this split, the others would release what waits
			h.Release = []string{sends, idleness, drain}
		}
	case newest != flow.MaxTime && newest-x.Watermark >= farBehind && newest != flow.MinTime:
		h.Why = fmt.Sprintf("is %s behind the other splits", spanText(int64(newest-x.Watermark)))
		h.Release = []string{"Let it catch up\nIt may have more records than the others, or a wrong clock: check its newest timestamps."}
		if len(s.Splits) > 1 {
			h.Release = append(h.Release, "Read it separately\nIn a source of its own it delays only the operators where the streams meet.")
		}
	default:
		return nil
	}
	return h
}

// slowestBefore is the subtask whose event time v waits for.
func slowestBefore(g *topology, v *Vertex) (from *Vertex, s *Subtask) {
	for _, in := range g.inputs[v.ID] {
		if b := slowest(in); b != nil && (s == nil || b.Watermark < s.Watermark) {
			from, s = in, b
		}
	}
	return from, s
}

// slowest is the subtask of v that is the least far in event time, of those that hold others back.
func slowest(v *Vertex) (s *Subtask) {
	for i := range v.Subtasks {
		if b := &v.Subtasks[i]; b.State == "RUNNING" && !b.Idle && b.Watermark != flow.MaxTime && (s == nil || b.Watermark < s.Watermark) {
			s = b
		}
	}
	return s
}
