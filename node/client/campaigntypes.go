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

// The parts of a campaign and of its preview.
type (
	CampaignCounts   = platform.CampaignCounts
	CampaignWave     = platform.CampaignWave
	CampaignCause    = platform.CampaignCause
	SharedTrait      = platform.SharedTrait
	CampaignPause    = platform.CampaignPause
	CampaignForecast = platform.CampaignForecast
	CampaignSetting  = platform.CampaignSetting
	CampaignDevice   = platform.CampaignDevice
)
