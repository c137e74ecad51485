package api

import (
	"context"
	"time"

	"dormouse/internal/domain/triage"
	"dormouse/node/api/access"
)

// The API paths of the summaries and actions that cover a tenant's whole fleet.
const (
	OverviewPath         = "/service/lwm2m-agent/overview"
	AsidePath            = OverviewPath + "/aside"
	AlarmGroupsPath      = "/service/lwm2m-agent/alarms/groups"
	SweepPath            = "/service/lwm2m-agent/operations/sweep"
	CancelOperationsPath = "/service/lwm2m-agent/operations/cancel"
)

// Overview summarizes the state of all devices of a tenant.
type Overview struct {
	Total       int64            `json:"total"`
	States      map[string]int64 `json:"states"`
	Problems    []Problem        `json:"problems"`              // largest group first
	Approximate bool             `json:"approximate,omitempty"` // a group may have more devices than its count shows
	CheckIns    []triage.Hour    `json:"checkIns"`
	HalfAwakeBy time.Time        `json:"halfAwakeBy,omitzero"` // when half of the sleeping devices will have checked in
	Operations  *OperationCounts `json:"operations,omitempty"` // nil if the caller may not read operations
	AsOf        time.Time        `json:"asOf,omitzero"`
	Gaps

	FullHandshakes FullHandshakes `json:"fullHandshakes,omitzero"`
	// BlockedSchedules is empty if the caller may not read operations.
	BlockedSchedules []BlockedSchedule `json:"blockedSchedules,omitempty"`
}

// BlockedSchedule is a schedule of recurring commands that no user has paused, and that does not do its work.
type BlockedSchedule struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
	Partly bool   `json:"partly,omitempty"` // its runs start, but end before they have reached all devices
}

// Effect completes a sentence that begins with the schedule's name.
func (s BlockedSchedule) Effect() string {
	if s.Partly {
		return "does not reach all of its devices"
	}
	return "starts no runs"
}

// FullHandshakes lists the devices that make a full DTLS or TLS handshake on more than half of their wake-ups.
type FullHandshakes struct {
	Count   int64                 `json:"count"`
	Devices []FullHandshakeDevice `json:"devices"` // the first few, by descending percentage and then by name
}

// FullHandshakeDevice is a device in FullHandshakes.
type FullHandshakeDevice struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Percent int    `json:"percent"` // the share of its recent wake-ups that had a full handshake
}

// Problem is an entry in the fleet overview that describes a group of devices that need attention. The field
// Aside is set if a user has dismissed the problem.
type Problem struct {
	triage.Group
	Aside *Aside `json:"aside,omitempty"`
}

// Aside records that a user has dismissed a problem in the fleet overview, so that the problem is not
// highlighted.
type Aside struct {
	By    string    `json:"by"`
	Until time.Time `json:"until,omitzero"` // zero means permanently
}

// OperationCounts summarizes the operations of a tenant's LwM2M devices for the fleet overview.
type OperationCounts struct {
	Open      map[string]int64 `json:"open"`               // unfinished operations, by the state of their device
	HalfOutBy time.Time        `json:"halfOutBy,omitzero"` // when half of the operations for sleeping devices will have been sent
	Done      int64            `json:"done"`               // successful operations among those created in the last 24 hours
	Failed    int64            `json:"failed"`             // failed operations among those created in the last 24 hours
	More      bool             `json:"more,omitempty"`     // counting stopped early, so Done and Failed may be too low
}

// AlarmGroups summarizes the alarms that have not been cleared, grouped by type and severity.
type AlarmGroups struct {
	Total  int64        `json:"total"`  // includes the alarms of groups that are not listed
	Groups []AlarmGroup `json:"groups"` // ordered by descending severity, then by descending size
	// Unlisted counts the alarms that are in none of the Groups, by severity.
	Unlisted map[string]AlarmCount `json:"unlisted,omitempty"`
}

// AlarmCount is a number of open alarms.
type AlarmCount struct {
	Count  int64 `json:"count"`
	Active int64 `json:"active"` // the number of unacknowledged alarms
}

// AlarmGroup summarizes the open alarms that have the same type and severity.
type AlarmGroup struct {
	Type     string    `json:"type"`
	Severity string    `json:"severity"`
	Text     string    `json:"text"` // the text of the newest alarm
	Count    int64     `json:"count"`
	Active   int64     `json:"active"` // the number of unacknowledged alarms
	First    time.Time `json:"first"`
	Last     time.Time `json:"last"`
	// TextsDiffer is true if some alarms of the group have a text other than Text.
	TextsDiffer bool `json:"textsDiffer,omitzero"`
}

// WorstAlarm is the key in Census.By that counts the devices with open alarms, by their highest severity.
const WorstAlarm = "worstAlarm"

// Cancelled is the result of a request that cancels many operations at once.
type Cancelled struct {
	Count int64 `json:"cancelled"`
	More  bool  `json:"more"` // matching operations may remain; repeat the request to continue

	Spared   int64    `json:"spared,omitempty"` // see Found.Spared
	Warnings []string `json:"warnings,omitempty"`
}

// Sweep holds a tenant's settings for the daily job that marks stuck operations as failed. An operation
// counts as stuck ("starved") if it has been EXECUTING without any change for longer than StarvedAfter.
type Sweep struct {
	Enabled      bool  `json:"enabled"`
	StarvedAfter int64 `json:"starvedAfter"` // in seconds; a node setting, where 0 means never
}

// Upkeep stores a tenant's maintenance settings: which problems in the fleet overview have been dismissed,
// and whether a daily job fails the operations that are stuck in EXECUTING.
type Upkeep interface {
	// Asides returns a function that looks up the current dismissal of a problem by the problem's ID.
	Asides(by *access.Principal) (func(id string) *Aside, error)
	// SetAside dismisses the problem with the given ID. A nil aside removes the dismissal.
	SetAside(ctx context.Context, by *access.Principal, id string, aside *Aside) error
	Sweep(by *access.Principal) (Sweep, error)
	SetSweep(ctx context.Context, by *access.Principal, enabled bool) error
}
