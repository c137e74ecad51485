package campaign

import "time"

// Kind is the type of change that a campaign makes to its devices.
type Kind string

// The kinds of campaigns. A device follows only its newest Firmware campaign and its newest Profile
// campaign.
const (
	Firmware Kind = "firmware"
	Command  Kind = "command"
	Profile  Kind = "profile"
)

// Terms holds the campaign settings that the server needs in order to carry out the campaign's change on an
// individual device. Only a restore from a backup changes them after the campaign has started.
type Terms struct {
	Campaign int64     `json:"campaign"`
	Kind     Kind      `json:"kind"`
	Started  time.Time `json:"started"` // determines which campaign is newer; the ID breaks a tie

	Watch       time.Duration   `json:"watch"` // the monitoring period after a success; 0 means pass immediately
	WatchAlarms AlarmChoice     `json:"watchAlarms,omitempty"`
	SilentAfter time.Duration   `json:"silentAfter"`
	FailAfter   time.Duration   `json:"failAfter"`
	RetryAfter  []time.Duration `json:"retryAfter,omitempty"` // the delay before each retry after a network failure

	Revision   int64 `json:"revision,omitempty"`   // the revision of the profile
	Keep       bool  `json:"keep,omitempty"`       // keep enforcing the profile after a success
	ReportOnly bool  `json:"reportOnly,omitempty"` // with Keep: report drift, but never write

	// AfterRestore says that the campaign was restored from a backup, and may have updated the device's
	// firmware since that backup. The update then first checks whether it has already run. FirmwareAtBackup is
	// the version that the backup shows for the device, or "" if it shows none.
	AfterRestore     bool   `json:"afterRestore,omitempty"`
	FirmwareAtBackup string `json:"firmwareAtBackup,omitempty"`
}

// Dismissal is an instruction to remove a device from a campaign. If the device was already told to install,
// the server keeps tracking it until the outcome is known, but neither repeats the request nor retries the
// change.
type Dismissal struct {
	State  State  `json:"state"` // Skipped, Cancelled or Removed
	Cause  Cause  `json:"cause"`
	Reason string `json:"reason,omitempty"`
	// UnlessBegun makes the dismissal have no effect on a device that has the Begun flag.
	UnlessBegun bool `json:"unlessBegun,omitempty"`
	// Forget stops all progress reports and the monitoring of the device, because the campaign is being
	// deleted.
	Forget bool `json:"forget,omitempty"`
}
