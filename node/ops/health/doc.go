// Package health is the one model of how well the nodes of a cluster work.
//
//	disk, replicas, probes ─▶ Report of each node ─▶ Model ─▶ leadership, repair, moves, /servez, doctor, metrics
//
// Each node describes itself in a [Report], and the nodes exchange their reports while they probe each other. Every
// node draws the same conclusions from them, with the methods of [Model]. These always compare a node with its peers,
// so a fault that all nodes share moves nothing and takes no node out of service.
//
// The package is pure. Package node/ops/peers sends the probes.
//
// The code in redundancy*.go describes the actual state of a cluster's replicas: which nodes hold them, which node or
// zone may fail, and how far the copying of replicas has come. The commands, the doctor, the cluster page and
// the metrics share these descriptions.
//
// The package is pure. It only reports, and takes no part in placing or copying replicas.
package health
