package client

import (
	"encoding/json"
	"time"

	"dormouse/codec/platform"
)

// A Campaign rolls out a change, such as a firmware update, to many devices in successive batches (waves),
// and pauses itself if too many devices fail. It has the same ID as its underlying bulk operation. See
// docs/campaigns.md for details.
type Campaign struct {
	ID    int64  `json:"id"`
	State string `json:"state"` // DRAFT, SCHEDULED, RUNNING, PAUSED, STOPPING or ENDED
	Text  string `json:"text"`  // describes the progress, and what the campaign is waiting for
	Kind  string `json:"kind"`  // firmware, command or profile
	Name  string `json:"name"`

	Counts   CampaignCounts `json:"counts"`
	Progress []CampaignWave `json:"progress"` // the canary is wave 0
	// NextWave is the wave that OpenCampaignWave can open, or 0 if there is none. WaitsForPerson is
	// true if that wave will not open automatically.
	NextWave       int  `json:"nextWave,omitempty"`
	WaitsForPerson bool `json:"waitsForPerson,omitempty"`
	Selecting      bool `json:"selecting,omitempty"` // the devices are being looked up, so the counts may grow
	// OpensWave is set if NextWave has no devices to change, so that opening it also opens this later wave.
	OpensWave int `json:"opensWave,omitempty"`
	// BlockingInstalls is the number of devices with an unconfirmed installation. It is set only while
	// that number has reached its limit, so that the running campaign tells no further device to install.
	BlockingInstalls int64 `json:"blockingInstalls,omitempty"`
	// Held says why some devices of a running campaign cannot start yet, for example because a disk is full.
	Held string `json:"held,omitempty"`
	// Warnings names the exclusions that match no device. Only the response to a change has them.
	Warnings []string `json:"warnings,omitempty"`

	Causes     []CampaignCause   `json:"causes"`
	Pause      *CampaignPause    `json:"pause,omitempty"`
	Exclusions []string          `json:"exclusions,omitempty"`
	Outcome    string            `json:"outcome,omitempty"` // set from the state STOPPING on: completed, stopped, outOfTime or failed
	Forecast   *CampaignForecast `json:"forecast,omitempty"`

	Creator string    `json:"creator,omitempty"`
	Created time.Time `json:"creationTime"`
	Started time.Time `json:"startTime,omitzero"`
	Ended   time.Time `json:"endTime,omitzero"`

	// Members holds all fields of the JSON object, including the fields of the plan.
	Members map[string]json.RawMessage `json:"-"`
}

// UnmarshalJSON decodes a campaign into the struct's fields, and also stores every raw JSON field in
// Members.
func (c *Campaign) UnmarshalJSON(text []byte) error {
	return platform.DecodeObject(text, c, &c.Members)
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
	Cause  string       `json:"cause"` // a code that CampaignDeviceFilter.Cause accepts
	Count  int64        `json:"count"`
	Bad    bool         `json:"bad"`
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
	// Code is MAY_REPEAT or CHECKS_DEVICES if resuming needs care after a restore from a backup.
	Code string `json:"code,omitempty"`
	// Shared is the failing hardware, if that caused the pause.
	Shared *SharedTrait `json:"shared,omitempty"`
}

// A CampaignForecast predicts when a campaign's devices will have received the change, assuming that no
// device fails.
type CampaignForecast struct {
	Text   string    `json:"text"`
	Most   time.Time `json:"most,omitzero"` // when 95 % will have the change; zero if not before the campaign ends
	Points []struct {
		Time    time.Time `json:"time"`
		Devices int64     `json:"devices"`
	} `json:"points"`
	LimitedBy string `json:"limitedBy,omitempty"` // the limiting factor, as named in Text; "" if 95 % are done
}

// A CampaignPreview describes what a campaign plan would do if it were started: the affected devices,
// the waves and a forecast.
type CampaignPreview struct {
	Plan    json.RawMessage `json:"plan"`  // the plan with the defaults filled in
	Total   int64           `json:"total"` // = Fit + Already + the sum of Unfit
	Fit     int64           `json:"fit"`
	Already int64           `json:"already"`
	Unfit   []struct {
		Reason string `json:"reason"`
		Count  int64  `json:"count"`
	} `json:"unfit"`

	// The following four counts are subsets of Fit.
	Absent        int64 `json:"absent"`        // late, lost, suspended or never seen
	OutsideWindow int64 `json:"outsideWindow"` // devices that never wake up within the plan's window
	SelfInstalls  int64 `json:"selfInstalls"`  // devices that install on their own, so a pause cannot hold them
	Downgrades    int64 `json:"downgrades"`    // devices that run a newer version than the package

	Waves     []int64           `json:"waves"`               // the number of devices in each wave, canary first
	Estimated bool              `json:"estimated,omitempty"` // only a sample was examined; Total is exact
	Forecast  *CampaignForecast `json:"forecast,omitempty"`
	Warnings  []string          `json:"warnings"`
	// Fingerprint identifies the content that the devices would receive. It changes when the package's
	// file or the profile's values change.
	Fingerprint string `json:"fingerprint"`
	// Settings are the values of the profile.
	Settings []CampaignSetting `json:"settings,omitempty"`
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
