package rollout

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/internal/util/msgcode"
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

// Counts holds the number of a campaign's devices in each of the nine device states. Each device is
// counted in exactly one state. Already (devices that needed no change) and Watched (devices still in
// their monitoring period) are subsets of Succeeded.
type Counts struct {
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

// WaveState is the state of one wave (batch of devices) of a campaign. A wave is closed until it starts, and
// then open. It has passed once the next wave may start or has started.
type WaveState string

// The states of a wave.
const (
	WaveClosed WaveState = "CLOSED"
	WaveOpen   WaveState = "OPEN"
	WavePassed WaveState = "PASSED" // its gate has been passed or the next wave is open; devices may still be in progress
)

// WaveProgress describes the state and the device counts of one wave of a campaign.
type WaveProgress struct {
	Wave   int       `json:"wave"`
	Name   string    `json:"name"` // "Canary", "Wave 1"
	State  WaveState `json:"state"`
	Opened time.Time `json:"opened,omitzero"`
	Counts Counts    `json:"counts"`
	// Bad is the number of failed or silent devices that the stop rule counts, and Judged is the number
	// of devices that it has evaluated. PausesAt is the value of Bad at which the campaign pauses, or 0
	// if that value cannot be reached.
	Bad      int64  `json:"bad"`
	Judged   int64  `json:"judged"`
	PausesAt int64  `json:"pausesAt"`
	Waits    string `json:"waits,omitempty"` // a sentence that says what the wave's gate is waiting for
	// SoakUntil is the end of the wave's soak time. It is set only while the gate is waiting for that time.
	SoakUntil time.Time `json:"soakUntil,omitzero"`
}

// CauseCount reports how many devices of a campaign have failed, or were taken out of the campaign, for
// the same cause.
type CauseCount struct {
	Cause  campaign.Cause `json:"cause"`
	Count  int64          `json:"count"`
	Bad    bool           `json:"bad"` // true if the devices are silent, failed or retrying; false if they were taken out
	Text   string         `json:"text"`
	Advice string         `json:"advice,omitempty"`
	Shared *Shared        `json:"shared,omitempty"`
}

// Shared describes a trait, such as a hardware version, that most of the devices with one failure cause
// have and that most other devices do not have.
type Shared struct {
	Word   string `json:"word"` // the trait's search keyword: hw, hwrev, fw, type or cell
	Value  string `json:"value"`
	Filter string `json:"filter"` // a search filter for the trait, to pass to POST …/exclude
	// Of is the number of devices that were examined, and Count is how many of them have the trait.
	Count int64 `json:"count"`
	Of    int64 `json:"of"`
}

// PauseKind identifies what caused a campaign to pause.
type PauseKind string

// The reasons for which a campaign can pause.
const (
	ByPerson   PauseKind = "person"
	ByStopRule PauseKind = "stopRule"
	ByNetwork  PauseKind = "network"
	ByUnheard  PauseKind = "unheard" // failed or silent devices have used up the limit of unconfirmed installations
	ByRestore  PauseKind = "restore"
	ByGroup    PauseKind = "group" // a device group that the campaign depends on was deleted
)

// Pause records when, why and by whom a campaign was paused.
type Pause struct {
	Kind   PauseKind `json:"kind"`
	By     string    `json:"by,omitempty"` // the user who paused the campaign
	Time   time.Time `json:"time"`
	Wave   int       `json:"wave"`
	Reason string    `json:"reason"`
	Shared *Shared   `json:"shared,omitempty"` // the failing hardware, if that caused the pause
	// Code says what resuming requires after a restore from a backup. Releases before 0.5.0 stored only the reason.
	Code msgcode.Code `json:"code,omitempty"`
}

// Outcome identifies the way in which a campaign ends.
type Outcome string

// The outcomes of a campaign.
const (
	Completed Outcome = "completed" // every device has a final result; some may have failed
	Stopped   Outcome = "stopped"
	OutOfTime Outcome = "outOfTime"
	Broken    Outcome = "failed" // the campaign's devices could not be looked up
)

// Device is the API representation of one device's progress in a campaign.
type Device struct {
	ID        string         `json:"id"`
	Name      string         `json:"name,omitempty"` // empty if the device was deleted or moved
	Wave      int            `json:"wave"`
	State     string         `json:"state"` // one of the nine states in Counts
	Already   bool           `json:"already,omitempty"`
	Watched   bool           `json:"watched,omitempty"`
	Unheard   bool           `json:"unheard,omitempty"`
	SetAside  bool           `json:"setAside,omitempty"` // the stop rule ignores this device
	Since     time.Time      `json:"since,omitzero"`
	Attempt   int            `json:"attempt,omitempty"`
	Operation string         `json:"operationId,omitempty"`
	Cause     campaign.Cause `json:"cause,omitempty"`
	Reason    string         `json:"reason,omitempty"`
	Phase     string         `json:"phase,omitempty"`   // a sentence that describes the phase of an unfinished firmware update
	Waiting   string         `json:"waiting,omitempty"` // why the device's unfinished operation is waiting
	Traits                   // as they were when the device was selected
}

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

// Forecast estimates when a campaign's devices will have received the change. It is based on the devices'
// check-in times, the campaign's limits, and the conditions for starting each wave. It assumes that no device
// fails, and that an operator immediately approves each wave that needs approval.
type Forecast struct {
	Text      string          `json:"text"`          // "95 % by 21 December, limited by …"
	Most      time.Time       `json:"most,omitzero"` // when 95 % have the change; zero if not before the campaign ends
	Points    []ForecastPoint `json:"points"`
	LimitedBy string          `json:"limitedBy,omitempty"` // the bottleneck that Text names; "" if 95 % are already done
}

// ForecastPoint is the number of devices that are expected to have the campaign's change at a given
// time.
type ForecastPoint struct {
	Time    time.Time `json:"time"`
	Devices int64     `json:"devices"`
}
