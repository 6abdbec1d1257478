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
	if err != nil || p.pgName == "" { // the source reports a malformed address
		return plan.Slot{}
	}
	return plan.Slot{Database: at.Host + at.Path, Name: p.config.Slot}
}

// DropSlot drops the table's slot and its publication, if Weir has made them. Otherwise notice names them.
func (p *changesTable) DropSlot(ctx context.Context) (notice string, err error) {
	return database.DropSlot(ctx, p.config.Server, p.config.Slot, p.config.Publication)
}
