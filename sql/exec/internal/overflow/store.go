package overflow

import (
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// MaxLimit bounds the result of Limit. Tests lower it.
var MaxLimit = 1 << 18

const minLimit = 1 << 10

// entriesPerSecond of the checkpoint interval take a few thousandths of a core to write.
const entriesPerSecond = 2000

// Limit returns how many rows or values a key may have before it overflows. An entry of a tree takes ten times as long to change as one
// in memory, so the limit grows with the time between checkpoints. The heap backend writes all keys anyway, and has no limit.
func Limit(ctx *operators.Context) int {
	if ctx.State().HugeValue() == math.MaxInt {
		return math.MaxInt
	}
	return LimitFor(ctx.CheckpointInterval)
}

// LimitFor is Limit for any backend.
func LimitFor(interval time.Duration) int {
	if interval <= 0 {
		return MaxLimit
	}
	return min(max(int(interval/(time.Second/entriesPerSecond)), minLimit), MaxLimit)
}

// Store has the trees of all keys of an operator.
type Store struct {
	// Visits counts the pages that were read.
	Visits int

	pages    *state.Table[string, page]
	fail     func(error)
	key      string // of the page that is being looked up; it shares keyBuf
	keyBuf   []byte
	entryBuf []byte
	leafBuf  []byte
	trimmed  int // Visits at the last trim

	queues    map[Index]*queue
	lastQueue *queue // saves a look-up in queues
	queued    int    // bytes

	runs    map[Index][]run // caches the lists of runs, also empty ones
	movable int             // the keys of runs for whose move searches have paid
}

// Open opens the table of pages. Any backend needs it, since it may restore the pages of another.
func Open(ctx *operators.Context, name string) (*Store, error) { return OpenAs(ctx, name, "page") }

// OpenAs is Open for an operator that describes its entries. The name of the encoding is Format, a colon and detail.
func OpenAs(ctx *operators.Context, name, detail string) (*Store, error) {
	codec := pageCodec
	codec.Name = Format + ":" + detail
	pages, err := keyed.OpenTable(ctx.State(), name, opstate.PageKey, codec)
	return &Store{pages: pages, fail: ctx.Fail}, err
}

// Trim lets the backend evict pages, if many were read since it last did. Pointers into other tables stay valid.
func (s *Store) Trim() {
	const pagesPerTrim = 64
	if s.Visits-s.trimmed >= pagesPerTrim {
		s.trimmed = s.Visits
		s.pages.Rows.Trim()
	}
}

// Trim is Store.Trim, for a loop over the entries of t.
func (t Tree) Trim() { t.store.Trim() }

// InMemory returns the number of pages that are not evicted. Tests bound it.
func (s *Store) InMemory() int { return s.pages.Rows.Len() }

// Tree returns one of the trees of a key, which is empty if it does not exist.
func (s *Store) Tree(key string, number int) Tree { return Tree{s, key, number} }

// Trees returns all trees that are not empty. It reads every page.
func (s *Store) Trees() (all []Tree) {
	s.Flush()
	(&opstate.Table[page]{Table: s.pages}).ForEach(func(k string, _ *page) {
		if key, suffix := opstate.SplitPageKey(k); suffix&pageMask == rootPage {
			all = append(all, s.Tree(strings.Clone(key), int(suffix>>pageBits)))
		}
	})
	return all
}

// Renumber gives each tree the number that to has for its present one, or drops it if that is negative. It stays within the memory budget.
func (s *Store) Renumber(to []int) {
	const inTransit = 1 << 15 // is added to a number that another tree may still have
	var moved []Tree
	for _, t := range s.Trees() {
		if number := to[t.Number]; number < 0 {
			t.Drop()
		} else if number != t.Number {
			moved = append(moved, t.moveTo(number+inTransit))
		}
	}
	for _, t := range moved {
		t.moveTo(t.Number - inTransit)
	}
}

// moveTo moves all entries to an empty tree of the same key, and returns that.
func (t Tree) moveTo(number int) Tree {
	w := Writer{Tree: t.store.Tree(t.Owner, number)}
	for e := range t.From("") {
		w.Set(e.Key, e.N)
	}
	w.Flush()
	t.Drop()
	return w.Tree
}
