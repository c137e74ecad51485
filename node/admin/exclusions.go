package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
	"dormouse/node/view"
)

// warningsNote describes the field "warnings" in the OpenAPI document.
const warningsNote = "Warnings about the selection in this request, such as an exclusion that matches no device. They are not stored."

// briefCheck limits the check of exclusions in a request that need not wait for a complete device search otherwise.
const briefCheck = 2 * time.Second

// maySearch reports whether the caller may learn which devices match the filters.
func maySearch(r *http.Request, filters ...string) bool {
	return callerOf(r).Permissions.Has(access.InventoryRead) && checkFilterPermission(r, filters...) == nil
}

// reviewAction examines the filter of a request that is about to change devices or to export their keys. The argument installs
// is the version of the firmware that the request installs, if any. The caller must have the permissions to search with the filter.
func (s *site) reviewAction(r *http.Request, filter, installs string) (coverage.FilterResult, error) {
	find := s.in(r).Find
	return coverage.CheckAction(r.Context(), find, filter).Installing(installs).SelectingOnce(r.Context(), find, filter)
}

// confirmSelection is reviewAction for a route without a plan. It returns an error if the filter is doubtful and the request
// does not confirm it. The error has a token, which accepts only this filter with its present devices.
func (s *site) confirmSelection(r *http.Request, filter string, includeUnknown bool) (warnings []string, err error) {
	result, err := s.reviewAction(r, filter, "")
	if err != nil {
		return nil, err
	}
	plan := api.Plan{Effects: result.Effects()}
	if len(plan.Effects) > 0 {
		s.bindToSelection(r, &plan, platform.BulkSelection{Filter: filter, IncludeUnknown: includeUnknown}, false)
		identity := fmt.Sprintf("%q %s %q %q", callerOf(r).Tenant, r.Method, r.URL.Path, filter)
		_, _, err = plan.Approve(api.PlanRequest{Identity: identity, Consent: consentOf(r)})
	}
	return result.Warnings, err
}

// reviewOperation returns the doubts about the filter of a request that sends an operation to the selected devices. An
// operation that only reads has warnings, but no effects.
func (s *site) reviewOperation(r *http.Request, filter string, prototype json.RawMessage) (effects []platform.Effect, warnings []string, err error) {
	if view.OnlyReads(prototype) {
		return nil, s.reviewSelection(r, filter).Warnings, nil
	}
	if !maySearch(r, filter) { // the filter is another user's
		result := s.reviewInstallation(r, installedVersion(prototype), filter)
		return result.Effects(), result.Warnings, nil
	}
	result, err := s.reviewAction(r, filter, installedVersion(prototype))
	return result.Effects(), result.Warnings, err
}

// installedVersion returns the version of the firmware that an operation prototype installs, or "".
func installedVersion(prototype json.RawMessage) string {
	op, _ := platform.ParsePrototype(prototype) // an invalid prototype installs nothing
	var update platform.FirmwareUpdate
	_ = json.Unmarshal(op.Fragments.Get(platform.FirmwareFragment), &update)
	lines, _ := command.Parse(op.Text)
	for _, l := range lines {
		if l.Firmware != nil {
			return l.Firmware.Version
		}
	}
	return update.Version
}

// reviewSelection returns the doubtful parts of the filters of an action, and rejects nothing. The result has no details
// about devices unless the caller may search with the filters, which another user may have stored.
func (s *site) reviewSelection(r *http.Request, filters ...string) coverage.FilterResult {
	return s.reviewInstallation(r, "", filters...)
}

// reviewInstallation is reviewSelection for an action that installs a version of the firmware, which may be empty.
func (s *site) reviewInstallation(r *http.Request, version string, filters ...string) coverage.FilterResult {
	result := coverage.CheckAction(r.Context(), s.in(r).Find, filters...).Installing(version)
	if !maySearch(r, filters...) {
		return result.Redacted()
	}
	return result
}

const includeUnknownNote = "Also selects the devices that have not reported a fact, such as their model, which an exclusion in " +
	"the filter tests. By default, an action spares them."

// findSpared returns the number of devices that an action with the given filter spares, and a warning that names them. It returns
// nothing if the caller may not search with the filter, or if the search fails, which the action then reports.
func (s *site) findSpared(r *http.Request, filter string, includeUnknown bool) (count int64, warnings []string) {
	parsed := search.Selection{Text: filter}.Search().ForAction(includeUnknown)
	parsed.IsStored = false
	parsed.NamesOnly = true
	if !parsed.MaySpare() || !maySearch(r, filter) {
		return 0, nil
	}
	found, _ := s.in(r).Find(r.Context(), parsed, api.Page{Size: 1})
	return found.Spared, warnOfSpared(&found)
}

func warnOfSpared(found *api.Found) []string {
	if found.Spared == 0 {
		return nil
	}
	return []string{found.SparedNote() + " To include such devices, set includeUnknown."}
}

// warnOfExclusions returns warnings about the exclusions in stored filters that spare no device. It rejects nothing,
// because a filter may be stored before its devices exist.
func (s *site) warnOfExclusions(r *http.Request, filters ...string) []string {
	if !maySearch(r, filters...) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	return coverage.CheckFilter(ctx, s.in(r).Find, filters...).Warnings
}

// reviewSpared is like reviewOperation for a filter that selects the devices to leave alone.
func (s *site) reviewSpared(r *http.Request, filter string, prototype json.RawMessage) (effects []platform.Effect, warnings []string) {
	if !maySearch(r, filter) {
		return nil, nil
	}
	result := coverage.CheckSpared(r.Context(), s.in(r).Find, filter)
	if view.OnlyReads(prototype) {
		return nil, result.Warnings
	}
	return result.Effects(), result.Warnings
}
