package admin

import (
	"context"
	"net/http"
	"time"

	"dormouse/actors/access"
	"dormouse/node/internal/exclusions"
)

// warningsNote describes the field "warnings" in the OpenAPI document.
const warningsNote = "Warnings about the selection in this request, such as an exclusion that matches no device. They are not stored."

// briefCheck limits the check of exclusions in a request that need not wait for a complete device search otherwise.
const briefCheck = 2 * time.Second

// maySearch reports whether the caller may learn which devices match the filters.
func maySearch(r *http.Request, filters ...string) bool {
	return callerOf(r).Permissions.Has(access.InventoryRead) && checkFilterPermission(r, filters...) == nil
}

// checkExclusions returns warnings about the exclusions that spare no device in the filters of an action. It returns
// an error if such an exclusion is evidently a mistake. The caller must have the permissions to search with the filters.
func (s *site) checkExclusions(r *http.Request, filters ...string) (warnings []string, err error) {
	result := exclusions.Check(r.Context(), s.in(r).Find, filters...)
	return result.Warnings, result.Mistake
}

// warnOfExclusions is like checkExclusions for stored filters. It rejects nothing, because a filter may be stored
// before its devices exist.
func (s *site) warnOfExclusions(r *http.Request, filters ...string) []string {
	if !maySearch(r, filters...) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	return exclusions.Check(ctx, s.in(r).Find, filters...).Warnings
}

// checkSpared is like checkExclusions for a filter that selects the devices to leave alone.
func (s *site) checkSpared(r *http.Request, filter string) (warnings []string, err error) {
	if !maySearch(r, filter) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	result := exclusions.CheckSpared(ctx, s.in(r).Find, filter)
	return result.Warnings, result.Mistake
}
