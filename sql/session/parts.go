package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/session/internal/materialized"
	"github.com/weirstream/weir/stream"
)

// Part describes one piece of a job that several materialized tables share. It either computes one table, or copies the captured
// tables of one replication slot. The job's record has its parts as JSON.
//
// A part has no SQL. The job's script has the statements of all parts in order, and each part ends with its INSERT or statement set.
// So the checks of a script's tables, functions and secrets see all that is planned.
type Part struct {
	// Scope precedes the UIDs of its operators.
	Scope string `json:"scope,omitempty"`
	// Revision is catalog.Member.Revision.
	Revision int `json:"revision,omitempty"`
	// Copies is empty if the part computes a materialized table.
	Copies []CapturedCopy `json:"copies,omitempty"`
}

// CapturedCopy is a stored table that keeps the rows of a captured one.
type CapturedCopy struct {
	// Alias is the name by which the script writes and reads it.
	Alias string `json:"alias"`
	// Table is the captured table, as catalog.database.table.
	Table string `json:"table"`
}

// ParseJob returns the statements and the parts of a job. partsJSON is empty unless the job is shared, and in release 0.5.
func ParseJob(script, partsJSON string) (statements []parser.Parsed, parts []Part, err error) {
	statements, err = parser.ParseTolerant(script)
	switch {
	case err != nil:
		return nil, nil, err
	case partsJSON != "":
		parts, err = decodeParts(partsJSON)
	case hasReleasedParts(script):
		return convertReleasedParts(statements)
	}
	return statements, parts, err
}

func decodeParts(text string) (parts []Part, _ error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields() // a field of a later release may change the plan
	if err := decoder.Decode(&parts); err != nil {
		return nil, fmt.Errorf("the parts of the job: %w", err)
	}
	if len(parts) == 0 || strings.TrimSpace(text[decoder.InputOffset():]) != "" {
		return nil, errors.New("the parts of the job must be one list that is not empty")
	}
	return parts, nil
}

// ReplayParts builds the graph of a submitted job by planning its script again. partsJSON has the encoded Job.Parts, if there are any.
// Each part is planned in a session of its own. pool is a share of the node's budget for that, or nil.
func ReplayParts(tables TableReader, pool *scratch.Pool, name, script, partsJSON string, names map[string]string) (*stream.Job, error) {
	cfg := Config{Names: names, AllowSecret: writtenIn(script), tables: tables, pool: pool}
	if partsJSON == "" && !hasReleasedParts(script) {
		return replayScript(name, script, cfg, TablesRead(script))
	}
	statements, parts, err := ParseJob(script, partsJSON)
	if err != nil {
		return nil, err
	}
	flow, readable := materialized.NewDataflow(JobName(name)), tablesReadBy(statements)
	flow.Released = partsJSON == ""
	open := func() *Session { return replaySession(name, cfg, readable, &capture{}) }
	if err := addParts(flow, parts, statements, script, open); err != nil {
		return nil, err
	}
	graph := flow.Job.Graph()
	graph.Warnings = append(graph.Warnings, warningsOf(script)...)
	return flow.Job, nil
}

// addParts plans the statements of a script into a dataflow. open returns the session for one part.
func addParts(flow *materialized.Dataflow, parts []Part, statements []parser.Parsed, script string, open func() *Session) error {
	for i, part := range parts {
		end := 1 + slices.IndexFunc(statements, func(p parser.Parsed) bool { return insertsOf(p.Statement) != nil })
		if end == 0 {
			return fmt.Errorf("the script has no INSERT for part %d of the job", i+1)
		}
		if err := open().addPart(flow, part, statements[:end], script); err != nil {
			return err
		}
		statements = statements[end:]
	}
	if len(statements) > 0 {
		return errors.New("the script has statements after the last part of the job")
	}
	return nil
}

func (s *Session) addPart(flow *materialized.Dataflow, part Part, statements []parser.Parsed, script string) error {
	if part.Revision < 0 || part.Revision > maxRevision {
		return fmt.Errorf("a part of the job has the revision %d: it must be from 0 to %d", part.Revision, maxRevision)
	}
	s.flow, flow.Scope, flow.Revision, flow.Captures = flow, part.Scope, part.Revision, len(part.Copies) > 0
	for _, p := range statements {
		if err := s.Execute(context.Background(), p, script); err != nil {
			return s.withOutage(err)
		}
	}
	for _, c := range part.Copies {
		if _, err := flow.Changes(c.Alias); err != nil {
			return fmt.Errorf("the copy of %s: %w", c.Table, err)
		}
		flow.HideCopy(c.Alias, catalog.DefaultCatalog+"."+catalog.DefaultDatabase+"."+catalog.CopySource(c.Alias), c.Table)
	}
	return nil
}
