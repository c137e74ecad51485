package health

import (
	"slices"

	"dormouse/node/api"
)

// systemGroup is the name of the system group in a api.Layout.
const systemGroup = "system"

// holds reports whether the named node stores a replica of the shard, whether or not the node is running. A
// replica that is still being created does not count.
func holds(l *api.Layout, s *api.ShardGroup, name string) bool {
	isPlanned := slices.Contains(s.Wanted, name)
	switch {
	case len(s.RemoteVoters) > 0:
		return slices.Contains(s.RemoteVoters, name)
	case len(s.Voters) == 0: // no replica has described the group, so only the plan is known
		return isPlanned
	case !slices.Contains(s.Learners, name):
		return slices.Contains(s.Voters, name)
	case slices.Contains(s.Arriving(), name):
		return false
	}
	return !isPlanned || !l.Runs(name) || !slices.Contains(s.Behind, name)
}

// CountHeld returns the number of shards of which the named node stores a replica. It does not count the
// system group, or replicas that are still being created.
func CountHeld(l *api.Layout, name string) (held int) {
	for i := range l.Shards {
		if s := &l.Shards[i]; s.Shard != systemGroup && holds(l, s, name) {
			held++
		}
	}
	return held
}

// CountMissing returns how many more replicas the shards should have on running nodes. A replica that is being
// moved is not missing while its old node still has it. The system group is not counted.
func CountMissing(l *api.Layout) (missing int) {
	for i := range l.Shards {
		s := &l.Shards[i]
		available := 0
		for _, name := range slices.Compact(slices.Sorted(slices.Values(append(s.Holders(), s.Wanted...)))) {
			isIncomplete := slices.Contains(s.Learners, name) && slices.Contains(s.Behind, name)
			if l.Runs(name) && holds(l, s, name) && !isIncomplete && s.IsIntact(name) {
				available++
			}
		}
		missing += max(0, len(s.Wanted)-available)
	}
	return missing
}

// CountUnavailable returns the number of shards, including the system group, that have no leader or no
// majority of running voters.
func CountUnavailable(l *api.Layout) (unavailable int) {
	for i := range l.Shards {
		if !l.Served(&l.Shards[i]) {
			unavailable++
		}
	}
	return unavailable
}

// CountBehind returns the number of voting replicas on the named node that lag behind their leader although
// the node is running.
func CountBehind(l *api.Layout, name string) (behind int) {
	for _, s := range l.Shards {
		if slices.Contains(s.Behind, name) && slices.Contains(s.Voters, name) && l.Runs(name) {
			behind++
		}
	}
	return behind
}
