package fleet

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

// maxCensusValues limits the distinct values of one attribute, such as the firmware version, for which
// devices are counted separately. Devices with further values share one count.
const maxCensusValues = 1000

// census holds device counts, keyed by attribute (such as "firmware") and then by the attribute's value. Each
// attribute has at most maxCensusValues distinct values, and devices with further values are counted under
// "".
type census map[string]map[string]int64

// addClass adds a set of devices with identical attribute values (a [searchindex.Class]) to the counts. The
// argument groups names the device groups to which all of those devices belong.
func (c census) addClass(class *searchindex.Class, groups []string) {
	class.Each(func(key search.Key, value string) { c.addCount(key.String(), value, class.Count) })
	if worst := class.WorstAlarm(); worst != 0 {
		c.addCount(api.WorstAlarm, search.Severities[worst-1], class.Count)
	}
	for _, name := range groups {
		c.addCount(search.Group.String(), name, class.Count)
	}
}

// addCount adds n devices to the count for one value of an attribute, or to the count for "" if the
// attribute already has maxCensusValues other values.
func (c census) addCount(word, value string, n int64) {
	values := c[word]
	if values == nil {
		values = map[string]int64{}
		c[word] = values
	}
	if _, known := values[value]; !known && len(values) >= maxCensusValues {
		value = ""
	}
	values[value] += n
}

// merge adds another node's counts to c. The most frequent values are added first, so that
// maxCensusValues cuts off only the rare values.
func (c census) merge(other census) {
	for word, values := range other {
		mostFrequentFirst := func(a, b string) int { return cmp.Or(cmp.Compare(values[b], values[a]), cmp.Compare(a, b)) }
		for _, value := range slices.SortedFunc(maps.Keys(values), mostFrequentFirst) {
			c.addCount(word, value, values[value])
		}
	}
}
