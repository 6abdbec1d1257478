package aggregation

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// meaningsState has MaterializedGroupSpec.Meanings, separated by spaces.
const meaningsState, meaningsFormat = "meanings", "meanings1"

// Revisable is the operator of a materialized table that can compute the rows of a changed query from the state of the previous one.
type Revisable interface {
	// Basis is equal for two queries whose groups and accumulators are equal, given the same FROM and WHERE.
	Basis() string
	// Inherit names the UIDs that the operator had in earlier queries with its Basis. A checkpoint has the state under one of
	// them, or under the operator's own. It is called before Open.
	Inherit(uids []string)
}

// Basis implements Revisable.
func (o *materializedGroup) Basis() string { return o.tableSpec.Basis }

// Inherit implements Revisable.
func (o *materializedGroup) Inherit(uids []string) { o.earlier = uids }

// storedFormat returns the format of the rows that a checkpoint has under a UID; "" if it has none.
func storedFormat(r *state.Restore, uid string) string {
	if r == nil {
		return ""
	}
	for _, f := range r.Files {
		for _, s := range f.Sections() {
			if s.Operator == uid && s.Name == matview.StoreState {
				return s.Format
			}
		}
	}
	return ""
}

// earlierCodec returns the codec of the groups under another UID, whose accumulators may be in another order.
func (o *materializedGroup) earlierCodec(uid, format string) (codec opstate.Codec[groupState], _ error) {
	var stored []string
	restore := func(body []byte) error { stored = strings.Fields(string(body)); return nil } // all subtasks have written the same
	if err := o.ctx.Restore.All(uid, meaningsState, meaningsFormat, restore); err != nil {
		return codec, err
	}
	own := slices.Clone(o.tableSpec.Meanings)
	if !slices.Equal(slices.Sorted(slices.Values(stored)), slices.Sorted(slices.Values(own))) {
		return codec, fmt.Errorf("%w: the previous query has other aggregates: repeat the ALTER to start from scratch", state.ErrOtherType)
	}
	var order []int
	for _, meaning := range stored {
		i := slices.Index(own, meaning)
		order, own[i] = append(order, i), ""
	}
	_, values, _ := strings.Cut(format, ",") // after the format of the keys
	codec.Name = strings.TrimSuffix(values, ")")
	// These entries are in no checkpoint, so they need neither their row nor their size.
	codec.Encode = func(buf []byte, v *groupState) []byte {
		buf = rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendText(buf, ""), 0), v.header().Rows)
		for _, i := range order {
			buf = o.aggs.AppendOne(buf, v.accs, i)
		}
		return buf
	}
	codec.Decode = func(d *rowdata.Decoder, v *groupState) {
		v.accs = o.aggs.NewGroup()
		_, _, v.header().Rows = d.Bytes(), d.Int(), d.Int()
		for _, i := range order {
			o.aggs.ReadOne(d, v.accs, i)
		}
	}
	return codec, nil
}

// inherit moves the groups that are stored under another UID into the operator's table, and computes their rows.
func (o *materializedGroup) inherit(uid string) error {
	format := storedFormat(o.ctx.Restore, uid)
	if format == "" {
		return nil
	}
	codec, err := o.earlierCodec(uid, format)
	if err != nil {
		return err
	}
	earlier := *o.ctx // its state is in no snapshot
	earlier.UID = uid
	old, err := opstate.OpenTable(&earlier, matview.StoreState, codec)
	if err != nil {
		return err
	}
	keyColumns := rowdata.UpTo(len(o.key))
	var groups []groupState
	keys := rowdata.NewBuilder(o.resultTypes()[:len(o.key)], func(b *column.Batch) {
		o.batchKeys.Find(o.key, b, keyColumns, rowdata.RowsOf(b))
		o.groups = o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
		for i, k := range o.batchKeys.KeyOfRow {
			*o.groups[k] = groups[i]
		}
		o.apply(o.liveResults(b, keyColumns))
		groups = groups[:0]
	})
	for at, done := 0, false; !done; {
		at, done = old.Read(at, column.BatchRows/2, func(key *string, v *groupState) bool { // too few for the builder to flush
			groups = append(groups, *v)
			keys.Packed(operators.Insert, strings.Clone(*key))
			return true
		})
		keys.Flush()
		o.ctx.State().Trim()
		select {
		case <-o.ctx.Stopped:
			return errors.New("the subtask was stopped while it computed the rows of a new query")
		default:
		}
	}
	old.Rows.Reset()
	return nil
}
