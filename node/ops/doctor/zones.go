package doctor

import (
	"slices"

	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// assessTolerance returns which nodes and zones the cluster can lose now, or nil if the shards are unknown or
// the server is a single node.
func (e *exam) assessTolerance() *api.Tolerance {
	if len(e.Shards) == 0 || len(e.Nodes) < 2 {
		return nil
	}
	var silent []string
	for _, n := range e.members {
		if n.Status.Missing != "" && n.Formats != "1" {
			silent = append(silent, n.Name)
		}
	}
	return new(health.AssessTolerance(&e.layout, silent))
}

// checkZones warns if a cluster with at least three zones would not survive the loss of one. With fewer zones,
// no placement can survive that.
func (e *exam) checkZones() string {
	e.checkMissingZones()
	zones := map[string]bool{}
	for _, n := range e.members {
		if n.Zone != "" && (n.State != "draining" || e.holdsShards(n.Name)) {
			zones[n.Zone] = true
		}
	}
	if len(zones) < 3 || e.tolerance == nil || health.CountUnavailable(&e.layout) > 0 {
		return ""
	}
	needed := e.tolerance.NeededZones
	if len(needed) == 0 {
		return "All shards and the system group would keep their majority without any one zone."
	}
	which := "zone " + needed[0]
	if len(needed) > 1 {
		which = "any one of the zones " + list(needed)
	}
	var nodes []string
	for _, n := range e.members {
		if slices.Contains(needed, n.Zone) {
			nodes = append(nodes, n.Name)
		}
	}
	e.add(warning, "zone_needed", "The cluster would not survive the loss of "+which+", because a shard or the system group would lose its majority.",
		"Start any nodes that are down, finalize any upgrade, and wait until all replicas have moved and caught up. "+
			"Run dormouse shards to see which nodes vote.", nodes...)
	return ""
}

// checkMissingZones warns if only some nodes have a zone.
func (e *exam) checkMissingZones() {
	if !slices.ContainsFunc(e.members, func(n Node) bool { return n.Zone != "" && n.State != "draining" }) {
		return
	}
	for _, n := range e.members {
		if n.Zone == "" && n.State != "draining" {
			e.add(warning, "zone_missing", "{Nodes} {has} no zone. Until all nodes have one, new or changed zones do not affect where shards are placed.",
				"Restart {it} with --zone.", n.Name)
		}
	}
}
