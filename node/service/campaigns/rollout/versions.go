package rollout

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/search"
)

// maxNamedVersions is the maximum number of firmware versions that a warning lists.
const maxNamedVersions = 8

// UnclearVersions helps to warn about devices that a search filter misses because their firmware version is
// unknown or cannot be ordered reliably. For each version comparison in the filter, such as fw:<4.2, it
// yields the comparison and a new filter. The new filter finds the devices with such a version that match
// everything except that comparison.
func UnclearVersions(filter string) iter.Seq2[string, string] {
	return func(yield func(comparison, leftOut string) bool) {
		parsed, _ := ParseFilter(filter)
		for i, w := range parsed.Words {
			unclear := search.Word{Key: search.Firmware}
			for _, v := range w.Values {
				if w.Key == search.Firmware && v.Op != search.Equal && v.Op != search.Unclear {
					unclear.Values = append(unclear.Values, search.Value{Op: search.Unclear, Text: v.Text})
				}
			}
			comparison := search.Search{Words: []search.Word{w}}
			leftOut := search.Search{Words: append(slices.Clone(parsed.Words), unclear)}
			leftOut.Words[i].Not = !w.Not
			_, tooLong := search.Parse(leftOut.String())
			if len(unclear.Values) > 0 && tooLong == nil && !yield(comparison.String(), leftOut.String()) {
				return
			}
		}
	}
}

// WarnOfVersions returns a warning that a version comparison in a search filter misses devices whose firmware
// version is unknown or cannot be ordered. The arguments comparison and leftOut come from UnclearVersions;
// leftOut is a filter that finds the missed devices. The argument total is the number of those devices, and
// facts describes some or all of them.
func WarnOfVersions(comparison, leftOut string, facts []Facts, total int64) string {
	var versions []string
	for _, f := range facts {
		if f.Firmware == "" {
			versions = append(versions, "unknown")
		} else {
			versions = append(versions, strconv.Quote(f.Firmware))
		}
	}
	slices.Sort(versions)
	versions = slices.Compact(versions)
	if len(versions) > maxNamedVersions {
		versions = append(versions[:maxNamedVersions], "and more")
	}
	return fmt.Sprintf("The condition %s leaves out %s running a firmware version that cannot be compared reliably: %s. To list these devices, search for %s",
		comparison, thatAre(total), strings.Join(versions, ", "), leftOut)
}
