package database

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// SharedChange is a record of SharedChanges.
type SharedChange struct {
	// Member is the ID of the configuration that has selected the table.
	Member string
	Change
	// Reject, unless it is nil, replaces Change. It is what Changes would pass to ReaderContext.Reject.
	// Deleted then says that all rows of the member are gone, as after TRUNCATE.
	Reject *connectors.Reject
}

// SharedChanges is Changes for several configurations with the same server, slot, publication and Start. Their changes
// form one stream, in which a checkpoint falls between two transactions for all of them. They may select the same table.
//
// The keys of members are IDs that checkpoints record. A member whose ID is new in a restored job reads its snapshot, and the
// others continue. Give a member another ID when its columns change.
func SharedChanges(members map[string]ChangesConfig) connectors.Source[SharedChange] {
	s := &sharedSource{ids: slices.Sorted(maps.Keys(members))}
	for _, id := range s.ids {
		s.members = append(s.members, newChangeSource(members[id].shareable()))
	}
	return s
}

type sharedSource struct {
	ids     []string
	members []*changeSource
}

func (s *sharedSource) Check() error {
	if len(s.ids) == 0 || s.ids[0] == "" {
		return errors.New("database: SharedChanges needs members, each with an ID")
	}
	for _, m := range s.members {
		switch first := s.members[0]; {
		case m.SnapshotOnly:
			return cmp.Or(m.Check(), errors.New("database: only tables whose changes are read can share a source"))
		case first.Server.endpoint().IsMySQL() && (m.Server.URL != first.Server.URL || m.Start != first.Start):
			return errors.New("database: the tables that share a connection to the binary log must have the same server, user, password, " +
				"TLS options and start position")
		case capture.SnapshotNumbers(&m.Snapshot) != capture.SnapshotNumbers(&first.Snapshot):
			return errors.New("database: the tables that share a source must have the same readers and limits for their snapshots")
		case m.Server.URL != first.Server.URL || m.Slot != first.Slot || m.Publication != first.Publication:
			return fmt.Errorf("database: the tables that share the slot %s must have the same server, user, password, TLS options "+
				"and publication", first.Slot)
		}
		if err := m.Check(); err != nil {
			return err
		}
	}
	return nil
}

func (s *sharedSource) Bounded() bool { return false }

func (s *sharedSource) Enumerator() (connectors.Enumerator, error) {
	first := s.members[0]
	return withSlotMeter(capture.LogEnumerator(cmp.Or(first.Slot, "log"), false), first.Server, first.Slot, false), nil
}

func (s *sharedSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[SharedChange], error) {
	first := s.members[0]
	r := &capture.Reader{
		Backend: first.Server.backend(), Server: dbserver.Server(first.Server), Slot: first.Slot, Publication: first.Publication,
		SnapshotConfig: first.Snapshot,
	}
	for i, m := range s.members {
		selected, err := newSelection(&m.ChangesConfig)
		if err != nil {
			return nil, err
		}
		selected.Member = s.ids[i]
		r.Selections = append(r.Selections, selected)
	}
	return capture.NewLogReader(ctx, r, func(e *capture.Item, restored bool, c *SharedChange) bool {
		if e.Gap == nil && !toChange(e, restored, &c.Change) {
			return false
		}
		if e.Gap != nil {
			c.Change = Change{Deleted: e.Truncated}
		}
		c.Member, c.Reject = e.From.Of.Member, e.Gap
		return true
	}), nil
}

// shareable returns the configuration of a member of MySQL with the database in the table's name instead of the URL, so that the members
// of one server have the same URL.
func (c ChangesConfig) shareable() ChangesConfig {
	u, err := url.Parse(c.Server.URL)
	if err != nil || !c.Server.endpoint().IsMySQL() { // Check reports a malformed URL
		return c
	}
	if c.Table != "" && !strings.Contains(c.Table, ".") {
		c.Table = strings.TrimPrefix(u.Path, "/") + "." + c.Table
	}
	u.Path, u.RawPath = "/", ""
	c.Server.URL = u.String()
	return c
}
