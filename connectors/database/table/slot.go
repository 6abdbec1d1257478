package table

import (
	"context"
	"net/url"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/plan"
)

// Slot implements plan.SlotReader.
func (p *changesTable) Slot() plan.Slot {
	at, err := url.Parse(p.config.Server.URL)
	switch {
	case err != nil || p.config.SnapshotOnly: // the source reports a malformed address
	case !p.isMySQL():
		return plan.Slot{Database: at.Host + at.Path, Name: p.config.Slot}
	case p.binlog != "" && !p.config.SkipSnapshot: // the tables of one connection have one start
		return plan.Slot{Database: at.User.Username() + "@" + at.Host, Name: p.binlog, Binlog: true}
	}
	return plan.Slot{}
}

// DropSlot drops the table's slot and its publication, if Weir has made them. Otherwise notice names them.
func (p *changesTable) DropSlot(ctx context.Context) (notice string, err error) {
	return database.DropSlot(ctx, p.config.Server, p.config.Slot, p.config.Publication)
}
