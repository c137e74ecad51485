package app

import (
	"context"

	"dormouse/node/backend"
	"dormouse/node/metrics"
)

func (a *App) measureRepair() {
	for _, state := range []string{backend.RepairWaiting, backend.RepairRunning, backend.RepairBlocked, backend.RepairDone, backend.RepairOff} {
		a.metrics.GaugeOf("cluster_repairs", "Number of nodes that are down, by the state of the repair of their replicas.", metrics.Labels{"state": state}, func() float64 {
			nodes, _ := a.cluster().Nodes(context.Background()) // empty while the members cannot be read
			return countOf(nodes, func(n backend.Node) bool { return n.Repair.State == state })
		})
	}
}
