package savepoint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/flow"
)

// Savepoint is a savepoint with the changes that Write will make to it.
type Savepoint struct {
	// Job is the name of the job that may start from it, as given to stream.NewJob.
	Job string
	// MaxParallelism is that of the operators that Fill adds. 0 is the default of jobs, 128.
	MaxParallelism int

	from      *inspect.Checkpoint // nil for a new one
	operators []*operator
}

// operator is one step of the job.
type operator struct {
	uid    string
	was    string // its UID in Savepoint.from; "" for one that Fill added
	groups int    // key groups
	states []*namedState
}

// namedState is one state of an operator. Either stored or filled is set.
type namedState struct {
	name   string // of its sections
	stored *inspect.State
	filled *filling
}

// State names one state.
type State struct {
	// Operator is the UID of the step.
	Operator string
	// Name is the name as it is stored: what a function has declared as "seen" is "state/seen".
	Name string
	// Format has the types of keys and values.
	Format string
}

// New begins an empty savepoint for the job of that name.
func New(job string) *Savepoint { return &Savepoint{Job: job} }

// Open opens the savepoint or checkpoint in a directory of this machine. Of a job's directory it opens the newest checkpoint. Files are read when
// they are needed, so they must stay until Write has returned.
func Open(path string) (*Savepoint, error) {
	from, err := inspect.Open(path)
	if err != nil {
		return nil, err
	}
	if from.Kind == flow.Commit {
		return nil, fmt.Errorf("%s: %w: its job had finished, and kept nothing", path, checkpoint.ErrNoState)
	}
	states, err := from.Names()
	if err != nil {
		return nil, err
	}
	s := &Savepoint{Job: from.Job, from: from}
	for _, v := range from.Vertices {
		for _, uid := range v.UIDs {
			s.operators = append(s.operators, &operator{uid: uid, was: uid, groups: v.MaxParallelism})
		}
	}
	for i := range states {
		o, err := s.operator(states[i].Operator)
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %w", path, checkpoint.ErrDamaged, err)
		}
		o.states = append(o.states, &namedState{name: states[i].Name, stored: &states[i]})
	}
	return s, nil
}

// States lists the states as Write would write them.
func (s *Savepoint) States() (all []State) {
	for _, o := range s.operators {
		for _, st := range o.states {
			all = append(all, State{o.uid, st.name, st.format()})
		}
	}
	return all
}

// DropOperator drops all state of an operator. A source then reads from its beginning. The error says that there is no such operator.
func (s *Savepoint) DropOperator(uid string) error {
	o, err := s.operator(uid)
	s.operators = slices.DeleteFunc(s.operators, func(other *operator) bool { return other == o })
	return err
}

// RenameOperator gives the state of an operator to the step whose UID is to. The error says that uid is unknown, or that to is taken.
func (s *Savepoint) RenameOperator(uid, to string) error {
	o, err := s.operator(uid)
	if err != nil {
		return err
	}
	if _, err := s.operator(to); err == nil {
		return fmt.Errorf("there is an operator %q already: drop it first", to)
	}
	o.uid = to
	return nil
}

// DropState drops one state of an operator. The error says that there is no such state.
func (s *Savepoint) DropState(uid, name string) error {
	o, st, err := s.state(uid, name)
	if err == nil {
		o.drop(st.name)
	}
	return err
}

// RenameState renames a state that a function has declared. The error says that there is no such state, or that to is taken.
func (s *Savepoint) RenameState(uid, name, to string) error {
	o, st, err := s.state(uid, name)
	if err != nil {
		return err
	}
	scope, _, declared := strings.Cut(st.name, "/")
	if !declared {
		return fmt.Errorf("state %q is operator %q's own, which finds it by this name only", name, uid)
	}
	if _, _, err := s.state(o.uid, scope+"/"+to); err == nil {
		return fmt.Errorf("operator %q has a state %q already: drop it first", uid, to)
	}
	st.name = scope + "/" + to
	return nil
}

func (s *Savepoint) operator(uid string) (*operator, error) {
	var uids []string
	for _, o := range s.operators {
		if o.uid == uid {
			return o, nil
		}
		uids = append(uids, o.uid)
	}
	return nil, fmt.Errorf("the savepoint has no operator %q: it has %q", uid, uids)
}

func (s *Savepoint) state(uid, name string) (*operator, *namedState, error) {
	o, err := s.operator(uid)
	if err != nil {
		return nil, nil, err
	}
	var names []string
	for _, st := range o.states {
		if inspect.Called(st.name, name) {
			return o, st, nil
		}
		names = append(names, st.name)
	}
	return nil, nil, fmt.Errorf("operator %q has no state %q: it has %q", uid, name, names)
}

func (o *operator) drop(name string) {
	o.states = slices.DeleteFunc(o.states, func(st *namedState) bool { return st.name == name })
}

func (st *namedState) format() string {
	if st.filled != nil {
		return st.filled.format
	}
	return st.stored.Format
}
