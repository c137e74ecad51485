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
//
// # When a fault of a disk counts
//
// A member makes a synced write and an uncached read at least once a second, so it also notices a fault while it is
// idle. A disk hangs once an operation has taken 3 seconds, and recovers after 10 seconds without an operation of a
// second. A disk fails from an I/O error until 20 seconds after the last error. The thresholds for slow disks are in
// diskjudge.go, and those for links are in channel.go.
package health
