package api

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

// EffectsPath is the API path that tells what a ConfigPlan would do to a tenant's stored selections of devices.
const EffectsPath = "/service/lwm2m-agent/configuration/effects"

// These are the kinds of a ConfigItem and of a ConfigEffect.
const (
	ConfigRules         = "rules"
	ConfigReports       = "reports"
	ConfigSubscriptions = "subscriptions"
	ConfigSchedules     = "schedules"
	ConfigMappings      = "mappings"
	ConfigRetention     = "retention"
	ConfigGroups        = "groups"       // only of a ConfigEffect, whose name is then the group's ID
	ConfigMeasurements  = "measurements" // likewise
)

// ConfigItem is a stored or planned item that selects devices.
type ConfigItem struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Selector is the filter of an alarm rule, a schedule or a subscription, or the query of a report.
	Selector string `json:"selector,omitempty"`
	// Selection is the search filter of a subscription, whose Selector is a condition.
	Selection string `json:"selection,omitempty"`
	// Filters has the filters of a mapping's decoders.
	Filters []string `json:"filters,omitempty"`
	// Rule is set for a retention rule. It stands for all stored rules that select the same data.
	Rule    *platform.RetentionRule `json:"rule,omitempty"`
	Removed bool                    `json:"removed,omitempty"`
}

// ConfigPlan describes changes that are made together.
type ConfigPlan struct {
	Items  []ConfigItem  `json:"items,omitempty"`
	Groups []GroupChange `json:"groups,omitempty"`
	Links  []ConfigLink  `json:"links,omitempty"`
	// Undo is the new device of a replacement that is to be undone.
	Undo ids.Object `json:"undo,string,omitempty"`
	// Show asks only how a search filter, which is given as the selector, would be shown once it was saved in an item.
	Show *ConfigItem `json:"show,omitempty"`

	SkipsExclusions bool `json:"-"` // the caller examines the exclusions of new selectors itself
}

// GroupChange creates a group with a provisional ID, or removes a group.
type GroupChange struct {
	ID      ids.Object `json:"id,string"`
	Name    string     `json:"name,omitempty"`
	Removed bool       `json:"removed,omitempty"`

	Cascades bool `json:"-"` // the subgroups are removed too
}

// ConfigLink puts a device or a group into a group, or takes it out.
type ConfigLink struct {
	Group   ids.Object `json:"group,string"`
	Member  ids.Object `json:"member,string"`
	Removed bool       `json:"removed,omitempty"`
}

// ConfigEffect is something that a change does to one item, and that the user should know.
type ConfigEffect struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Lost int64  `json:"lost,omitempty"` // the number of devices that the item stops covering

	Warning  string `json:"warning,omitempty"`  // one or more sentences
	DataLoss string `json:"dataLoss,omitempty"` // a clause that describes the data that is deleted
	// Counts has the estimated number of items that expire, by their kind.
	Counts map[string]int64 `json:"counts,omitempty"`
	// UndoUntil is the time at which the first item expires. It is zero if data may be deleted at once.
	UndoUntil time.Time `json:"-"`
}

// ExpireData is the code that confirms a change which lets stored measurements, events, alarms or operations expire.
const ExpireData = "expire-data"

// DiscardPayloads is the code that confirms a change which discards payloads that have not been decoded.
const DiscardPayloads = "discard-payloads"

// Discarding returns the harmful effect of discarding n undecoded payloads, or nothing if n is 0. The argument whose says
// what they belong to.
func Discarding(n int, whose string) []platform.Effect {
	if n == 0 {
		return nil
	}
	message := fmt.Sprintf("The payloads of %s that are waiting to be decoded or have failed (%d) would be discarded.", whose, n)
	return []platform.Effect{{Code: DiscardPayloads, Message: message, Counts: map[string]int64{"payloads": int64(n)}}}
}

// Expiring combines the losses of data among the effects into one harmful effect. The result is empty if there are none.
func Expiring(effects ...ConfigEffect) []platform.Effect {
	var losses []string
	var deadlines []time.Time
	counts := map[string]int64{}
	for _, e := range effects {
		if e.DataLoss != "" && !slices.Contains(losses, e.DataLoss) { // several items can share one loss
			losses = append(losses, e.DataLoss)
			deadlines = append(deadlines, e.UndoUntil)
			maps.Copy(counts, e.Counts)
		}
	}
	if len(losses) == 0 {
		return nil
	}
	undo := "Its deletion can begin as soon as the change is made, so there is no time in which you can safely undo it."
	if until := slices.MinFunc(deadlines, time.Time.Compare); !until.IsZero() {
		undo = "Nothing is lost if you restore the longer period before " + until.Format(time.RFC3339) + "."
	}
	message := "Data would be lost, because " + strings.Join(losses, ", and ") + ". " + undo
	return []platform.Effect{{Code: ExpireData, Message: message, Counts: counts}}
}

// ConfigEffects is the response to a ConfigPlan.
type ConfigEffects struct {
	Effects []ConfigEffect `json:"effects"`
	Shown   string         `json:"shown,omitempty"` // see ConfigPlan.Show
}

// Warnings returns the effects as sentences, except for the losses of data, which need a confirmation instead.
func (e ConfigEffects) Warnings() (list []string) {
	for _, effect := range e.Effects {
		if effect.Warning != "" {
			list = append(list, effect.Warning)
		}
	}
	return list
}

// Preview asks a node for the warnings about a plan. The result is empty if the node runs a release without this
// route, or if the user may not call it.
func (p ConfigPlan) Preview(ctx context.Context, c *client.Client) []string {
	var effects ConfigEffects
	err := c.Do(ctx, http.MethodPost, EffectsPath, p, &effects)
	if status := client.StatusCode(err); err != nil && status != http.StatusNotFound && status != http.StatusForbidden {
		return []string{"The effects of this change on rules and reports could not be checked."}
	}
	return effects.Warnings()
}

// WarningsIn returns the warnings in the API's response to a change.
func WarningsIn(response []byte) []string {
	var r struct {
		Warnings []string
		Status   struct{ Warnings []string }
	}
	_ = json.Unmarshal(response, &r) // fields of other shapes hold no warnings
	return append(r.Warnings, r.Status.Warnings...)
}

// ErrStaleConfig rejects the change of a selector that is no longer the expected one.
var ErrStaleConfig = Refuse(ErrConflict, "Somebody else has just changed it. Try again.")

// HeaderWarnings returns the texts of the Warning headers in a response of the API.
func HeaderWarnings(header http.Header) (texts []string) {
	for _, value := range header.Values("Warning") {
		text, err := strconv.Unquote(strings.TrimPrefix(value, "299 - "))
		if err == nil {
			texts = append(texts, text)
		}
	}
	return texts
}

// PreviewedHeader marks a request whose effects the client has already shown, so that the server does not repeat them.
const PreviewedHeader = "Dormouse-Previewed"
