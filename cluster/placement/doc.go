// Package placement decides where replicas, votes and leaderships belong while nodes fail and return. It builds on
// cluster/ring, which shares the shards among the members without knowing whether they are running.
//
//	leader of the system group:  Planner.Plan ─▶ the topology and the Outages, which it stores in the system group
//	leader of any group:         Cluster.Moves ─▶ the next change of each Raft group that it leads
//
// A node is down as soon as gossip misses it, and lost once it has been down for the time that --repair-after gives.
// Repair assigns the replicas of a lost node to other nodes. It guarantees that:
//
//   - a voter loses its vote only after its replacement has caught up;
//   - no step tolerates fewer failures than both the step before it and the planned group (see revote.go);
//   - a node receives a replica only if it has reported enough free disk space;
//   - with three or more zones, neither the plan nor any step towards it gives one zone the majority of a group.
//
// The package has no clock and does no I/O. Package node/ops/peers supplies the facts and carries out the decisions,
// and so does the simulation in this package's tests.
//
// # The waiting time and special cases
//
// The waiting time begins again whenever the node is seen running, and does not advance while the system group has no
// leader. A change of that leader delays the repair by at most a tenth of the waiting time, and by no more than a
// minute. In a partition, only the side with the majority of the system group repairs. Replicas that have already been
// assigned are still copied if repair is turned off.
//
// A failed node still counts when the share of a new node is calculated. In a cluster that places its shards by zones,
// the nodes without a zone together count as one zone. With only two zones, repair puts all three replicas into one
// zone if it has no other choice.
package placement
