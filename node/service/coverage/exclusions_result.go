package coverage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/platform"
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

	doubts  []doubt // the warnings that an action must confirm
	devices int64   // the number of devices that the filter selects, or 0 if it is unknown
}

type doubt struct {
	code, warning string
	firmware      string // the version, if the doubt concerns the exclusion of the devices that run it
}

func (r *FilterResult) doubt(code, format string, args ...any) {
	r.add(doubt{code: code, warning: fmt.Sprintf(format, args...)})
}

func (r *FilterResult) add(d doubt) {
	r.Warnings = append(r.Warnings, d.warning)
	r.doubts = append(r.doubts, d)
}

// Installing returns the result for an action that installs a version of the firmware, which may be empty. It is normal
// that such an action excludes that version before any device runs it.
func (r FilterResult) Installing(version string) FilterResult {
	isExpected := func(d doubt) bool { return version != "" && d.firmware == version }
	for _, d := range r.doubts {
		if isExpected(d) {
			r.Warnings = slices.DeleteFunc(slices.Clone(r.Warnings), func(w string) bool { return w == d.warning })
		}
	}
	r.doubts = slices.DeleteFunc(slices.Clone(r.doubts), isExpected)
	return r
}

// Redacted returns the result for a user who may not search with the filters. It needs the same confirmations, but
// reveals no names or numbers of devices and groups.
func (r FilterResult) Redacted() (redacted FilterResult) {
	for _, effect := range r.Effects() {
		redacted.doubt(effect.Code, "%s", summaries[effect.Code])
	}
	return redacted
}

// Effects returns what an action with the filters must confirm.
func (r FilterResult) Effects() (list []platform.Effect) {
	warnings := map[string][]string{}
	for _, d := range r.doubts {
		warnings[d.code] = append(warnings[d.code], d.warning)
	}
	for _, code := range slices.Sorted(maps.Keys(warnings)) {
		effect := platform.Effect{
			Code:    code,
			Message: strings.Join(warnings[code], " ") + " " + consequences[code],
			Counts:  map[string]int64{"values": int64(len(warnings[code]))},
		}
		if r.devices > 0 {
			effect.Counts["devices"] = r.devices
		}
		list = append(list, effect)
	}
	if r.devices > 0 && len(list) > 0 {
		list[len(list)-1].Message += fmt.Sprintf(" The number of selected devices is %d.", r.devices)
	}
	return list
}

// SelectingOnce returns the result for an action that selects its devices once, with the filter that has been checked. Its
// effects count these devices, and it has none if the filter selects no device.
func (r FilterResult) SelectingOnce(ctx context.Context, find FilterFinder, filter string) (FilterResult, error) {
	if len(r.doubts) == 0 {
		return r, nil
	}
	c := checker{ctx: ctx, find: find, isCurrent: true}
	found, err := c.search(1, validTerms(filter)...)
	switch {
	case isRejected(err):
		return FilterResult{}, err
	case err != nil || !found.None(): // the number of devices is unknown
	case found.Count.Total == 0:
		r.doubts = nil
	default:
		r.devices = found.Count.Total
	}
	return r, nil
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
