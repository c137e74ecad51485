package alarms

import (
	"testing"
	"time"

	"dormouse/node/ui/internal/kit/fleetsummary"
)

// During a burst, the API returns alarms that are newer than the page. The list shows no rows for them.
func TestAlarmThatIsNewerThanTheListIsNotKnown(t *testing.T) {
	loaded := time.Now()
	known := newKnownAlarms(loaded, []fleetsummary.Alarm{
		{ID: "newer", Severity: "CRITICAL", Status: "ACTIVE", CreationTime: loaded.Add(time.Millisecond)},
		{ID: "shown", Severity: "MINOR", Status: "ACTIVE", CreationTime: loaded},
	}, true)
	if rows := known.Fields().Get("rows"); rows != "shown.MINOR.ACTIVE" {
		t.Error(rows)
	}
}
