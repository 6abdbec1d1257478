package database

import (
	"context"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/postgres"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/cdcreport"
)

// slotMeter is a cdcreport.SlotMeter.
type slotMeter struct {
	connectors.Enumerator
	server Server
	slot   string
}

// withSlotMeter lets the enumerator of a source measure its replication slot, if it has one.
func withSlotMeter(e connectors.Enumerator, server Server, slot string, snapshotOnly bool) connectors.Enumerator {
	if snapshotOnly || server.endpoint().IsMySQL() {
		return e
	}
	return &slotMeter{e, server, slot}
}

func (m *slotMeter) Slot() (server, name string) { return m.server.String(), m.slot }

func (m *slotMeter) MeasureSlot(ctx context.Context) (*cdcreport.SlotSize, error) {
	return postgres.MeasureSlot(ctx, &capture.Reader{Server: dbserver.Server(m.server), Slot: m.slot})
}
