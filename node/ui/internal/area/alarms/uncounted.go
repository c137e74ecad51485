package alarms

import (
	"net/url"
	"strconv"
	"strings"

	"dormouse/node/backend"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// countKey names one of the numbers in knownAlarms.counted: how many alarms of a severity the list has counted for the
// button that sets the given status.
func countKey(severity, to string) string { return severity + "." + to }

// formatCounts returns the numbers of a list's alarms by severity, for each of its two buttons.
func formatCounts(choice fleetsummary.AlarmFilter, summary *backend.AlarmGroups) string {
	counts := url.Values{}
	for _, part := range choice.BySeverity() {
		found, active := part.Count(summary)
		counts.Set(countKey(part.Severity, "CLEARED"), strconv.FormatInt(found, 10))
		counts.Set(countKey(part.Severity, "ACKNOWLEDGED"), strconv.FormatInt(active, 10))
	}
	return counts.Encode()
}

// describeUncounted describes the alarms that a button would change although the list has not counted them, as in "at
// least 1 critical alarm that the list had not counted". It returns "" if there are none.
//
// Such an alarm was still being committed when the list was loaded, is missing from a cached count, or has come back
// with a restored backup. The counts are compared by severity, so that a minor alarm that has ended cannot hide a
// critical one.
func (k knownAlarms) describeUncounted(v *web.Visit, choice fleetsummary.AlarmFilter, to string) (string, error) {
	counts, _ := url.ParseQuery(k.counted)
	var surplus []string
	for _, part := range choice.BySeverity() {
		counted, err := strconv.ParseInt(counts.Get(countKey(part.Severity, to)), 10, 64)
		if err != nil { // the list had only one page, or the confirmation was opened without a list
			continue
		}
		n, err := countAlarms(v, k.until("lastUpdatedTo", part.ChangeQuery(to)))
		if err != nil {
			return "", err
		}
		if n > counted {
			surplus = append(surplus, words.Count(n-counted, strings.ToLower(part.Severity)+" alarm"))
		}
	}
	if len(surplus) == 0 {
		return "", nil
	}
	return "at least " + strings.Join(surplus, " and ") + " that the list had not counted", nil
}
