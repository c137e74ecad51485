package jobs

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/firmware"
	"dormouse/internal/participant"
)

// State is where one device of a job stands. The numbers are stored; from pending to failed
// they are those of operations.Status.
type State int

const (
	Planned State = iota
	Pending
	Executing // stored by a count; the operation may become pending again
	Successful
	Failed
	Skipped // the job was stopped before the device got its operation
	Removed // the device or its operation was deleted
	states
)

// IsOpen reports that the target has an operation which has not ended.
func (s State) IsOpen() bool { return s == Pending || s == Executing }

// StateNames are those of the API.
var StateNames = [states]string{"PLANNED", "PENDING", "EXECUTING", "SUCCESSFUL", "FAILED", "SKIPPED", "REMOVED"}

const (
	maxText    = 300 // bytes of a reason or a result
	maxReasons = 20  // that a job counts one by one
)

// Shorten bounds a reason or a result.
func Shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}

// Counts are targets by state, and failed ones by reason.
type Counts struct {
	Of      [states]int64    `json:"of"`
	Reasons map[string]int64 `json:"reasons,omitempty"`
}

// Total counts the targets in any state.
func (c *Counts) Total() (n int64) {
	for _, some := range c.Of {
		n += some
	}
	return n
}

// HasOverdue reports failures that may be corrected, as far as their reasons are counted.
func (c *Counts) HasOverdue() bool {
	unexplained := c.Of[Failed]
	for reason, n := range c.Reasons {
		if unexplained -= n; firmware.IsOverdue(reason) {
			return true
		}
	}
	return unexplained > 0
}

// ended counts the targets that stay as they are.
func (c *Counts) ended() int64 { return c.Total() - c.Of[Planned] - c.Of[Pending] - c.Of[Executing] }

// OlderThan reports that other has progress which c has not seen.
func (c *Counts) OlderThan(other *Counts) bool {
	return c.ended() < other.ended() || c.Total()-c.Of[Planned] < other.Total()-other.Of[Planned]
}

// Add counts one target. Only a failed one has a reason.
func (c *Counts) Add(s State, reason string) {
	if c.Of[s]++; s == Failed {
		c.addReason(reason, 1)
	}
}

// Merge adds the counts of another shard.
func (c *Counts) Merge(other *Counts) {
	for s, n := range other.Of {
		c.Of[s] += n
	}
	for reason, n := range other.Reasons {
		c.addReason(reason, n)
	}
}

func (c *Counts) addReason(reason string, n int64) {
	if c.Reasons == nil {
		c.Reasons = map[string]int64{}
	}
	if c.Reasons[reason] += n; len(c.Reasons) > 50*maxReasons {
		c.Trim()
	}
}

// Trim keeps the commonest reasons.
func (c *Counts) Trim() {
	byCount := slices.SortedFunc(maps.Keys(c.Reasons), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.Reasons[b], c.Reasons[a]), cmp.Compare(a, b))
	})
	for _, rare := range byCount[min(len(byCount), maxReasons):] {
		delete(c.Reasons, rare)
	}
}

// PlainStates has the state of a plain target for each of a campaign's.
var PlainStates = [participant.States]State{
	participant.Planned: Planned, participant.Asleep: Pending, participant.Running: Executing, participant.Silent: Executing,
	participant.Succeeded: Successful, participant.Failed: Failed,
	participant.Skipped: Skipped, participant.Cancelled: Skipped, participant.Removed: Removed,
}
