package doctor

import (
	"fmt"

	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// Migration describes whether a data directory can be raised to format.LowestInForce without regard to other nodes.
type Migration struct {
	// Recorded is the level in the node's replica of the system group.
	Recorded format.Level
	// AffectsOthers is true if that level is too low, and the data belongs to a cluster with other members.
	AffectsOthers bool
	// Peers has the gossip addresses of those members, as far as the node knows them.
	Peers []string

	// hasRun is true if the node has already run at a sufficient level, although its replica does not show that.
	// The replica may lag behind, or may be about to be copied from another node.
	hasRun bool
}

// InspectMigration reads the Migration of a data directory from its records. It changes nothing.
func InspectMigration(records store.Records) (m Migration, err error) {
	m.Recorded, err = peers.Recorded(records)
	if err != nil || m.Recorded >= format.LowestInForce {
		return m, err
	}
	self, isFounder, err := peers.ReadSelf(records)
	if err != nil {
		return m, err
	}
	members, err := peers.ReadRecords(records)
	if err != nil {
		return m, err
	}
	// A node that has joined a cluster is the only member only if its replica lists it, and lists no other node.
	knowsMembers := isFounder || self.ID == 0
	for _, r := range members {
		switch {
		case r.Removed:
		case r.ID == self.ID:
			knowsMembers = true
		default:
			m.Peers = append(m.Peers, r.Addr.String())
		}
	}
	m.AffectsOthers = len(m.Peers) > 0 || !knowsMembers
	m.hasRun, err = peers.HasFloor(records)
	return m, err
}

// describeLevel says which level the data of a node that may start has, and whether the start changes it.
func (m Migration) describeLevel() string {
	if m.Recorded >= format.LowestInForce {
		return fmt.Sprintf("They have format level %d.", m.Recorded)
	}
	return fmt.Sprintf("They have format level %d, and the next start with this release migrates them to level %d. "+
		"That cannot be undone, so make a backup first.", m.Recorded, format.LowestInForce)
}

// Refusal reports whether the node may start only with --migrate, and returns the reason.
func (m Migration) Refusal() (why api.Finding, refused bool) {
	if !m.AffectsOthers || m.hasRun {
		return why, false
	}
	return api.Finding{
		Code:     "other_format",
		Sentence: fmt.Sprintf("The data belongs to a cluster at format level %d, but this release runs only at level %d or higher.", m.Recorded, format.LowestInForce),
		Cure:     peers.MigrationAdvice + " If the cluster has already been finalized, only this node needs --migrate, and the others can keep running.",
	}, true
}
