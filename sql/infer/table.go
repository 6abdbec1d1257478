package infer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/sql/catalog"
)

// Column is a column with its type as CREATE TABLE writes it. Note explains a doubtful type.
type Column struct{ Name, Type, Note string }

// Table is a guessed definition.
type Table struct {
	Columns       []Column
	PartitionedBy []string
	// Options are those that were detected.
	Options map[string]string
	// Notes say what was sampled.
	Notes []string
}

// Sampler guesses a table from about so many records. options are those that the user has given.
type Sampler func(ctx context.Context, options map[string]string, records int) (*Table, error)

var samplers = plugins.Set[Sampler]{Kind: "samplers"}

// Register adds the sampler of a connector. Call it in an init function.
func Register(connector string, s Sampler) { samplers.Add(connector, s) }

// Statement samples the table that options describe, and returns its CREATE TABLE. References to secrets stay
// references, and other secrets are masked.
func Statement(ctx context.Context, name string, options map[string]string, records int) (string, error) {
	sample, found, err := samplers.Get(options["connector"])
	if !found || err != nil {
		return "", cmp.Or(err, fmt.Errorf("this binary cannot sample the connector '%s'", options["connector"]))
	}
	resolved := map[string]string{}
	for key, value := range options {
		if resolved[key], err = secretref.Expand(key, value, secretref.Resolve); err != nil {
			return "", err
		}
	}
	t, err := sample(ctx, resolved, records)
	if err != nil {
		return "", err
	}
	maps.Copy(t.Options, options)
	return t.text(name), nil
}

func quoteText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func (t *Table) text(name string) string {
	var b strings.Builder
	for _, note := range t.Notes {
		fmt.Fprintf(&b, "-- %s\n", note)
	}
	fmt.Fprintf(&b, "CREATE TABLE %s (\n", catalog.Quote(name))
	for i, c := range t.Columns {
		if fmt.Fprintf(&b, "  %s %s", catalog.Quote(c.Name), c.Type); i < len(t.Columns)-1 {
			b.WriteString(",")
		}
		if c.Note != "" {
			b.WriteString(" -- " + c.Note)
		}
		b.WriteString("\n")
	}
	var partitions, options []string
	for _, name := range t.PartitionedBy {
		partitions = append(partitions, catalog.Quote(name))
	}
	if partitions != nil {
		b.WriteString(") PARTITIONED BY (" + strings.Join(partitions, ", "))
	}
	for _, key := range slices.Sorted(maps.Keys(t.Options)) {
		options = append(options, quoteText(key)+" = "+quoteText(secret.Hide(key, t.Options[key])))
	}
	return b.String() + ") WITH (\n  " + strings.Join(options, ",\n  ") + "\n);\n"
}
