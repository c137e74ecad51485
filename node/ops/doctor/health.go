package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// OutOfService is the code of the readiness condition with which a node turns load balancers away.
const OutOfService = "out_of_service"

// reports returns the health reports of the running members, ordered by name.
func (e *exam) reports() []health.Report {
	return slices.SortedFunc(maps.Values(e.Health.Reports), func(a, b health.Report) int { return strings.Compare(a.Name, b.Name) })
}

// hasAllReports reports whether the health of every member is known.
func (e *exam) hasAllReports() bool {
	return len(e.Health.Reports) >= max(len(e.members), 1) && !slices.ContainsFunc(e.reports(), func(r health.Report) bool { return r.Room == nil })
}

func shardNames(shards []ids.Shard) (names []string) {
	for _, shard := range shards {
		names = append(names, api.ShardName(shard))
	}
	return names
}

func listShards(shards []ids.Shard) string {
	if len(shards) == 1 {
		return "shard " + api.ShardName(shards[0])
	}
	return "the shards " + list(shardNames(shards))
}

func (e *exam) addHangingDisk(node string) {
	e.add(fault, health.DiskHangs, "The disk of {nodes} is not responding, so no requests are served there.", "Check the disk. If it is broken, replace the node.", node)
}

// crawlsFrom is the latency from which a disk is named even if the other disks are no faster.
const crawlsFrom = 500 * time.Millisecond

// checkDiskHealth reports disks that hang, fail, are slow or have no room for their shards.
func (e *exam) checkDiskHealth() {
	for _, r := range e.reports() {
		switch {
		case r.Disk.Hangs:
			e.addHangingDisk(r.Name)
		case r.Disk.Failure != "":
			cure := "Check the disk. If it is broken, start the node on a new disk with --join and --replace."
			if len(e.members) == 1 {
				cure = "Check the disk. If it is broken, use a new disk. " + cureOfSingleNode
			}
			e.add(fault, health.DiskFails, "The disk of {nodes} reports errors: "+r.Disk.Failure+".", cure, r.Name)
		case r.Disk.IsSlow:
			const precision = 100 * time.Microsecond
			e.add(fault, health.DiskSlow, fmt.Sprintf("The disk of {nodes} is slow, or was until just now: an operation takes %v, against %v on the other nodes.",
				r.Latency.Round(precision), e.Health.UsualLatency(r.Node).Round(precision)),
				"Check whether the disk is throttled or failing. Faster nodes lead its shards in the meantime.", r.Name)
		case r.Latency >= crawlsFrom:
			e.add(warning, health.DiskSlow, fmt.Sprintf("An operation on the disk of {nodes} takes more than %v.", crawlsFrom),
				"Check whether the disk or shared storage is throttled or failing. If most disks are slow, every write has to wait for one of them.", r.Name)
		}
		if shards := e.Health.WithoutRoom(r.Node); len(shards) > 0 {
			e.add(fault, health.MoveWithoutRoom, "{Nodes} should receive "+listShards(shards)+", but {has} no room.",
				"A new replica needs twice its size in addition to --low-space. "+CureOfDisk, r.Name)
		}
	}
}

// checkProgress reports replicas that lag without catching up.
func (e *exam) checkProgress() {
	for _, r := range e.reports() {
		if shards := e.Health.Stalled(r.Node); len(shards) > 0 && !r.Disk.HasFailed() {
			e.add(fault, health.CatchUpStalled, "{Nodes} {is} behind in "+listShards(shards)+", and {has} made no progress for at least 30 seconds.",
				"Waiting will not help. Check the log, the disk and the network of {nodes} and of the leaders of these shards.", r.Name)
		}
	}
}

// cannotCatchUp reports whether another finding says why it is of no use to wait for a node.
func (e *exam) cannotCatchUp(name string) bool {
	return slices.ContainsFunc(e.reports(), func(r health.Report) bool {
		return r.Name == name && len(e.Health.Stalled(r.Node))+len(e.Health.WithoutRoom(r.Node)) > 0
	})
}

// checkNetwork reports the channels on which one running node does not reach another.
func (e *exam) checkNetwork() string {
	sources := map[health.Broken][]string{}
	var order []health.Broken
	for _, r := range e.reports() {
		for _, b := range e.Health.BrokenChannels(r.Node) {
			if sources[b] == nil {
				order = append(order, b)
			}
			sources[b] = append(sources[b], r.Name)
		}
	}
	for _, b := range order {
		target := e.Health.Reports[b.To].Name
		sentence := fmt.Sprintf("%s cannot reach node %s on %s port %d, which carries %s.",
			fillIn("{Nodes}", sources[b]), target, b.Channel.Protocol(), b.Port, b.Channel.Purpose())
		meanwhile := "The nodes use their replication connection instead."
		if len(e.Health.CutOff(b.To)) > 0 {
			meanwhile = "Where possible, nodes that reach all others lead the shards."
		}
		e.add(fault, health.ChannelBroken, sentence, "Check the firewalls, the routes, the packet loss and the MTU between these nodes. "+meanwhile,
			append(sources[b], target)...)
	}
	if len(e.members) < 2 || !e.hasAllReports() {
		return ""
	}
	return "No port between the nodes is known to be blocked."
}

const cureOfSingleNode = "Stop the node, and copy everything readable with: dormouse salvage --data DIR --to NEW_DIR"

// checkData reports damaged files and differing replicas.
func (e *exam) checkData() string {
	for _, r := range e.reports() {
		for _, d := range r.Damage {
			sentence := "The data of {nodes} is damaged: " + d.What + "."
			if len(d.Shards) > 0 {
				sentence += " This affects " + listShards(d.Shards) + "."
			}
			e.add(fault, health.DamagedData, sentence, e.cureOfDamage(r, d), r.Name)
		}
		e.checkDiverged(r)
	}
	for _, r := range e.Health.Absent {
		e.checkDiverged(r)
	}
	return ""
}

func (e *exam) cureOfDamage(r health.Report, d health.Damage) string {
	switch {
	case len(e.members) > 1 && r.Obstacle == "":
		return "The node is repairing itself from the other nodes. Check its disk, and do not stop another node in the meantime."
	case len(e.members) > 1:
		return "The node cannot repair itself now, because " + r.Obstacle + ". If this persists and the other nodes are intact, " +
			"stop the node, move its data directory away, and start it empty with --join and --replace. " +
			"If no replica is intact, keep all files, and use dormouse salvage or restore a backup."
	case d.AffectsNode, r.Disk.LostFile != "":
		return "The node may not start again. While it runs, try dormouse backup NEW_FILE, and restore that backup. If that fails: " + cureOfSingleNode
	case r.Disk.IsClogged:
		return "The node can store no more data. " + cureOfSingleNode
	}
	return "The node serves what is readable, but backups may fail, and it may have to reject writes soon. " + cureOfSingleNode
}

func (e *exam) checkDiverged(r health.Report) {
	const save = "To save a replica, stop its node, run dormouse salvage --data DIR --to NEW_DIR --drop-sessions there, and start the node again. "
	byCause := map[bool][]ids.Shard{}
	for _, d := range r.Diverged {
		byCause[d.HasOtherHistory] = append(byCause[d.HasOtherHistory], d.Shard)
	}
	add := func(shards []ids.Shard, sentence string) {
		if len(shards) > 0 {
			e.add(fault, health.ReplicaDiffers, fmt.Sprintf(sentence, listShards(shards))+" Such a replica is kept, but not used.",
				save+"To discard it, run: dormouse discard-replica {NODE} "+strings.Join(shardNames(shards), " ")+" --i-accept-data-loss", r.Name)
		}
	}
	add(byCause[true], "In %s, {nodes} {has} committed writes that the other replicas have lost, for example because another node's disk was reverted.")
	add(byCause[false], "In %s, the records on {nodes} differ from those of the other replicas.")
	if len(r.Disputed) > 0 {
		e.add(fault, health.ReplicaDiffers, "The replicas of "+listShards(r.Disputed)+" differ, and it is not known which is right. {Nodes} serve{s} the data.",
			"Run dormouse scrub again when all nodes are up. "+save+
				"To replace a replica with the leader's, run: dormouse discard-replica NODE SHARD --i-accept-data-loss", r.Name)
	}
}
