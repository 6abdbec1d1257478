package pipeline

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
)

// kindOf returns the kind of a table's targets. Not all tables that share a target are known, so a shared target counts as an archive if
// any transform has soft deletes.
func (d *definition) kindOf(name database.TableName, targets []replica.Name) target.Kind {
	rule, _ := d.ruleFor(name) // tableOf reports the error
	shared := func(to replica.Name) bool { return d.merges(d.tableID(name), to) }
	switch {
	case !d.keepsTables():
		return target.Log
	case d.archivesAll(), rule != nil && rule.softDelete, d.deletesSoftly() && slices.ContainsFunc(targets, shared):
		return target.Archive
	}
	return target.Mirror
}

// ownerOf returns the replica.Table.Owner of a table. rule may be nil. Sinks store the result, so its form must not change. It is a hash,
// because the readers of a target need not learn the source's address.
func (d *definition) ownerOf(name database.TableName, rule *transformRule, targets []replica.Name) string {
	if d.kindOf(name, targets) != target.Mirror {
		return ""
	}
	parts := []string{cmp.Or(d.hosts, d.capture.Server.String()), name.Schema, name.Name}
	if rule != nil {
		parts = append(parts, rule.text...)
	}
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(strings.Join(parts, "\x00"))))
}

// prefilledWarning is for the status of a job whose first snapshots were written over the rows of some targets.
func prefilledWarning(targets []string) string {
	return fmt.Sprintf("%s had rows before this job: %s; weir verify finds them, and weir pipeline reload removes them, including those of "+
		"other writers", strings.Join(targets, ", "), replica.PrefilledWarning)
}
