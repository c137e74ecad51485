package campaigns

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/internal/util/human"
	"dormouse/internal/util/msgcode"
)

// State is the status of one device in a job. The numeric values are stored on disk, and the values
// from Pending to Failed equal those of operations.Status.
type State int

const (
	Planned State = iota
	Pending
	Executing // stored when the job is counted; the operation may become pending again
	Successful
	Failed
	Skipped // the job was stopped before the device got its operation, or the device has been replaced
	Removed // the device or its operation was deleted
	states
)

// IsOpen reports whether the device has an operation that has not finished yet.
func (s State) IsOpen() bool { return s == Pending || s == Executing }

// StateNames holds the name that the API uses for each State.
var StateNames = [states]string{"PLANNED", "PENDING", "EXECUTING", "SUCCESSFUL", "FAILED", "SKIPPED", "REMOVED"}

const (
	maxText    = 300 // the maximum length of a failure reason or a result, in bytes
	maxReasons = 20  // the maximum number of distinct failure reasons that a job counts
)

// Shorten truncates a failure reason or an operation's result to maxText bytes, and appends an ellipsis
// if it removed anything.
func Shorten(text string) string { return human.ClipBytes(text, maxText) }

// Counts holds the number of a job's devices in each state, and the number of failed devices for each
// failure reason.
type Counts struct {
	Of      [states]int64    `json:"of"`
	Reasons map[string]int64 `json:"reasons,omitempty"`
	Flags   FailureFlags     `json:"flags,omitempty"` // the flags that at least one failed device has
}

// FailureFlags holds the codes of a device's failure. They are stored in the same byte as the device's State.
type FailureFlags uint8

// The flags for the codes of the same names in package msgcode.
const (
	DeviceSilent   FailureFlags = 64
	LinesSucceeded FailureFlags = 128
)

// Total returns the number of devices in all states together.
func (c *Counts) Total() (n int64) {
	for _, some := range c.Of {
		n += some
	}
	return n
}

// HasOverdue reports whether a device that the job counts as failed could still turn out to have succeeded.
// That can happen if the device failed only by staying silent for too long, and later returns. Failures whose
// reason was not recorded in c are assumed to be of that kind.
func (c *Counts) HasOverdue() bool {
	unexplained := c.Of[Failed]
	for reason, n := range c.Reasons {
		unexplained -= n
		if msgcode.OfFailure("", reason) == msgcode.DeviceSilent {
			return true
		}
	}
	return unexplained > 0 || c.Flags&DeviceSilent != 0
}

// ended returns the number of devices that have reached a final state.
func (c *Counts) ended() int64 { return c.Total() - c.Of[Planned] - c.Of[Pending] - c.Of[Executing] }

// OlderThan reports whether c is an older snapshot of a job's counts than other. It assumes so if the other
// snapshot has more devices that have finished, or more devices that have left the Planned state.
func (c *Counts) OlderThan(other *Counts) bool {
	return c.ended() < other.ended() || c.Total()-c.Of[Planned] < other.Total()-other.Of[Planned]
}

// Add counts one device in state s. The reason is recorded only if s is Failed.
func (c *Counts) Add(s State, reason string) {
	c.Of[s]++
	if s == Failed {
		c.addReason(reason, 1)
	}
}

// Merge adds other, usually the counts of another shard, to c.
func (c *Counts) Merge(other *Counts) {
	c.Flags |= other.Flags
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
	c.Reasons[reason] += n
	if len(c.Reasons) > 50*maxReasons {
		c.Trim()
	}
}

// Trim deletes all but the maxReasons most common failure reasons.
func (c *Counts) Trim() {
	byCount := slices.SortedFunc(maps.Keys(c.Reasons), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.Reasons[b], c.Reasons[a]), cmp.Compare(a, b))
	})
	for _, rare := range byCount[min(len(byCount), maxReasons):] {
		delete(c.Reasons, rare)
	}
}

// PlainStates maps each device state of a campaign to the corresponding device state of a plain bulk
// operation.
var PlainStates = [campaign.States]State{
	campaign.Planned: Planned, campaign.Asleep: Pending, campaign.Running: Executing, campaign.Silent: Executing,
	campaign.Succeeded: Successful, campaign.Failed: Failed,
	campaign.Skipped: Skipped, campaign.Cancelled: Skipped, campaign.Removed: Removed,
}
