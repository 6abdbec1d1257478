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
	"github.com/weirstream/weir/sql/types"
)

// postgres is the system of the source type postgres.
type postgres struct{ relational }

func (s postgres) typeOf(declared string) types.Type { return s.mapper.Postgres(declared) }
func (s postgres) rounds(declared string) bool       { return s.mapper.RoundsPostgres(declared) }

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

func (d *definition) readPostgres(k *keys) {
	d.sourceName, d.withDatabase = k.text("name", "PostgreSQL"), k.flag("table-id.include-database")
	d.system = postgres{readRelational(k)}
	d.readTables(k, "database.schema.table")
	d.capture.Server.URL = d.postgresURL(k)
	d.capture.Slot, d.capture.Publication = k.required("slot.name"), k.text("debezium.publication.name", "")
	if slot := d.capture.Slot; slot != "" && !slotName.MatchString(slot) {
		k.failf("slot.name", "'slot.name' takes 1 to 63 lower-case letters, digits and underscores")
	}
	d.readSnapshot(k)
	d.readMetadata(k)
	k.choice("decoding.plugin.name", "", "pgoutput")
	d.readSchemaChanges(k)
	d.readPublishMode(k)
	d.capture.Reads, d.capture.StopsTables = d.columnsRead, d.options.Behavior != replica.Exception
	k.ignore("the slot advances with each checkpoint, also while the tables are idle", "scan.lsn-commit.*")
	k.finish(slices.Concat(snapshotRefusals, sourceRefusals)...)
}

// readPublishMode reads whether the job may create and alter its publication.
func (d *definition) readPublishMode(k *keys) {
	const key = "debezium.publication.autocreate.mode"
	switch mode := k.choice(key, "", "all_tables", "disabled", "filtered"); mode {
	case "disabled":
		d.capture.Publish = database.PublishNever
	case "filtered":
		d.capture.Publish = database.PublishAlways
	default:
		k.ignoreNow(key, "Weir publishes only the selected tables, because a published table without a key refuses updates")
	}
}

// columnsRead is CaptureConfig.Reads.
func (d *definition) columnsRead(s *database.TableSchema) []bool {
	t, err := d.tableOf(s, nil)
	switch {
	case err != nil: // the converter reports it, and takes no rows
		return make([]bool, len(s.Columns))
	case t.transform == nil:
		return nil
	}
	return t.transform.reads[:len(s.Columns)]
}

func (d *definition) postgresURL(k *keys) string {
	query := url.Values{}
	for _, name := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if value := cmp.Or(k.text("debezium.database."+name, ""), k.text("jdbc.properties."+name, "")); value != "" {
			query.Set(name, value)
		}
	}
	query.Set("connect_timeout", strconv.Itoa(int(math.Ceil(readConnectTimeout(k).Seconds()))))
	at := url.URL{
		Scheme: "postgres", Host: readAddress(k, "5432"), Path: "/" + d.database, RawQuery: query.Encode(),
		User: url.UserPassword(k.required("username"), k.text("password", "")),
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
