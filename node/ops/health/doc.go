// Package health evaluates how well the nodes of a cluster work, and which failures the cluster can survive. The
// package is pure; node/ops/peers sends the probes.
//
// # Nodes
//
//	disk, replicas, probes ─▶ Report of each node ─▶ Model ─▶ leadership, repair, moves, /servez, doctor, metrics
//
// Each node describes itself in a [Report], and the nodes exchange their reports while they probe each other. Every
// node draws the same conclusions from them, with the methods of [Model]. These always compare a node with its
// peers, so a fault that all nodes share moves nothing and takes no node out of service.
//
// # Redundancy
//
// The files redundancy*.go describe the actual state of the replicas: which nodes hold them, which node or zone may
// fail ([AssessTolerance]), and how far the copying of replicas has come ([Progress]). The commands, the doctor,
// the cluster page and the metrics share these descriptions, which take no part in placing or copying replicas.
package health
