package journal

import (
	"context"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// Table is the name of the table in which a Store keeps its entries.
const Table = "weir_pipelines"

// Server describes where a sink writes. Its String has no secrets.
type Server interface {
	fmt.Stringer
	// Open returns a Store that connects on first use.
	Open(ctx connectors.WriterContext) (Store, error)
	// Place returns the name that a target has on the server. Names of the same table must give equal results.
	Place(name replica.Name) replica.Name
	// Beside returns the name of a table that holds a copy of another. id makes it unique.
	Beside(name replica.Name, id uint64) replica.Name
}

// NameChecker is implemented by a Server on which some tables must not be written.
type NameChecker interface {
	CheckName(placed replica.Name) error
}

// Store is a connection to a Server. All methods but Do, Read and Close are called within Do.
type Store interface {
	// Do calls work, and again after temporary errors. A Transactional store undoes the rows and entries of a call that fails, and runs one
	// call at a time for each lock that is not empty.
	Do(ctx context.Context, lock string, work func(ctx context.Context) error) error
	Transactional() bool

	// Load returns an entry of Table, or nil. Discard deletes the entries whose keys are at least from and less than to.
	Load(ctx context.Context, key string) ([]byte, error)
	Save(ctx context.Context, key string, value []byte) error
	Discard(ctx context.Context, from, to string) error

	// Describe returns nil if there is no such table.
	Describe(ctx context.Context, name replica.Name) (*Stored, error)
	HasRows(ctx context.Context, name replica.Name) (bool, error)
	// Apply applies a step. Doing so twice in a row must have the same result, except for the rows of a Transactional store. It is not
	// called for a Create, a Rename or a renamed column whose result Describe shows. An error that concerns only this table wraps a Refusal.
	Apply(ctx context.Context, s *Step) error
	// Obstacle classifies an error of those three methods. Within a Do that has a lock, they should wait only briefly for a locked table.
	Obstacle(err error) Obstacle

	// Keeps reports whether values of a type are read back as they were written.
	Keeps(t types.Type) bool
	// Read calls each with some columns of all rows of a table. The values are borrowed.
	Read(ctx context.Context, name replica.Name, columns []types.Field, each func([]types.Value) error) error
	Close() error
}

// Stored describes a table that exists.
type Stored struct {
	Columns, Key []string
	// Schemaless says that each row has its own columns, and any key. Columns and Key are then empty.
	Schemaless bool
	// Check, unless it is nil, is called before the sink takes the table over for a Create. It may refuse that. The step is nil
	// outside of a job.
	Check func(ctx context.Context, create *Step) error
}

// Obstacle is the cause of an error of one table that somebody else can remove. The table's steps wait for that.
type Obstacle uint8

// The obstacles.
const (
	NoObstacle Obstacle = iota
	Locked
	Forbidden
)

// Refusal is an error of one table that no retry can cure.
type Refusal struct{ Err error }

func (r *Refusal) Error() string { return r.Err.Error() }
func (r *Refusal) Unwrap() error { return r.Err }

// Refusef returns a permanent error that wraps a Refusal.
func Refusef(format string, args ...any) error {
	return connectors.Permanent(&Refusal{fmt.Errorf(format, args...)})
}
