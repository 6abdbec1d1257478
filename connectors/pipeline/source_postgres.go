package pipeline

import (
	"cmp"
	"context"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// postgres is the system of the source type postgres.
type postgres struct{ relational }

func (s postgres) typeOf(declared string) types.Type { return s.mapper.Postgres(declared) }
func (s postgres) rounds(declared string) bool       { return s.mapper.RoundsPostgres(declared) }

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

const publishModeKey = "debezium.publication.autocreate.mode"

var postgresSpec = connectorSpec{
	name: "postgres", title: "PostgreSQL", read: (*definition).readPostgres,
	description: "Reads [PostgreSQL](../connectors/pipeline-sources.md#postgresql).",
	options: slices.Concat(tableOptions("database.schema.table"), relationalOptions("5432"), []connector.Option{
		{Key: "slot.name", Required: true, Description: "The replication slot. It is created if it is missing."},
		{Key: "debezium.publication.name", Description: "The publication. The default is the slot's name."},
		choice(publishModeKey, "`disabled` never creates or alters the publication, and `filtered` adds the selected tables whatever its "+
			"name is.", "all_tables", "disabled", "filtered"),
		choice("decoding.plugin.name", "The output plugin.", "pgoutput"),
		flagOption("table-id.include-database", false, "Lets routes match `database.schema.table`."),
	}, postgresTLSOptions(), startOptions(), snapshotOptions(),
		connector.IgnoredBecause("the slot advances with each checkpoint, also while the tables are idle", "scan.lsn-commit.*"),
	),
}

// postgresTLS has the parameters of TLS, which may follow either of two prefixes.
var postgresTLS = []string{"sslmode", "sslrootcert", "sslcert", "sslkey"}

func postgresTLSOptions() (all []connector.Option) {
	for _, name := range postgresTLS {
		all = append(all, connector.Option{Key: "debezium.database." + name, Description: "PostgreSQL's parameter `" + name + "`, for TLS."},
			connector.Option{Key: "jdbc.properties." + name, Description: "The same, if `debezium.database." + name + "` is not set."})
	}
	return all
}

func (d *definition) readPostgres(k *keys) {
	d.withDatabase = k.Bool("table-id.include-database")
	d.system = postgres{readRelational(k)}
	d.readTables(k, "database.schema.table")
	d.capture.Server.URL = d.postgresURL(k)
	d.capture.Slot, d.capture.Publication = k.String("slot.name"), k.String("debezium.publication.name")
	if slot := d.capture.Slot; slot != "" && !slotName.MatchString(slot) {
		k.failf("slot.name", "'slot.name' takes 1 to 63 lower-case letters, digits and underscores")
	}
	d.readSnapshot(k)
	d.readMetadata(k)
	d.readSchemaChanges(k)
	d.readPublishMode(k)
	d.capture.Reads, d.capture.StopsTables = d.columnsRead, d.options.Behavior != replica.Exception
}

// readPublishMode reads whether the job may create and alter its publication.
func (d *definition) readPublishMode(k *keys) {
	switch k.String(publishModeKey) {
	case "disabled":
		d.capture.Publish = database.PublishNever
	case "filtered":
		d.capture.Publish = database.PublishAlways
	default:
		k.Ignore(publishModeKey, "Weir publishes only the selected tables, because a published table without a key refuses updates")
	}
}

func (d *definition) postgresURL(k *keys) string {
	query := url.Values{}
	for _, name := range postgresTLS {
		if value := cmp.Or(k.String("debezium.database."+name), k.String("jdbc.properties."+name)); value != "" {
			query.Set(name, value)
		}
	}
	query.Set("connect_timeout", strconv.Itoa(int(math.Ceil(readConnectTimeout(k).Seconds()))))
	at := url.URL{
		Scheme: "postgres", Host: readAddress(k), Path: "/" + d.database, RawQuery: query.Encode(),
		User: url.UserPassword(k.String("username"), k.String("password")),
	}
	return at.String()
}

// DropSlot removes what the pipeline keeps on a PostgreSQL source: its replication slot, and its publication if Weir has created that.
// The pipeline's job cannot resume afterwards. report says what was done, and is empty for a source that keeps nothing.
func (p *Pipeline) DropSlot(ctx context.Context) (report []string, _ error) {
	if p.outline().capture.Slot == "" {
		return nil, nil
	}
	d, err := p.define(secretref.Resolve)
	if err != nil {
		return nil, err
	}
	return database.DropCapture(ctx, d.capture)
}
