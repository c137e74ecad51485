package rollout

import (
	"encoding/json"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/internal/util/jsonobject"
)

// Plan is the definition of a campaign as a client requested it, with all defaults filled in. Exactly
// one of Firmware, Profile and Prototype is set.
type Plan struct {
	Name string `json:"name"`
	Note string `json:"note,omitempty"`

	Firmware  *Firmware       `json:"firmware,omitempty"`
	Profile   *Profile        `json:"profile,omitempty"`
	Prototype json.RawMessage `json:"operationPrototype,omitempty"`

	Targets  Targets `json:"targets"`
	Requires string  `json:"requires,omitempty"` // a search filter that devices must match
	Canary   Canary  `json:"canary"`
	Waves    []Wave  `json:"waves"` // the last wave covers 100 percent

	Soak        Duration             `json:"soak"`
	Watch       Duration             `json:"watch"`
	WatchAlarms campaign.AlarmChoice `json:"watchAlarms,omitempty"`
	SilentAfter Duration             `json:"silentAfter"`
	FailAfter   Duration             `json:"failAfter"`
	Retries     int                  `json:"retries"`
	RetryAfter  []Duration           `json:"retryAfter"` // the last delay also applies to all further retries

	Start time.Time `json:"start,omitzero"` // the earliest start time
	Rules
}

// Rules holds the parts of a plan that may still be changed after the campaign has started.
type Rules struct {
	Stop   StopRule `json:"stop"`
	Limits Limits   `json:"limits"`
	Window *Window  `json:"window,omitempty"`
	// End is the time at which the campaign stops. If it is zero, it is set to DefaultLifetime after
	// the start when the campaign starts.
	End time.Time `json:"end,omitzero"`
	// IncludeUnknown also changes the devices that have not reported a fact which an exclusion tests.
	IncludeUnknown bool `json:"includeUnknown,omitempty"`
}

// DefaultLifetime is the maximum running time of a campaign whose plan has no End.
const DefaultLifetime = 90 * 24 * time.Hour

// Firmware identifies the firmware package that a campaign installs. It has the same fields as the
// c8y_Firmware fragment of an operation.
type Firmware struct {
	Name    string `json:"name,omitempty"`
	Version string `json:"version"`
	URL     string `json:"url,omitempty"`
}

// Profile identifies the settings profile that a campaign applies to its devices.
type Profile struct {
	Name     string   `json:"name"`
	Revision int64    `json:"revision,omitempty"` // 0 means the current values; the server then sets the revision
	Keep     KeepMode `json:"keep"`
}

// KeepMode selects what a campaign does when a device's settings differ from the campaign's profile. Its JSON
// form is false (write the settings once), true (also repair later differences) or "report" (only report
// differences, and never write).
type KeepMode uint8

// The values of KeepMode.
const (
	WriteOnce KeepMode = iota
	KeepRepaired
	KeepReported // differences are only reported; nothing is ever written
)

// Targets specifies which devices a campaign changes. Exactly one of the fields Filter, Group, Devices and
// FailedParent is set.
type Targets struct {
	Filter       string     `json:"filter,omitempty"`
	Group        ObjectID   `json:"groupId,omitempty"`
	Devices      []ObjectID `json:"deviceIds,omitempty"`      // cleared once the devices have been looked up
	FailedParent int64      `json:"failedParentId,omitempty"` // selects the failed devices of this campaign or bulk operation

	Dynamic bool     `json:"dynamic"`
	Every   Duration `json:"every,omitempty"` // how often dynamic targets are looked up
}

// ObjectID is the ID of a managed object in a plan. It is encoded as a JSON string, and decoded from
// either a string or a number.
type ObjectID ids.Object

// Gate selects whether the next wave opens automatically or must be opened by an operator.
type Gate string

// The values of Gate.
const (
	Manual Gate = "manual"
	Auto   Gate = "auto"
)

// Canary configures wave 0, the small group of devices that receives the campaign's change first.
type Canary struct {
	// Devices is the size of the canary. nil means 1 percent of the devices, but at least 3 and at most
	// 50. 0 means no canary.
	Devices *int `json:"devices,omitempty"`
	Gate    Gate `json:"gate"`
}

// Wave configures one stage of a campaign's rollout after the initial canary group. It selects devices either
// with a search filter (the field Filter), or as a percentage of all devices that includes the earlier waves
// (the field Percent).
type Wave struct {
	Filter  string  `json:"filter,omitempty"`
	Percent float64 `json:"percent,omitempty"`
	Gate    Gate    `json:"gate,omitempty"` // the gate after this wave; "" means Auto
}

// The limits on the values in a plan.
const (
	MaxWaves          = 20 // not counting the canary and the final wave that is added for the remaining devices
	MaxCanary         = 1000
	MaxName           = 100 // characters
	MaxWatchAlarms    = 500 // bytes
	MaxRetries        = 10
	MaxWait           = jsonobject.MaxDuration // applies to each duration
	MaxLimit          = 1_000_000              // applies to each limit except BytesPerSecond
	MaxBytesPerSecond = 1 << 40
)

// StopRule defines when a campaign pauses automatically. The campaign pauses when the number of failed or
// silent devices in a wave reaches a threshold. The threshold is the field Least plus a percentage (the field
// Percent) of the wave's devices that have succeeded, failed or fallen silent.
type StopRule struct {
	Percent float64 `json:"percent"`
	Least   int64   `json:"least"`
	// Early also applies the limit to all waves together, and pauses when the change fails on one kind of
	// hardware. It is on by default.
	Early bool `json:"early"`
}

// Limits restricts how fast a campaign starts devices and how many devices it changes at the same time.
// For PerCell and BytesPerSecond, 0 means no limit. The other limits must be at least 1.
type Limits struct {
	StartsPerMinute int64 `json:"startsPerMinute"`
	Running         int64 `json:"running"`
	PerCell         int64 `json:"perCell"`
	BytesPerSecond  int64 `json:"bytesPerSecond"`
	// Unheard limits the devices that were told to install and have not been heard from since. The
	// default is 50. See Tally.Places.
	Unheard int64 `json:"unheard"`
}

// Window is the daily maintenance window during which a campaign may change devices. If From is later
// than To, the window spans midnight.
type Window struct {
	From   string `json:"from"` // a time of day, such as 01:00
	To     string `json:"to"`
	Zone   string `json:"zone"`   // the time zone for devices that do not report their own
	Covers string `json:"covers"` // CoversInstall or CoversAll
}

// The values of Window.Covers. The window restricts either only the installation or the whole update.
const (
	CoversInstall = "install"
	CoversAll     = "all"
)

// Duration is a time span that is encoded as a JSON string, such as "30m", "24h" or "90d".
type Duration = jsonobject.Duration
