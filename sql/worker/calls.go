package worker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/packed"
	"github.com/weirstream/weir/sql/types"
)

// callee is a function with the types of one call. All subtasks share it.
type callee struct {
	identity
	launch       *launch
	choice       string
	params, keys []types.Field
	rowtimes     []int // the params that are event times
	result       types.Type
	manyRows     bool // result is the type of one of several rows
}

func (c *callee) sqlResult() types.Type {
	if c.manyRows {
		return types.Type{Kind: types.Array, Elem: &c.result}
	}
	return c.result
}

// identify replaces the path of a function's file by its path on this machine. The caller is within do.
func (p *process) identify(f identity) (_ identity, err error) {
	if path := f.Options[optionFile]; path != "" {
		f.Options = maps.Clone(f.Options)
		f.Options[optionFile], err = p.stage.lockedFile(path)
	}
	return f, err
}

// instance is a callee in the worker of one operator.
type instance struct {
	*callee
	process *process
	context map[string]any
	// These are guarded by process.calling.
	handle  uint32 // 0 until it is opened
	openErr error
}

// open begins to start the worker and to open the function, so that a job fails for a missing class before its first row.
func (c *callee) open(ctx *operators.Context) *instance {
	p, _ := ctx.Children[c.launch.key].(*process)
	if p == nil {
		if p = newProcess(c.launch, ctx.Fetch); ctx.Supervise == nil {
			p.err = connectors.Permanent(errors.New("workers run only within a job"))
		} else {
			ctx.Supervise(strings.ToLower(c.launch.Language), p)
		}
		if ctx.Children == nil {
			ctx.Children = map[string]operators.ChildProcess{}
		}
		ctx.Children[c.launch.key] = p
	}
	in := &instance{callee: c, process: p, context: map[string]any{
		"task": ctx.PlanName, "subtask": ctx.Subtask, "parallelism": ctx.Parallelism, "maxParallelism": ctx.MaxParallelism,
		"attempt": ctx.Attempt, "settings": c.launch.Settings,
	}}
	var err error
	ctx.Task.Go(func(<-chan struct{}) { err = named(c.Name, p.do(in.ready)) }, func() {
		if err != nil {
			ctx.Fail(&operators.Failed{Err: err})
		}
	})
	return in
}

// ready opens the function in the worker, once.
func (in *instance) ready() error {
	if p := in.process; in.handle == 0 {
		p.handles++
		in.handle = p.handles
		var f identity
		if f, in.openErr = p.identify(in.identity); in.openErr == nil {
			arguments := wireTypes(in.params)
			for i := range arguments {
				arguments[i].Rowtime = slices.Contains(in.rowtimes, i)
			}
			in.openErr = p.ask(opOpen, in.handle, map[string]any{
				"function": f, "arguments": arguments, "keys": wireTypes(in.keys), "result": wireTypeOf(in.result),
				"choice": in.choice, "context": in.context,
			}, nil)
		}
	}
	return in.openErr
}

// call sends the batches that write appends, and gives the reply to read.
func (in *instance) call(op byte, write func(f *frame), read func(r *reader) error) error {
	p := in.process
	return named(in.Name, p.do(func() error {
		if err := in.ready(); err != nil {
			return err
		}
		p.request.begin(op, in.handle)
		write(&p.request)
		reply, err := p.exchange(p.request)
		if err != nil {
			return err
		}
		return read(&reader{rest: reply})
	}))
}

func (in *instance) writeArguments(f *frame, args []*column.Column, rows []int32) {
	for i, a := range args {
		f.column(in.params[i].Type.Physical(), a, rows)
	}
}

// readResults writes one result for each of rows to out.
func (in *instance) readResults(r *reader, rows []int32, out *column.Column) error {
	if in.manyRows {
		return in.readTables(r, rows, out)
	}
	form := in.result.Physical()
	b := r.batch(form)
	if err := r.end(b.N == len(rows)); err != nil {
		return err
	}
	c := &b.Columns[0]
	if in.result.NotNull && c.Nulls != nil {
		return connectors.Permanent(fmt.Errorf("it has returned NULL, but its result is %v", in.result))
	}
	for i, row := range rows {
		switch {
		case c.Null(i):
			out.SetNull(int(row))
		case form == types.Ints:
			out.Ints[row] = c.Ints[i]
		case form == types.Floats:
			out.Floats[row] = c.Floats[i]
		default:
			out.Texts[row] = c.Texts[i]
		}
	}
	return nil
}

// readTables makes an array of the rows of each call.
func (in *instance) readTables(r *reader, rows []int32, out *column.Column) error {
	counts, all := r.batch(types.Ints), r.batch(formsOf(in.result.Fields)...)
	if err := r.end(counts.N == len(rows)); err != nil {
		return err
	}
	array, next := in.sqlResult(), 0
	flat := packed.Flat(array)
	var buf []byte
	for i, n := range counts.Columns[0].Ints {
		if n < 0 || n > int64(all.N-next) {
			return errDamaged
		}
		if flat {
			buf = packed.AppendRows(buf[:0], in.result.Fields, all.Columns, next, next+int(n))
			out.Texts[rows[i]], next = string(buf), next+int(n)
			continue
		}
		table := make([]types.Value, n)
		for k := range table {
			row := make([]types.Value, len(all.Columns))
			for c, f := range in.result.Fields {
				row[c] = all.Columns[c].Value(f.Type, next)
			}
			table[k], next = row, next+1
		}
		out.Set(array, int(rows[i]), table)
	}
	return r.end(next == all.N)
}

func (c *callee) openEvaluate(ctx *operators.Context) func(args []*column.Column, rows []int32, out *column.Column) error {
	in := c.open(ctx)
	return func(args []*column.Column, rows []int32, out *column.Column) error {
		return in.call(opEvaluate, func(f *frame) {
			f.batch(len(rows), len(args))
			in.writeArguments(f, args, rows)
		}, func(r *reader) error { return in.readResults(r, rows, out) })
	}
}

func (c *callee) openAggregate(ctx *operators.Context) aggregate.RemoteCalls { return c.open(ctx) }

// Accumulate implements aggregate.RemoteCalls.
func (in *instance) Accumulate(
	accs []string, groups, retract []int64, args []*column.Column, rows []int32, running *column.Column,
) (next []string, err error) {
	op := byte(opAccumulate)
	if running != nil {
		op = opRunning
	}
	err = in.call(op, func(f *frame) {
		f.batch(len(accs), 1)
		f.texts(accs)
		f.batch(len(rows), 2+len(args))
		f.ints(groups...)
		f.ints(retract...)
		in.writeArguments(f, args, rows)
	}, func(r *reader) error {
		next = r.batch(types.Texts).Columns[0].Texts
		if running != nil && len(next) == len(accs) {
			return in.readResults(r, column.All(len(rows)), running)
		}
		return r.end(len(next) == len(accs))
	})
	return next, err
}

// Values implements aggregate.RemoteCalls.
func (in *instance) Values(accs []string, out *column.Column, from int) error {
	rows := make([]int32, len(accs))
	for i := range rows {
		rows[i] = int32(from + i)
	}
	return in.call(opValue, func(f *frame) {
		f.batch(len(accs), 1)
		f.texts(accs)
	}, func(r *reader) error { return in.readResults(r, rows, out) })
}

func (c *callee) openProcess(ctx *operators.Context) func(*opspec.ProcessCall) (*opspec.ProcessReply, error) {
	in := c.open(ctx)
	return func(call *opspec.ProcessCall) (reply *opspec.ProcessReply, err error) {
		err = in.call(opProcess, func(f *frame) { c.writeProcess(f, call) }, func(r *reader) (err error) {
			reply, err = readProcess(r, formsOf(c.result.Fields), call.Keys.N)
			return err
		})
		return reply, err
	}
}

func (c *callee) writeProcess(f *frame, call *opspec.ProcessCall) {
	f.batch(1, 2)
	f.ints(int64(call.Watermark))
	f.ints(int64(call.Now))

	f.batch(call.Keys.N, len(c.keys)+1)
	for i, k := range c.keys {
		f.column(k.Type.Physical(), &call.Keys.Columns[i], call.Keys.Selected())
	}
	f.texts(call.States)

	b := call.Rows
	if b == nil {
		b = &column.Batch{Columns: make([]column.Column, len(c.params))}
	}
	rows, numbers := b.Selected(), make([]int64, max(b.N, len(call.Timers)))
	f.batch(b.N, 2+len(c.params))
	f.ints(call.RowKeys[:b.N]...)
	for i, op := range b.Ops {
		numbers[i] = int64(op)
	}
	f.ints(numbers[:b.N]...)
	for i, p := range c.params {
		f.column(p.Type.Physical(), &b.Columns[i], rows)
	}

	f.batch(len(call.Timers), 3)
	for field := range 3 {
		for i, t := range call.Timers {
			numbers[i] = [...]int64{int64(t.Key), int64(t.Time), int64(t.Domain)}[field]
		}
		f.ints(numbers[:len(call.Timers)]...)
	}
}

// readProcess reads the reply to a call with so many keys.
func readProcess(r *reader, output []types.Physical, keys int) (*opspec.ProcessReply, error) {
	head, rows := r.batch(types.Ints), r.batch(output...)
	states, timers := r.batch(types.Ints, types.Texts), r.batch(types.Ints, types.Ints, types.Ints, types.Ints)
	within := func(c column.Column, n int) bool {
		return !slices.ContainsFunc(c.Ints, func(v int64) bool { return v < 0 || v >= int64(n) })
	}
	t := timers.Columns
	if err := r.end(head.N == 1 && within(states.Columns[0], keys) && within(t[0], keys) && within(t[2], 2)); err != nil {
		return nil, err
	}
	reply := &opspec.ProcessReply{Watermark: flow.MinTime, Rows: rows, Changed: states.Columns[0].Ints, States: states.Columns[1].Texts}
	if own := head.Columns[0]; !own.Null(0) {
		reply.Watermark = min(flow.Time(own.Ints[0]), flow.MaxTime-1) // the final watermark ends the input
	}
	for i := range timers.N {
		reply.Timers = append(reply.Timers, opspec.ProcessTimer{
			Key: int(t[0].Ints[i]), Time: flow.Time(t[1].Ints[i]), Domain: operators.TimeDomain(t[2].Ints[i]), Delete: t[3].Ints[i] == 0,
		})
	}
	return reply, nil
}
