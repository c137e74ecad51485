package alarmrules

import (
	"net/url"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/platform"
)

// These are the API paths of alarm rules. The path of each rule has two subpaths: /blind lists the devices
// for which the rule cannot be evaluated, and /shelve temporarily suppresses its alarms.
const (
	Path        = "/service/lwm2m-agent/alarmRules"
	PreviewPath = Path + "/preview"
)

// PathOf returns the API path of the alarm rule with the given name.
func PathOf(name string) string { return Path + "/" + url.PathEscape(name) }

// The limits of an alarm rule preview (docs/bounds.md).
const (
	MaxTested      = 1000 // the number of devices whose history is evaluated
	MaxListed      = 500  // the number of alarms that are listed
	MaxListedBlind = 50
	MaxReadings    = 200_000 // the number of readings that are read per device
	PreviewTime    = 8 * time.Second
	DefaultRange   = 7 * 24 * time.Hour
)

// Rule is the API representation of an alarm rule: its definition and its current status. A client can
// send it back unchanged in a PUT request.
type Rule struct {
	alarmrule.Definition
	Status Status `json:"status"`
}

// List is the API response that contains all alarm rules of a tenant, sorted by name.
type List struct {
	Rules []Rule `json:"alarmRules"`
}

// Counts holds the numbers of devices and alarms that the most recent background scan counted for an
// alarm rule.
type Counts struct {
	Devices int `json:"devices"` // the devices that the rule applies to
	Blind   int `json:"blind"`
	Open    int `json:"open"` // the rule's open alarms
}

// Status describes the current state of an alarm rule, including its device counts, its warnings and the
// periods for which its alarms are shelved (suppressed).
type Status struct {
	Counts
	Counting int               `json:"counting,omitzero"` // the number of shards whose devices have not been counted yet
	AsOf     time.Time         `json:"asOf,omitzero"`
	Sentence string            `json:"sentence"`
	Created  time.Time         `json:"created"`
	Shelves  []alarmrule.Shelf `json:"shelves,omitempty"`
	Flooded  []string          `json:"flooded,omitempty"` // the radio cells with a mass outage, or alarmrule.WholeScope
	Warnings []string          `json:"warnings,omitempty"`
}

// BlindDevice describes a device for which an alarm rule cannot be evaluated, and the reason. The API
// lists these devices in the JSON field "devices".
type BlindDevice struct {
	ID     string              `json:"id"`
	Name   string              `json:"name"`
	Code   alarmrule.Blindness `json:"code"`
	Reason string              `json:"reason"`
}

// Shelving is the request body of POST …/shelve, which temporarily suppresses a rule's alarms. The
// response is the Rule.
type Shelving struct {
	For    alarmrule.Duration `json:"for"`                // 0 ends the shelving period
	Device string             `json:"deviceId,omitempty"` // a device ID or an endpoint name; "" means all devices
}

// Preview reports the alarms that a rule would have raised if it had been applied to the stored
// history.
type Preview struct {
	Sentence       string         `json:"sentence"`
	From           time.Time      `json:"dateFrom"`
	To             time.Time      `json:"dateTo"`
	Series         string         `json:"series,omitempty"` // the first instance's series as fragment.series; "" if the resource is not recorded
	Devices        int            `json:"devices"`
	Blind          int            `json:"blind"`
	Tested         int            `json:"tested"`
	WithoutHistory int            `json:"withoutHistory"`
	AtOnce         int            `json:"atOnce,omitzero"` // the alarms that the last known values raise as soon as the rule is saved
	Total          int            `json:"total"`
	Alarms         []PreviewAlarm `json:"alarms"`       // the newest MaxListed alarms, oldest first
	BlindDevices   []BlindDevice  `json:"blindDevices"` // the first MaxListedBlind devices that cannot be evaluated
	Warnings       []string       `json:"warnings,omitempty"`
}

// PreviewAlarm describes one alarm that a previewed rule would have raised.
type PreviewAlarm struct {
	Device  string             `json:"deviceId"`
	Name    string             `json:"deviceName"`
	Path    string             `json:"path,omitempty"`
	Raised  platform.Timestamp `json:"raised"`
	Worst   string             `json:"worst"`
	Cleared platform.Timestamp `json:"cleared,omitzero"`
	// ByLastValue is true if the alarm results from the device's last known value rather than from its
	// history.
	ByLastValue bool `json:"byLastValue,omitzero"`
}
