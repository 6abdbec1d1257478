package leader

import (
	"regexp"
	"strings"

	"github.com/weirstream/weir/web"
)

// attachedType matches the definition of the catalog of an attached database.
var attachedType = regexp.MustCompile(`'type' = '(postgres|mysql)-cdc'`)

// CheckLoadable refuses a new object that the sessions and jobs of some node could not use.
func (m *Metadata) CheckLoadable(c web.ObjectChange) error {
	if c.Old == "" && strings.HasPrefix(c.Key, "catalog\x00") && attachedType.MatchString(c.Text) {
		return m.requireUpgraded("attached databases")
	}
	return nil
}

// requireUpgraded fails while a node runs release 0.5 or an earlier one, which lacks a feature.
func (m *Metadata) requireUpgraded(feature string) error {
	for _, member := range m.peers.Members() {
		if !member.KnowsChanges {
			return web.Invalidf("node %s runs an earlier release, without %s: upgrade all nodes", member.Name, feature)
		}
	}
	return nil
}
