package schedules

import (
	"time"
)

// Path is the address of the list of schedules in the API.
const Path = "/service/lwm2m-agent/schedules"

// Address returns the address of one schedule in the API.
func Address(name string) string { return Kind.Address(name) }

// RunsAddress returns the address of a schedule's runs in the API.
func RunsAddress(name string) string { return Address(name) + "/runs" }

// Definition says what a schedule sends, to which devices, and when. Exactly one of Group and Filter is set.
type Definition struct {
	Command      string `json:"command"`
	Group        string `json:"group,omitempty"` // an ID
	Filter       string `json:"filter,omitempty"`
	Cron         string `json:"cron"`
	TimeZone     string `json:"timeZone"`
	MaxDelay     string `json:"maxDelay"`
	ExpiresAfter string `json:"expiresAfter,omitempty"`
	Spacing      string `json:"spacing,omitempty"`

	IncludeUnknown bool `json:"includeUnknown,omitempty"` // see platform.BulkSelection
}

// These are the states of a schedule.
const (
	Active  = "active"
	Paused  = "paused"
	Blocked = "blocked" // something other than a pause keeps its runs from starting
)

// Status holds the fields of a schedule that the server sets.
type Status struct {
	State     string      `json:"state,omitempty"`
	Reason    string      `json:"reason,omitempty"` // why the schedule is paused or blocked
	GroupPath string      `json:"groupPath,omitempty"`
	Editor    string      `json:"editor,omitempty"`
	NextRuns  []time.Time `json:"nextRuns,omitempty"`
	LastRun   *Run        `json:"lastRun,omitempty"`
	Warnings  []string    `json:"warnings,omitempty"`
}

// Schedule is a schedule as the API shows it.
type Schedule struct {
	Name string `json:"name"`
	Definition
	Paused bool `json:"paused"`
	Status
}

// Change is the request that creates or changes a schedule. A nil field keeps its value, and an empty one gets its
// default. Setting one of Group and Filter removes the other.
type Change struct {
	Name         string  `json:"name,omitempty"`
	Command      *string `json:"command,omitempty"`
	Group        *string `json:"group,omitempty"`
	Filter       *string `json:"filter,omitempty"`
	Cron         *string `json:"cron,omitempty"`
	TimeZone     *string `json:"timeZone,omitempty"`
	MaxDelay     *string `json:"maxDelay,omitempty"`
	ExpiresAfter *string `json:"expiresAfter,omitempty"`
	Spacing      *string `json:"spacing,omitempty"`
	Paused       *bool   `json:"paused,omitempty"`
	Status               // ignored, so that clients can send back what they have read

	IncludeUnknown *bool `json:"includeUnknown,omitempty"`
}

// These are the outcomes of a run.
const (
	RunStarted = "started"
	RunMissed  = "missed"  // it could not start within the schedule's maximum delay
	RunBlocked = "blocked" // its Reason has kept it from starting
	RunUnknown = "unknown" // it was due between a backup and the restore of that backup
)

// Run is the outcome of one time in a schedule's calendar, or of a request to run the schedule now.
type Run struct {
	Number  int64     `json:"number"`
	Outcome string    `json:"outcome"`
	Due     time.Time `json:"due,omitzero"` // zero if a user has started the run
	// Earlier counts the runs directly before this one that have the same outcome, and are not listed.
	Earlier int64  `json:"earlier,omitempty"`
	Reason  string `json:"reason,omitempty"`

	Started       time.Time `json:"started,omitzero"`
	StartedBy     string    `json:"startedBy,omitempty"`
	BulkOperation int64     `json:"bulkOperationId,omitempty"` // 0 once the run's operations have been deleted
	Finished      bool      `json:"finished,omitempty"`
	Devices       *Counts   `json:"devices,omitempty"`
}

// Counts holds the numbers of a run's devices by the status of their operations.
type Counts struct {
	Pending    int64 `json:"pending"`
	Executing  int64 `json:"executing"`
	Successful int64 `json:"successful"`
	Failed     int64 `json:"failed"`
	Skipped    int64 `json:"skipped"` // the device got no operation, or has been deleted
}
