package health

import (
	"slices"

	"dormouse/node/api"
)

// ProgressPath is the API path that returns the cluster's Progress.
const ProgressPath = "/cluster/progress"

// Progress says how far the cluster has come with copying replicas. Joins, drains and repairs that overlap count
// as one job. The zero value means that there is nothing to copy.
type Progress struct {
	ReplicasLeft int      `json:"replicasLeft"` // running or waiting
	BytesDone    int64    `json:"bytesDone"`
	BytesTotal   int64    `json:"bytesTotal"`            // an estimate
	SecondsLeft  int64    `json:"secondsLeft,omitempty"` // 0 if unknown
	Receivers    []string `json:"receivers,omitempty"`   // the nodes that still have replicas to receive
	WaitsFor     []string `json:"waitsFor,omitempty"`    // the receivers that are not running, or that lack disk space
	Partial      bool     `json:"partial,omitempty"`     // a size or a receiver's report is missing
}

// awaits reports whether the named node is planned to hold a replica of the shard, and does not hold it yet.
func awaits(l *api.Layout, s *api.ShardGroup, name string) bool {
	return slices.Contains(s.Wanted, name) && !holds(l, s, name)
}

// ListPendingShards returns the shards of which some node has yet to receive a planned replica.
func ListPendingShards(l *api.Layout) (pending []string) {
	for _, s := range l.Shards {
		if slices.ContainsFunc(s.Wanted, func(name string) bool { return awaits(l, &s, name) }) {
			pending = append(pending, s.Shard)
		}
	}
	return pending
}

// SumProgress combines the layout with the reports of the nodes that have responded, which are keyed by node name.
// withoutRoom names the nodes that have too little disk space for their next replica.
func SumProgress(l *api.Layout, reports map[string]RedundancyReport, withoutRoom []string) (p Progress) {
	sizes := map[string]int64{}
	for _, r := range reports {
		p.BytesDone += r.Received
		for shard, size := range r.Sizes {
			sizes[shard] = max(sizes[shard], size)
		}
	}
	var bytesLeft, mostLeft, totalRate, bestRate int64
	for _, n := range l.Nodes {
		report, hasReported := reports[n.Name]
		replicas, bytes, isPartial := countRemaining(l, n.Name, report, sizes)
		if replicas == 0 || slices.Contains(p.Receivers, n.Name) { // a stranger may have a member's name
			continue
		}
		p.ReplicasLeft += replicas
		p.Receivers = append(p.Receivers, n.Name)
		p.Partial = p.Partial || isPartial || !hasReported && l.Runs(n.Name)
		if !l.Runs(n.Name) || n.State == "full" || slices.Contains(withoutRoom, n.Name) {
			p.WaitsFor = append(p.WaitsFor, n.Name)
		}
		bytesLeft += bytes
		mostLeft = max(mostLeft, bytes)
		totalRate += report.Rate
		bestRate = max(bestRate, report.Rate)
	}
	if p.ReplicasLeft == 0 {
		return Progress{}
	}
	p.BytesTotal = p.BytesDone + bytesLeft
	if totalRate > 0 && !p.Partial && len(p.WaitsFor) == 0 {
		// Receivers work in parallel, but they cannot help the one that has the most to do.
		p.SecondsLeft = max(1, bytesLeft/totalRate, mostLeft/bestRate)
	}
	return p
}

// countRemaining returns the replicas and the bytes that the named node has yet to receive. isPartial is true if
// the size of a shard is unknown.
func countRemaining(l *api.Layout, name string, r RedundancyReport, sizes map[string]int64) (replicas int, bytes int64, isPartial bool) {
	for _, s := range l.Shards {
		isRunning := slices.Contains(r.Running, s.Shard)
		if !isRunning && !awaits(l, &s, name) {
			continue
		}
		replicas++
		if !isRunning && l.Served(&s) && slices.Contains(s.Learners, name) && !slices.Contains(s.Behind, name) {
			continue // the copy is complete, and only its promotion to a voter remains
		}
		size, isKnown := sizes[s.Shard]
		isPartial = isPartial || !isKnown
		bytes += max(0, size-r.Positions[s.Shard])
	}
	return replicas, bytes, isPartial
}
