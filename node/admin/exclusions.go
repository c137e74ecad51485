package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
)

// warningsNote describes the field "warnings" in the OpenAPI document.
const warningsNote = "Warnings about the selection in this request, such as an exclusion that matches no device. They are not stored."

// briefCheck limits the check of exclusions in a request that need not wait for a complete device search otherwise.
const briefCheck = 2 * time.Second

// maySearch reports whether the caller may learn which devices match the filters.
func maySearch(r *http.Request, filters ...string) bool {
	return callerOf(r).Permissions.Has(access.InventoryRead) && checkFilterPermission(r, filters...) == nil
}

// confirmSelection returns the warnings about the filter of a request that is about to change devices or to export their
// keys. It returns an error if the filter is doubtful and the request does not confirm it. The caller must have the
// permissions to search with the filter.
func (s *site) confirmSelection(r *http.Request, filter string) (warnings []string, err error) {
	return coverage.ConfirmFilter(r.Context(), s.in(r).Find, filter)
}

// confirmOperation is like confirmSelection for a request that sends an operation to the selected devices. An operation
// that only reads needs no confirmation.
func (s *site) confirmOperation(r *http.Request, filter string, prototype json.RawMessage) (warnings []string, err error) {
	if onlyReads(prototype) {
		return s.reviewSelection(r, filter).Warnings, nil
	}
	return s.confirmSelection(r, filter)
}

// readingVerbs are the commands that leave a device as it is.
var readingVerbs = []command.Verb{command.Read, command.ReadComposite, command.Discover}

// onlyReads reports whether an operation prototype changes no device. A device's own agent may act on any fragment.
func onlyReads(prototype json.RawMessage) bool {
	op, err := platform.ParsePrototype(prototype)
	if err != nil || len(op.Fragments.Without("description", platform.ExpiresAtFragment)) > 0 {
		return false
	}
	lines, err := command.Parse(op.Text)
	changesDevice := func(l command.Line) bool { return !slices.Contains(readingVerbs, l.Verb) }
	return err == nil && len(lines) > 0 && !slices.ContainsFunc(lines, changesDevice)
}

// reviewSelection returns the doubtful parts of the filters of an action, and rejects nothing. The result has no details
// about devices unless the caller may search with the filters, which another user may have stored.
func (s *site) reviewSelection(r *http.Request, filters ...string) coverage.FilterResult {
	result := coverage.CheckAction(r.Context(), s.in(r).Find, filters...)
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

// confirmSpared is like confirmOperation for a filter that selects the devices to leave alone.
func (s *site) confirmSpared(r *http.Request, filter string, prototype json.RawMessage) (warnings []string, err error) {
	if !maySearch(r, filter) {
		return nil, nil
	}
	result := coverage.CheckSpared(r.Context(), s.in(r).Find, filter)
	if onlyReads(prototype) {
		return result.Warnings, nil
	}
	return result.Warnings, result.RequireConfirmation(r.Context())
}
