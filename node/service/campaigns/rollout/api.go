package rollout

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// The API path of campaigns, and the name of the JSON field that holds a list of campaigns.
const (
	Path     = "/service/lwm2m-agent/campaigns"
	ListName = "campaigns"
)

// AlarmType is the prefix of the type of the alarm that a paused campaign raises; the campaign's ID
// follows the prefix. The alarm's source is the tenant's connector device, the inventory entry that
// represents the server.
const AlarmType = "dormouse_CampaignPaused_"

// State is the stage of a campaign's lifecycle, from draft to ended.
type State string

// The states of a campaign.
const (
	Draft     State = "DRAFT"
	Scheduled State = "SCHEDULED"
	Running   State = "RUNNING"
	Paused    State = "PAUSED"
	Stopping  State = "STOPPING"
	Ended     State = "ENDED"
)

// Campaign is the API representation of a campaign: its plan, its state and its progress. A campaign
// has the same ID as the bulk operation in which it is stored.
type Campaign struct {
	ID    int64  `json:"id"`
	Self  string `json:"self"`
	State State  `json:"state"`
	// Text describes in one or two sentences how far the campaign has progressed and what it is waiting
	// for.
	Text string        `json:"text"`
	Kind campaign.Kind `json:"kind"`
	Plan

	Counts Counts `json:"counts"`
	// Progress has an entry for each wave once the campaign's devices have been looked up. Wave 0 is
	// always the canary, even if the canary has no devices.
	Progress []WaveProgress `json:"progress"`
	// NextWave is the wave that POST …/next would open, or 0 if there is no such wave. WaitsForPerson
	// is true if that wave will not open unless an operator opens it.
	NextWave       int  `json:"nextWave,omitempty"`
	WaitsForPerson bool `json:"waitsForPerson,omitempty"`
	// OpensWave is set if NextWave has no devices to change, so that opening it also opens this later wave.
	OpensWave int `json:"opensWave,omitempty"`
	// BlockingInstalls is the number of devices with an unconfirmed installation. It is set only while
	// that number has reached its limit, so that the running campaign tells no further device to install.
	BlockingInstalls int64 `json:"blockingInstalls,omitempty"`
	// Held says why some devices of a running campaign cannot start yet, for example because a disk is full.
	Held string `json:"held,omitempty"`
	// Warnings names the exclusions that match no device. Only the response to a change has them.
	Warnings []string `json:"warnings,omitempty"`
	// Selecting is true while the campaign's devices are being looked up, so the counts may still grow.
	Selecting bool `json:"selecting,omitempty"`

	Causes     []CauseCount `json:"causes"` // causes of silent and failed devices first; each group by descending count
	Pause      *Pause       `json:"pause,omitempty"`
	Exclusions []string     `json:"exclusions,omitempty"` // search filters of the excluded devices
	Outcome    Outcome      `json:"outcome,omitempty"`    // set once the state is STOPPING or ENDED
	Forecast   *Forecast    `json:"forecast,omitempty"`   // assumes that the campaign continues now

	Creator string    `json:"creator,omitempty"`
	Created time.Time `json:"creationTime"`
	Started time.Time `json:"startTime,omitzero"`
	Ended   time.Time `json:"endTime,omitzero"`
}

// WaveToOpen returns the number of the last wave (batch of devices) that would start if an operator advanced
// the campaign with POST …/next. That is normally NextWave, but is a later wave if empty waves would be
// skipped. It returns 0 if no wave can be started.
func (c *Campaign) WaveToOpen() int { return max(c.NextWave, c.OpensWave) }

// The parts of a campaign that the Go client also uses.
type (
	Counts        = platform.CampaignCounts
	WaveProgress  = platform.CampaignWave
	CauseCount    = platform.CampaignCause
	Shared        = platform.SharedTrait
	Pause         = platform.CampaignPause
	Forecast      = platform.CampaignForecast
	Setting       = platform.CampaignSetting
	Device        = platform.CampaignDevice
	ForecastPoint = platform.ForecastPoint
)

// WaveState is the state of one wave (batch of devices) of a campaign. A wave is closed until it starts, and
// then open. It has passed once the next wave may start or has started.
type WaveState = string

// The states of a wave.
const (
	WaveClosed WaveState = "CLOSED"
	WaveOpen   WaveState = "OPEN"
	WavePassed WaveState = "PASSED" // its gate has been passed or the next wave is open; devices may still be in progress
)

// PauseKind identifies what caused a campaign to pause.
type PauseKind = string

// The reasons for which a campaign can pause.
const (
	ByPerson   PauseKind = "person"
	ByStopRule PauseKind = "stopRule"
	ByNetwork  PauseKind = "network"
	ByUnheard  PauseKind = "unheard" // failed or silent devices have used up the limit of unconfirmed installations
	ByRestore  PauseKind = "restore"
	ByGroup    PauseKind = "group" // a device group that the campaign depends on was deleted
)

// Outcome identifies the way in which a campaign ends.
type Outcome string

// The outcomes of a campaign.
const (
	Completed Outcome = "completed" // every device has a final result; some may have failed
	Stopped   Outcome = "stopped"
	OutOfTime Outcome = "outOfTime"
	Broken    Outcome = "failed" // the campaign's devices could not be looked up
)

// DeviceFilter selects devices from a campaign's device list. A device must match every field that is
// set.
type DeviceFilter struct {
	States []campaign.State `json:"states,omitempty"`
	Wave   *int             `json:"wave,omitempty"`
	Cause  campaign.Cause   `json:"cause,omitempty"`
}

// Exclusion is the request body of POST …/exclude. It names the devices to exclude from a campaign,
// either by a search filter or by their IDs.
type Exclusion struct {
	Filter  string       `json:"filter,omitempty"`
	Devices []ids.Object `json:"devices,omitempty"`
}

// Preview describes what a campaign with a given plan would do. Computing a preview changes nothing.
type Preview struct {
	Plan    Plan  `json:"plan"`
	Total   int64 `json:"total"` // = Fit + Already + the sum of Unfit
	Fit     int64 `json:"fit"`
	Already int64 `json:"already"`
	// Unfit counts the devices that would be skipped, by reason. The most common reason comes first.
	Unfit []UnfitCount `json:"unfit"`

	// The next four counts are subsets of Fit.
	Absent        int64 `json:"absent"`        // devices that are late, lost, suspended or never seen
	OutsideWindow int64 `json:"outsideWindow"` // devices that never wake during the maintenance window
	SelfInstalls  int64 `json:"selfInstalls"`  // devices that install by themselves and cannot be held back
	Downgrades    int64 `json:"downgrades"`    // devices that run a newer version than the package

	Waves []int64 `json:"waves"` // per wave, the devices that fit or already have the change; the canary first
	// Estimated is true if the counts were extrapolated from a sample of the devices. Total is always
	// exact.
	Estimated bool      `json:"estimated,omitempty"`
	Forecast  *Forecast `json:"forecast,omitempty"`
	Warnings  []string  `json:"warnings"`
	// Fingerprint is a hash that changes whenever the content for the devices changes: the bytes of the
	// package, or the values of the profile.
	Fingerprint string `json:"fingerprint"`
	// Settings are the values of the plan's profile, if the plan has a profile.
	Settings []Setting `json:"settings,omitempty"`
}

// UnfitCount reports how many devices a campaign would skip for one reason.
type UnfitCount struct {
	Reason string `json:"reason"`
	Count  int64  `json:"count"`
}
