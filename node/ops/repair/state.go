package repair

import (
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// Every is the time between two scrubs.
	Every = 7 * 24 * time.Hour
	// retryAfter is the time after which a check is repeated that could not be completed. A comparison is
	// repeated earlier if a node that missed it has returned.
	retryAfter = 6 * time.Hour

	stateFile = "SCRUB"
)

// ScrubState is what one node knows. It is stored in the data directory, and travels as JSON.
type ScrubState struct {
	Since   time.Time                 `json:"since"`   // the node's first start with scrubs
	Request int64                     `json:"request"` // the latest one
	Files   FilePass                  `json:"files"`   // the last one that has ended
	Running *FilePass                 `json:"running,omitempty"`
	Shards  map[ids.Shard]ScrubResult `json:"shards"`
}

// FilePass is one verification of a node's files.
type FilePass struct {
	Request  int64     `json:"request"`
	Began    time.Time `json:"began"`
	Position uint64    `json:"position"`
	Done     int64     `json:"done"` // bytes
	Total    int64     `json:"total"`
	Found    []string  `json:"found,omitempty"`
	Failure  string    `json:"failure,omitempty"` // why some files could not be read
}

// ScrubResult is the outcome of comparing the replicas of a shard. It lists nodes by their names.
type ScrubResult struct {
	Shard      ids.Shard `json:"shard"`
	Request    int64     `json:"request"`
	Began      time.Time `json:"began"`
	Missing    []string  `json:"missing,omitempty"`   // they supplied no digests
	Differing  []string  `json:"differing,omitempty"` // from the majority
	IsDisputed bool      `json:"disputed,omitempty"`  // the replicas differ, and there is no majority

	// Incarnations identifies the run of each missing node at the start of the comparison. It is 0 if the node was down.
	Incarnations map[string]uint64 `json:"incarnations,omitempty"`
}

func (r ScrubResult) hasDifference() bool { return len(r.Differing) > 0 || r.IsDisputed }

func (s ScrubState) areFilesDue(now time.Time) bool {
	return s.Running != nil || s.isDue(now, s.Files.Request, s.Files.Began, s.Files.Failure == "")
}

func (s ScrubState) isShardDue(now time.Time, shard ids.Shard) bool {
	r := s.Shards[shard]
	return s.isDue(now, r.Request, r.Began, len(r.Missing) == 0 && !r.IsDisputed)
}

// isDue also counts a check that is dated far in the future, so that a wrong clock does not suspend scrubs.
func (s ScrubState) isDue(now time.Time, request int64, began time.Time, wasComplete bool) bool {
	if began.IsZero() {
		began = s.Since
	}
	age := now.Sub(began).Abs()
	return request < s.Request || age >= Every || !wasComplete && age >= retryAfter
}

// Digests has a digest for each class of a replica's records.
type Digests map[wire.Class]string

// findDiffering returns the replicas that differ from most others.
func findDiffering(replicas map[string]Digests) (differing []string, isDisputed bool) {
	for _, candidate := range replicas {
		differing = nil
		for name, other := range replicas {
			if !maps.Equal(candidate, other) {
				differing = append(differing, name)
			}
		}
		if 2*len(differing) < len(replicas) {
			slices.Sort(differing)
			return differing, false
		}
	}
	return nil, len(replicas) > 0
}
