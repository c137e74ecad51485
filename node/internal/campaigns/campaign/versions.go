package campaign

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/words"
)

// maxNamedVersions bounds the versions in a warning.
const maxNamedVersions = 8

// UnclearVersions yields each comparison of versions in a filter. With it comes the filter for the devices
// that only this comparison leaves out, and whose version is not known or has no plain order.
func UnclearVersions(filter string) iter.Seq2[string, string] {
	return func(yield func(comparison, leftOut string) bool) {
		search, _ := ParseFilter(filter)
		for i, w := range search.Words {
			unclear := words.Word{Key: words.Firmware}
			for _, v := range w.Values {
				if w.Key == words.Firmware && v.Op != words.Equal && v.Op != words.Unclear {
					unclear.Values = append(unclear.Values, words.Value{Op: words.Unclear, Text: v.Text})
				}
			}
			comparison, leftOut := words.Search{Words: []words.Word{w}}, words.Search{Words: append(slices.Clone(search.Words), unclear)}
			leftOut.Words[i].Not = !w.Not
			_, tooLong := words.Parse(leftOut.String())
			if len(unclear.Values) > 0 && tooLong == nil && !yield(comparison.String(), leftOut.String()) {
				return
			}
		}
	}
}

// WarnOfVersions words what a filter of UnclearVersions has found: total devices, of which the facts are a part.
func WarnOfVersions(comparison, leftOut string, facts []Facts, total int64) string {
	var versions []string
	for _, f := range facts {
		if f.Firmware == "" {
			versions = append(versions, "not known")
		} else {
			versions = append(versions, strconv.Quote(f.Firmware))
		}
	}
	slices.Sort(versions)
	if versions = slices.Compact(versions); len(versions) > maxNamedVersions {
		versions = append(versions[:maxNamedVersions], "and more")
	}
	return fmt.Sprintf("%s leaves out %s at a version that it cannot order for sure: %s. To list them, search for %s",
		comparison, thatAre(total), strings.Join(versions, ", "), leftOut)
}
