package table

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/sql/ast"
	sqlcatalog "github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

const registryPrefix = "schema-registry."

func init() {
	options := slices.Concat([]connector.Option{
		{Key: "default-database", Default: "default", Description: "The name of the only database."},
		{Key: "watermark.delay", Type: connector.Duration, Default: "1 s", Description: "How far the watermark is behind `$rowtime`."},
		{Key: "drop-topics", Type: connector.Bool, Default: "false", Description: "Lets `DROP TABLE` delete any topic, with its messages."},
		{Key: "scan.*", Description: "An option of the connector `kafka` for every table."},
		{Key: "sink.*", Description: "The same."},
	}, clientOptions)
	for _, o := range schemaformat.ConnectionOptions {
		o.Key = registryPrefix + o.Key
		options = append(options, o)
	}
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "kafka", Options: options, New: newCatalog,
		Description: "The topics of a cluster, with columns from a schema registry. See [Kafka catalog](connectors/kafka-catalog.md).",
	})
}

// catalog has a table for each topic. It stores nothing: a definition follows from the topic and its two subjects.
type catalog struct {
	cluster  kafka.Cluster
	registry *schemaregistry.Client
	database string
	delay    time.Duration
	mayDrop  bool
	created  map[string]bool // through this catalog instance, which may drop them
	// tableOptions are given to every table, and formatOptions to each of its formats.
	tableOptions, formatOptions map[string]string
}

var _ connector.EditableCatalog = (*catalog)(nil)

func newCatalog(_ string, o *connector.Options) (_ connector.Catalog, err error) {
	c := &catalog{
		database: o.String("default-database"), delay: o.Duration("watermark.delay"), mayDrop: o.Bool("drop-topics"),
		created: map[string]bool{}, tableOptions: map[string]string{}, formatOptions: o.WithPrefix(registryPrefix),
	}
	for _, prefix := range []string{"properties.", "scan.", "sink."} {
		for key, value := range o.WithPrefix(prefix) {
			c.tableOptions[prefix+key] = value
		}
	}
	if c.delay >= 24*time.Hour {
		o.Failf("'watermark.delay' must be less than a day")
	}
	if c.registry, err = schemaformat.ConfigOf(o.Scope(registryPrefix)).Connect(); err != nil {
		return nil, err
	}
	if c.cluster, err = kafka.ClusterOf(o.WithPrefix("properties.")); err != nil {
		return nil, err
	}
	// Mistakes in the tables' options are reported now, not by the first query.
	_, err = connector.New([]string{"topic"}, c.define(&kafka.Topic{Name: "topic"}, rawPart(keyColumn), rawPart(valueColumn)), connector.Env{})
	return c, err
}

func (c *catalog) Databases() ([]string, error) { return []string{c.database}, nil }

// Tables omits the topics that belong to tools by convention, such as _schemas. They can still be queried.
func (c *catalog) Tables(database string) ([]string, error) {
	if database != c.database {
		return nil, nil
	}
	names, err := c.cluster.Topics(context.Background())
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, "_") }), err
}

// The columns for a key or a value that is not a record.
const keyColumn, valueColumn = "key", "val"

// part is the key or the value of a topic's messages.
type part struct {
	format string
	id     int // of its schema; 0 for none
	fields []types.Field
	record bool
}

func rawPart(name string) part {
	return part{format: "raw", fields: []types.Field{{Name: name, Type: types.Of(types.Varbinary)}}}
}

// partOf maps a schema, which may be nil. name is the column for one that is not a record.
func partOf(s *schemaformat.Schema, name string) (part, error) {
	if s == nil {
		return rawPart(name), nil
	}
	language, err := schemaformat.ByType(s.Type)
	if err != nil {
		return part{}, err
	}
	shape, err := language.Shape(s)
	p := part{language.Format, s.ID, shape.Type.Fields, shape.Type.Kind == types.Row}
	if !p.record {
		p.fields = []types.Field{{Name: name, Type: shape.Type}}
	}
	return p, err
}

func (c *catalog) latest(subject, name string) (part, error) {
	s, err := c.registry.Latest(subject)
	if err != nil {
		return part{}, err
	}
	p, err := partOf(s, name)
	if err != nil {
		return p, fmt.Errorf("subject %s: %w", subject, err)
	}
	return p, nil
}

func (c *catalog) Table(database, name string) (string, error) {
	if database != c.database {
		return "", nil
	}
	topic, err := c.cluster.Topic(context.Background(), name)
	if topic == nil {
		return "", err
	}
	key, err := c.latest(name+"-key", keyColumn)
	if err != nil {
		return "", err
	}
	value, err := c.latest(name+"-value", valueColumn)
	if err != nil {
		return "", err
	}
	watermark := fmt.Sprintf("`%s` - INTERVAL '%.3f' SECOND(5, 3)", ast.Rowtime, c.delay.Seconds())
	return sqlcatalog.Definition(c.define(topic, key, value), watermark), nil
}

const cleanupPolicy = "cleanup.policy"

func isCompacted(t *kafka.Topic) bool { return strings.Contains(t.Configs[cleanupPolicy], "compact") }

func (c *catalog) define(topic *kafka.Topic, key, value part) *ast.CreateTable {
	t := &ast.CreateTable{
		Distribution: &ast.Distribution{Buckets: topic.Partitions}, Watermark: &ast.WatermarkDef{Column: ast.Name{Parts: []string{ast.Rowtime}}},
	}
	options, fields := maps.Clone(c.tableOptions), value.fields
	options["connector"], options["topic"] = "kafka", topic.Name
	c.addFormat(options, "value.", value)
	if key.id != 0 || value.id == 0 || isCompacted(topic) {
		c.addFormat(options, "key.", key)
		if !key.isWithin(value) {
			if prefix := key.renameApart(value); prefix != "" {
				options["key.fields-prefix"] = prefix
			}
			fields, options["value.fields-include"] = slices.Concat(key.fields, value.fields), "EXCEPT_KEY"
		}
		names := formats.Names(key.fields)
		if t.Distribution.Kind, t.Distribution.Columns = "HASH", names; isCompacted(topic) {
			options["connector"], t.PrimaryKey = "upsert-kafka", &ast.KeyDef{Name: "PRIMARY", Columns: names, NotEnforced: true}
			// A later start would miss the rows that have not changed since.
			maps.DeleteFunc(options, func(key, _ string) bool { return strings.HasPrefix(key, "scan.startup.") })
		} else {
			options["key.fields"] = strings.Join(names, ";")
		}
	}
	for _, f := range fields {
		t.Columns = append(t.Columns, ast.ColumnDef{Name: f.Name, Type: f.Type})
	}
	t.Columns = append(t.Columns, ast.ColumnDef{
		Name: ast.Rowtime, Type: types.Type{Kind: types.TimestampLtz, Precision: 3}, Metadata: true, Virtual: true, MetadataKey: "timestamp",
	})
	for _, key := range slices.Sorted(maps.Keys(options)) {
		t.Options = append(t.Options, ast.Option{Key: key, Value: options[key]})
	}
	return t
}

func (c *catalog) addFormat(options map[string]string, prefix string, p part) {
	if options[prefix+"format"] = p.format; p.id == 0 {
		return
	}
	prefix += p.format + "."
	options[prefix+"schema-id"] = strconv.Itoa(p.id)
	for key, value := range c.formatOptions {
		options[prefix+key] = value
	}
}

func sameField(a, b types.Field) bool { return a.Name == b.Name && a.Type.String() == b.Type.String() }

// isWithin reports whether the value repeats all fields of the key p.
func (p *part) isWithin(value part) bool {
	return p.record && !slices.ContainsFunc(p.fields, func(f types.Field) bool {
		at := connector.IndexOf(value.fields, f.Name)
		return at < 0 || !sameField(f, value.fields[at])
	})
}

// renameApart gives the fields of the key p a prefix, if the value has one of their names.
func (p *part) renameApart(value part) (prefix string) {
	for slices.ContainsFunc(p.fields, func(f types.Field) bool { return connector.IndexOf(value.fields, prefix+f.Name) >= 0 }) {
		prefix += "key_"
	}
	for i := range p.fields {
		p.fields[i].Name = prefix + p.fields[i].Name
	}
	return prefix
}
