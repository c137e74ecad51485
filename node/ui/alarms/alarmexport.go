package alarms

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// sendAlarmFile returns the function that sends the alarms that match the page's filter as a file. The format is csv
// or xlsx, and the times are in the user's time zone.
func sendAlarmFile(format string) func(*web.Visit, http.ResponseWriter) error {
	return func(v *web.Visit, w http.ResponseWriter) error {
		choice, err := parseAlarmFilter(v.URL.Query())
		if err != nil {
			return err
		}
		query := choice.APIQuery()
		query.Set("format", format)
		query.Set("timeZone", v.Clock.Zone.String())
		return v.SendExport(w, platform.AlarmsPath, query)
	}
}
