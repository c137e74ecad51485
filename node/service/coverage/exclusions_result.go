package coverage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// These are the codes with which a request confirms a doubtful selection.
const (
	UnmatchedExclusion = "unmatched-exclusion"
	AmbiguousName      = "ambiguous-name"
)

// summaries describes the problem of each code without details about devices.
var summaries = map[string]string{
	UnmatchedExclusion: "An exclusion in the filter may exclude no device.",
	AmbiguousName:      "A name in the filter may select more devices than were meant.",
}

// consequences holds, for each code, the sentence that tells the user the risk or the remedy.
var consequences = map[string]string{
	UnmatchedExclusion: "If that is a typing mistake, the action reaches the devices that you meant to spare.",
	AmbiguousName:      "To be exact, write endpoint:NAME for a device, or the path or the ID of a group.",
}

// FilterResult describes the doubtful parts of filters.
type FilterResult struct {
	// Warnings has a message for each such part, and for each part that could not be checked.
	Warnings []string

	doubts map[string][]string // the warnings that an action must confirm, by their code
}

func (r *FilterResult) doubt(code, format string, args ...any) {
	if r.doubts == nil {
		r.doubts = map[string][]string{}
	}
	warning := fmt.Sprintf(format, args...)
	r.Warnings = append(r.Warnings, warning)
	r.doubts[code] = append(r.doubts[code], warning)
}

// RequireConfirmation returns an error unless the request has confirmed all doubts.
func (r FilterResult) RequireConfirmation(ctx context.Context) error {
	return api.RequireConfirmation(ctx, r.Effects()...)
}

// Redacted returns the result for a user who may not search with the filters. It needs the same confirmations, but
// reveals no names or numbers of devices and groups.
func (r FilterResult) Redacted() (redacted FilterResult) {
	for _, code := range slices.Sorted(maps.Keys(r.doubts)) {
		redacted.doubt(code, "%s", summaries[code])
	}
	return redacted
}

// Effects returns the doubts as effects that need consent.
func (r FilterResult) Effects() (list []platform.Effect) {
	for _, code := range slices.Sorted(maps.Keys(r.doubts)) {
		list = append(list, platform.Effect{
			Code:    code,
			Message: strings.Join(r.doubts[code], " ") + " " + consequences[code],
			Counts:  map[string]int64{"values": int64(len(r.doubts[code]))},
		})
	}
	return list
}

// ConfirmFilter checks the filter of an action that selects its devices once, and returns the warnings. It returns an error
// unless the request has confirmed all doubts, or the filter selects no device.
func ConfirmFilter(ctx context.Context, find FilterFinder, filter string) (warnings []string, err error) {
	result := CheckAction(ctx, find, filter)
	if result.RequireConfirmation(ctx) == nil {
		return result.Warnings, nil
	}
	c := checker{ctx: ctx, find: find, isCurrent: true}
	found, err := c.search(1, validTerms(filter)...)
	effects := result.Effects()
	switch {
	case isRejected(err):
		return nil, err
	case err != nil || !found.None(): // the number of devices is unknown
	case found.Count.Total == 0:
		return result.Warnings, nil
	default:
		for i := range effects {
			effects[i].Counts["devices"] = found.Count.Total
		}
		effects[len(effects)-1].Message += fmt.Sprintf(" The number of selected devices is %d.", found.Count.Total)
	}
	return nil, api.RequireConfirmation(ctx, effects...)
}

// visible replaces each invisible character in a text, such as a zero-width space in a copied name, with its code point.
func visible(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.Is(unicode.Cf, r) {
			fmt.Fprintf(&b, "<%U>", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
