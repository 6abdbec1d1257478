package join

import (
	"math"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/state/keyed"
)

// This file decides when a side of a key is paged. A row in a tree takes several times as long to change as one in a bag, so a side is
// paged only if it is too large for memory, for being written at each checkpoint, or for being scanned.

// These limits are variables so that tests can lower them.
var (
	// hugeBytes is the size from which a side does not belong in memory.
	hugeBytes = (*keyed.Store).HugeValue
	// minPagedRows are never worth a tree.
	minPagedRows = 8
	// maxScannedRows is the size above which a side gets the indexes that only a paged side has, once the other side probes it.
	maxScannedRows = 1 << 10
)

const (
	// bufferShare is the part of the limits that the bag of a paged side may use.
	bufferShare = 16
	// lopsided is how many times as large as the other side a side must be to be paged for the sake of checkpoints. Otherwise each
	// change visits so many rows that writing the key costs no more.
	lopsided = 8
	// searchedShare multiplies hugeBytes for the joins that trees slow down most, because each row searches them.
	searchedShare = 8
)

// paging is the part of a symmetricJoin for its paged sides.
type paging struct {
	trees     *overflow.Store
	oldPages  oldPages
	pagedKeys []string // during a restore, the keys that have pages
	maxRows   int      // of a side that is written whole

	// These last for one batch.
	cached        map[*largeSide]*cachedSide
	cachedInOrder []*cachedSide
	cachedBytes   int
	halfUpdates   map[int]halfUpdate // by the row of the insertion

	// Scratch memory.
	written          []storedRow
	changes          []overflow.Entry
	rowBuf, indexBuf []byte
	retractions      []int32
}

// sidePaging is the part of a joinSide for the keys in which it is paged.
type sidePaging struct {
	indexes        []sideIndex
	indexSignature int64
	operands       *operandEvaluator   // nil until it is needed
	probes         int                 // how many rows of the other side are yet to read this side of the current key
	traffic        map[string]*traffic // by key

	// Scratch memory.
	part    part
	serials []int64
	chosen  []int32
}

func (j *symmetricJoin) openPaging() (err error) {
	j.cached, j.halfUpdates = map[*largeSide]*cachedSide{}, map[int]halfUpdate{}
	j.maxRows = overflow.LimitFor(j.ctx.CheckpointInterval)
	if j.defersUnmatched() || j.ctx.CheckpointInterval <= 0 {
		j.maxRows = math.MaxInt
	}
	j.chooseIndexes(0)
	j.chooseIndexes(1)
	if !j.defersUnmatched() && j.spec.Kind.EmitsPairs() {
		err = j.openOldPages()
	}
	if err == nil {
		j.trees, err = overflow.OpenAs(j.ctx, "join.overflow", j.codec().Name)
	}
	return err
}

// maxBytes is the size from which a side is paged, even if it is busy.
func (j *symmetricJoin) maxBytes() int {
	huge := hugeBytes(j.ctx.State())
	if (j.defersUnmatched() || j.searchesBags()) && huge < math.MaxInt/searchedShare {
		return huge * searchedShare
	}
	return huge
}

// pageOut moves the rows of side s to trees, for each key of the current batch whose bag has grown too large.
func (j *symmetricJoin) pageOut(s int, values []*joinState) {
	huge := j.maxBytes()
	for k, v := range values {
		if v.sides[s].Len() >= minPagedRows && j.isOverfull(j.batchKeys.Keys[k], s, v, huge) {
			j.pagedSide(j.batchKeys.Keys[k], v, s).flush()
		}
		v.dropEmptyTrees()
	}
	j.pageOutUnchanged(1-s, values)
}

// pageOutUnchanged is pageOut for a side that has not grown, but is written with its key. It may be restored, or no longer busy.
func (j *symmetricJoin) pageOutUnchanged(s int, values []*joinState) {
	for k, v := range values {
		if v.sides[s].List.Len() > j.maxRows/bufferShare && j.isOverfull(j.batchKeys.Keys[k], s, v, math.MaxInt) {
			j.pagedSide(j.batchKeys.Keys[k], v, s).flush()
		}
	}
}

func (j *symmetricJoin) isOverfull(key string, s int, v *joinState, huge int) bool {
	const sampled = 8 // rows that estimate the size
	bag, layout, maxRows := &v.sides[s], j.side[s].layout, j.maxRows
	if v.paged(s) {
		maxRows, huge = maxRows/bufferShare, huge/bufferShare
	}
	if bag.Len() > maxRows && !j.mayExceedRows(key, s, v) {
		return true
	}
	if huge >= math.MaxInt/bufferShare { // there is no limit
		return false
	}
	size := 0
	for i := range sampled {
		size += layout.Bytes(layout.Row(&bag.List, (bag.List.Len()-1)*(i+1)/sampled))
	}
	return size*bag.Len()/sampled >= huge
}

// mayExceedRows reports whether a checkpoint of a large bag costs no more than the changes that cause it.
func (j *symmetricJoin) mayExceedRows(key string, s int, v *joinState) bool {
	t, rows := j.side[s].traffic[key], v.sides[s].Len()
	if v.paged(s) {
		return t != nil && rows <= min(t.changes, maxBufferedRows)
	}
	return t.busy() || j.visitsAllPartners() && rows <= lopsided*v.rows(1-s)
}

func (j *symmetricJoin) visitsAllPartners() bool {
	return j.spec.Range == nil && !j.searchesBags() && !j.matchesByKeyOnly()
}

// dropEmptyTrees ends the paging of the sides that have lost all their rows.
func (v *joinState) dropEmptyTrees() {
	if v.large == nil {
		return
	}
	for s := range v.large {
		if v.rows(s) == 0 {
			v.large[s] = largeSide{}
		}
	}
	if !v.paged(0) && !v.paged(1) {
		v.large = nil
	}
}
