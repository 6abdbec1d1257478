package cdcreport

import "context"

// SlotMeter is the enumerator of a source that has a replication slot. It measures the slot while no reader does, also after its Close.
type SlotMeter interface {
	// Slot names the slot. server has no secrets.
	Slot() (server, name string)
	// MeasureSlot connects once. It returns nil if the slot does not exist.
	MeasureSlot(context.Context) (*SlotSize, error)
}

// SlotSize is a measurement of a replication slot.
type SlotSize struct {
	// Bytes is the size of the log that the server keeps for it.
	Bytes int64
	// Active says that it has a reader.
	Active bool
}

// TypesUnchecked is the value of connectors.Progress.Pending while a source reads its changes, but cannot ask its database whether
// collations and enums have changed.
const TypesUnchecked = -3

// CreatesSlot is the value of connectors.Progress.Pending while a source creates its replication slot, which waits for the end of all
// transactions that have written.
const CreatesSlot = -4
