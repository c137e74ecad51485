package app

import (
	"context"

	"dormouse/node/api"
	"dormouse/node/ops/metrics"
)

func (a *App) measureRepair() {
	for _, state := range []string{api.RepairWaiting, api.RepairRunning, api.RepairBlocked, api.RepairDone, api.RepairOff} {
		a.metrics.GaugeOf("cluster_repairs", "Number of nodes that are down, by the state of the repair of their replicas.", metrics.Labels{"state": state}, func() float64 {
			nodes, _ := a.cluster().Nodes(context.Background()) // empty while the members cannot be read
			return countOf(nodes, func(n api.Node) bool { return n.Repair.State == state })
		})
	}
}
