package alarms

import (
	"net/url"
	"strconv"
	"strings"

	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// countKey names one of the numbers in knownAlarms.counted: how many alarms of a severity the list has counted for the
// button that sets the given status.
func countKey(severity, to string) string { return severity + "." + to }

// formatCounts returns the numbers of a list's alarms by severity, for each of its two buttons.
func formatCounts(choice fleetview.AlarmFilter, summary *api.AlarmGroups) string {
	counts := url.Values{}
	for _, part := range choice.BySeverity() {
		found, active := part.Count(summary)
		counts.Set(countKey(part.Severity, "CLEARED"), strconv.FormatInt(found, 10))
		counts.Set(countKey(part.Severity, "ACKNOWLEDGED"), strconv.FormatInt(active, 10))
	}
	return counts.Encode()
}

// countActiveAlarmsOf returns the numbers of a device's active alarms, in the format of formatCounts.
func countActiveAlarmsOf(v *web.Visit, device string) (string, error) {
	counts := url.Values{}
	for _, severity := range web.SeverityOrder {
		n, err := countAlarms(v, web.NonEmptyQuery("source", device, "status", "ACTIVE", "severity", severity))
		if err != nil {
			return "", err
		}
		counts.Set(countKey(severity, "ACKNOWLEDGED"), strconv.FormatInt(n, 10))
	}
	return counts.Encode(), nil
}

// describeUncounted describes the alarms that a button would change although the list has not counted them, as in
// "alarms that the list had not counted (at least 1 critical)". It returns "" if there are none.
//
// Such an alarm was still being committed when the list was loaded, is missing from a cached count, or has come back
// with a restored backup. The counts are compared by severity, so that a minor alarm that has ended cannot hide a
// critical one.
func (k knownAlarms) describeUncounted(v *web.Visit, selection url.Values, to string) (string, error) {
	counts, _ := url.ParseQuery(k.counted)
	var surplus []string
	for _, severity := range web.SeverityOrder {
		counted, err := strconv.ParseInt(counts.Get(countKey(severity, to)), 10, 64)
		if err != nil { // the list did not select this severity, or had only one page
			continue
		}
		unchanged := k.until("lastUpdatedTo", selection)
		unchanged.Set("severity", severity)
		n, err := countAlarms(v, unchanged)
		if err != nil {
			return "", err
		}
		if n > counted {
			surplus = append(surplus, words.Number(n-counted)+" "+strings.ToLower(severity))
		}
	}
	if len(surplus) == 0 {
		return "", nil
	}
	return "alarms that the list had not counted (at least " + strings.Join(surplus, ", ") + ")", nil
}
