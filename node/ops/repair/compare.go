package repair

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/health"
)

// digest says how far a replica has come with a comparison. The zero value means that it has not begun.
type digest struct {
	IsRunning bool    `json:"running,omitempty"`
	IsDone    bool    `json:"done,omitempty"`
	HasFailed bool    `json:"failed,omitempty"`
	Digests   Digests `json:"digests,omitempty"`
}

type digestJob struct {
	id     uint64
	cancel context.CancelFunc
	result digest
}

// Digest is shards.Events.Compare. It computes the digests of a snapshot in the background.
func (s *Scrubber) Digest(shard ids.Shard, id uint64, state shards.Moment) {
	ctx, cancel := context.WithCancel(context.Background())
	job := &digestJob{id, cancel, digest{IsRunning: true}}
	s.mu.Lock()
	defer s.mu.Unlock()
	if earlier := s.digests[shard]; earlier != nil {
		earlier.cancel()
	}
	s.digests[shard] = job
	s.jobs.Go(func() {
		defer state.Close()
		var digests Digests
		err := s.o.Paced(ctx, func(ctx context.Context) (err error) {
			digests, err = shards.DigestState(state, shard, func(int) error { return owner.Pause(ctx) })
			return err
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		job.result = digest{IsDone: err == nil, HasFailed: err != nil, Digests: digests}
	})
}

// Close ends the computation of digests, and releases their snapshots.
func (s *Scrubber) Close() {
	s.mu.Lock()
	for _, job := range s.digests {
		job.cancel()
	}
	s.mu.Unlock()
	s.jobs.Wait()
}

func (s *Scrubber) digestOf(id uint64) digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, job := range s.digests {
		if job.id == id {
			return job.result
		}
	}
	return digest{}
}

// isBeingCopied reports whether a replica of the group is behind while its node is receiving copies. Such a replica
// has no state to compare until its copy is complete.
func isBeingCopied(group shards.Status, nodes health.Model) bool {
	return slices.ContainsFunc(group.Behind, func(id ids.Node) bool { return nodes.Reports[id].IsCopying })
}

// hasChanged reports whether a group has lost its leader, changed its members, or seen a replica catch up. Each of
// these can make a healthy replica miss a comparison.
func hasChanged(before, after shards.Status) bool {
	hasCaughtUp := slices.ContainsFunc(before.Behind, func(id ids.Node) bool { return !slices.Contains(after.Behind, id) })
	hasSameMembers := slices.Equal(before.Voters, after.Voters) && slices.Equal(before.Learners, after.Learners)
	return !after.Leads || !hasSameMembers || hasCaughtUp
}

// hasReturned reports whether a node that missed a comparison has started or reconnected since, and has caught up.
func hasReturned(r ScrubResult, group shards.Status, nodes health.Model) bool {
	for id, report := range nodes.Reports {
		if slices.Contains(r.Missing, report.Name) && report.Incarnation > r.Incarnations[report.Name] && !slices.Contains(group.Behind, id) {
			return true
		}
	}
	return false
}

var errGroupChanged = errors.New("the group changed during the comparison")

// compare compares the replicas of a group that this node leads, and tells them the result. The group stays due if
// the comparison cannot begin, or if a transfer, an election or a restart has kept a replica from taking part.
func (s *Scrubber) compare(ctx context.Context, group shards.Status) {
	if isBeingCopied(group, s.o.Health()) {
		return
	}
	replicas, err := s.o.Members(ctx)
	if err != nil {
		return
	}
	replicas = slices.DeleteFunc(replicas, func(n api.Node) bool {
		return !slices.ContainsFunc(slices.Concat(group.Voters, group.Learners), func(id ids.Node) bool { return id.String() == n.ID })
	})
	result := ScrubResult{Shard: group.Shard, Request: s.State().Request, Began: time.Now()}
	if len(replicas) > 1 {
		err = s.collectDigests(ctx, group, replicas, &result)
		if err != nil {
			return
		}
	}
	// Backups reuse what earlier ones have read, perhaps from the wrong replica. After a difference, that can go on
	// until the next comparison, because the leader of a disputed shard keeps supplying backups.
	if result.hasDifference() || s.State().Shards[group.Shard].hasDifference() {
		err = s.o.RereadInBackup(ctx, group.Shard)
		if err != nil {
			s.o.Log.Error("backups may keep records of a replica that differs; run another scrub", "shard", int(group.Shard), "error", err)
		}
	}
	for _, n := range replicas {
		response := s.o.Ask(ctx, n, ScrubMessage{Result: &result})
		if response == nil && slices.Contains(result.Differing, n.Name) {
			result.IsDisputed = true // the replica is still in use, so the leader reports it, and tries again
			s.update(func(state *ScrubState) { state.Shards[result.Shard] = result })
		}
	}
}

func (s *Scrubber) collectDigests(ctx context.Context, group shards.Status, replicas []api.Node, result *ScrubResult) error {
	before := s.o.Health()
	id := rand.Uint64() | 1
	proposed := make(chan error, 1)
	s.o.Engine.Compare(result.Shard, id, func(err error) { proposed <- err })
	err := timing.Await(ctx, proposed)
	if err != nil {
		return err
	}
	all := map[string]Digests{}
	for _, n := range replicas {
		d := s.awaitDigest(ctx, n, id)
		if d.IsDone {
			all[n.Name] = d.Digests
		} else {
			result.Missing = append(result.Missing, n.Name)
		}
	}
	result.Incarnations = map[string]uint64{}
	for _, report := range before.Reports {
		if slices.Contains(result.Missing, report.Name) {
			result.Incarnations[report.Name] = report.Incarnation
		}
	}
	after, _ := s.o.Engine.Status(result.Shard)
	nodes := s.o.Health()
	if len(result.Missing) > 0 && (hasChanged(group, after) || isBeingCopied(after, nodes) || hasReturned(*result, after, nodes)) {
		return errGroupChanged
	}
	result.Differing, result.IsDisputed = findDiffering(all)
	if result.hasDifference() {
		s.o.Log.Error("the replicas of a shard differ", "shard", int(result.Shard), "differing", result.Differing, "digests", all)
	}
	return ctx.Err()
}

// replicaPatience is how long a replica may take to begin, or be silent.
const replicaPatience = 10 * time.Second

// awaitDigest waits for as long as a replica is working.
func (s *Scrubber) awaitDigest(ctx context.Context, n api.Node, id uint64) digest {
	heardAt := time.Now()
	for pause := 25 * time.Millisecond; n.State != "down" && ctx.Err() == nil; pause = min(2*pause, time.Second) {
		timing.Sleep(ctx, pause)
		response := cmp.Or(s.o.Ask(ctx, n, ScrubMessage{Comparison: id}), &ScrubResponse{})
		switch d := response.Digest; {
		case d.IsRunning && n.State != "failing":
			heardAt = time.Now()
		case d.IsDone, d.HasFailed, time.Since(heardAt) > replicaPatience:
			return d
		}
	}
	return digest{}
}

// acceptResult lets every replica know the result, so that the next leader does not repeat the comparison.
func (s *Scrubber) acceptResult(ctx context.Context, r ScrubResult) error {
	if slices.Contains(r.Differing, s.o.Name) {
		marked := make(chan error, 1)
		s.o.Engine.MarkDifferent(r.Shard, func(err error) { marked <- err })
		err := timing.Await(ctx, marked)
		if err != nil {
			return err
		}
	}
	s.update(func(state *ScrubState) { state.Shards[r.Shard] = r })
	return nil
}
