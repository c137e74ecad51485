package platform

import (
	"encoding/json"
	"time"
)

// CampaignAction is the body of a request to start, pause or stop a campaign.
type CampaignAction struct {
	Reason string `json:"reason,omitempty"`
}

// CampaignResume is the body of a request to resume a campaign.
type CampaignResume struct {
	Reason string `json:"reason,omitempty"`
	Rerun  bool   `json:"rerunOperations,omitempty"`
}

// CampaignWaveRequest is the body of a request to open a campaign's next wave. It names the wave, so that a
// repeated or delayed request cannot open an additional wave.
type CampaignWaveRequest struct {
	Wave *int `json:"wave"`
}

// CampaignExclusion selects the devices to exclude from a campaign. Set exactly one field.
type CampaignExclusion struct {
	Filter    string   `json:"filter,omitempty"` // a search filter such as "hw:C"
	DeviceIDs []string `json:"deviceIds,omitempty"`
}

// CampaignCounts holds the number of a campaign's devices in each state. Every device is counted in exactly
// one of the fields from Planned to Removed. The fields Already (no change was needed) and Watched (still
// monitored after the change) count subsets of Succeeded.
type CampaignCounts struct {
	Total     int64 `json:"total"`
	Planned   int64 `json:"planned"`
	Asleep    int64 `json:"asleep"`
	Running   int64 `json:"running"`
	Silent    int64 `json:"silent"`
	Succeeded int64 `json:"succeeded"`
	Failed    int64 `json:"failed"`
	Skipped   int64 `json:"skipped"`
	Cancelled int64 `json:"cancelled"`
	Removed   int64 `json:"removed"`
	Already   int64 `json:"already"`
	Watched   int64 `json:"watched"`
}

// A CampaignWave describes the state and progress of one wave of a campaign.
type CampaignWave struct {
	Wave   int            `json:"wave"`
	Name   string         `json:"name"`
	State  string         `json:"state"` // CLOSED, OPEN or PASSED
	Opened time.Time      `json:"opened,omitzero"`
	Counts CampaignCounts `json:"counts"`
	// Bad and Judged are the inputs of the stop rule: the numbers of bad devices and of evaluated
	// devices. PausesAt is the limit for Bad at which the campaign pauses, or 0 if that limit cannot be
	// reached.
	Bad      int64  `json:"bad"`
	Judged   int64  `json:"judged"`
	PausesAt int64  `json:"pausesAt"`
	Waits    string `json:"waits,omitempty"` // the condition that the wave's gate is waiting for
	// SoakUntil is the end of the wave's soak time. It is set only while the gate is waiting for that time.
	SoakUntil time.Time `json:"soakUntil,omitzero"`
}

// A CampaignCause is one reason why devices failed, fell silent or were taken out of a campaign, with the
// number of devices affected.
type CampaignCause struct {
	Cause  string       `json:"cause"` // a code by which the list of devices can be filtered
	Count  int64        `json:"count"`
	Bad    bool         `json:"bad"` // true if the devices are silent, failed or retrying; false if they were taken out
	Text   string       `json:"text"`
	Advice string       `json:"advice,omitempty"`
	Shared *SharedTrait `json:"shared,omitempty"`
}

// A SharedTrait is a property, such as a hardware model, that may explain a failure in a campaign: most
// devices that failed for the same cause have the property, and most other devices do not.
type SharedTrait struct {
	Word   string `json:"word"` // hw, hwrev, fw, type or cell
	Value  string `json:"value"`
	Filter string `json:"filter"` // a search filter for use in CampaignExclusion
	// Of is the number of devices that were examined, and Count is how many of them have the trait.
	Count int64 `json:"count"`
	Of    int64 `json:"of"`
}

// A CampaignPause records who or what paused a campaign, and why.
type CampaignPause struct {
	Kind   string    `json:"kind"` // person, stopRule, network, unheard, restore or group
	By     string    `json:"by,omitempty"`
	Time   time.Time `json:"time"`
	Wave   int       `json:"wave"`
	Reason string    `json:"reason"`
	// Shared is the failing hardware, if that caused the pause.
	Shared *SharedTrait `json:"shared,omitempty"`
	// Code is MAY_REPEAT or CHECKS_DEVICES if resuming needs care after a restore from a backup.
	Code string `json:"code,omitempty"`
}

// A CampaignForecast predicts when a campaign's devices will have received the change, assuming that no
// device fails.
type CampaignForecast struct {
	Text      string          `json:"text"`
	Most      time.Time       `json:"most,omitzero"` // when 95 % will have the change; zero if not before the campaign ends
	Points    []ForecastPoint `json:"points"`
	LimitedBy string          `json:"limitedBy,omitempty"` // the limiting factor, as named in Text; "" if 95 % are done
}

// A CampaignSetting is a resource and the value that a campaign's profile sets for it. The value of a
// multiple-instance resource is a JSON object keyed by instance ID.
type CampaignSetting struct {
	Path  string          `json:"path"`
	Name  string          `json:"name,omitempty"`
	Unit  string          `json:"unit,omitempty"`
	Value json.RawMessage `json:"value"`
}

// A CampaignDevice describes the state of one device in a campaign.
type CampaignDevice struct {
	ID        string    `json:"id"`
	Name      string    `json:"name,omitempty"` // empty if the device was deleted or moved
	Wave      int       `json:"wave"`
	State     string    `json:"state"` // the JSON name of a field of CampaignCounts, such as "failed"
	Already   bool      `json:"already,omitempty"`
	Watched   bool      `json:"watched,omitempty"`
	Unheard   bool      `json:"unheard,omitempty"`
	SetAside  bool      `json:"setAside,omitempty"` // the stop rule ignores the device
	Since     time.Time `json:"since,omitzero"`
	Attempt   int       `json:"attempt,omitempty"`
	Operation string    `json:"operationId,omitempty"`
	Cause     string    `json:"cause,omitempty"`
	Reason    string    `json:"reason,omitempty"`
	Phase     string    `json:"phase,omitempty"`   // the phase of an unfinished firmware update
	Waiting   string    `json:"waiting,omitempty"` // why the device's unfinished operation is waiting

	// The device's properties at the time when the campaign selected it.
	Hardware string `json:"hw,omitempty"`
	Revision string `json:"hwrev,omitempty"` // the hardware revision
	Firmware string `json:"fw,omitempty"`
	Type     string `json:"type,omitempty"`
	Cell     string `json:"cell,omitempty"`
}

// A ForecastPoint says how many devices will have the change at a time.
type ForecastPoint = struct {
	Time    time.Time `json:"time"`
	Devices int64     `json:"devices"`
}
