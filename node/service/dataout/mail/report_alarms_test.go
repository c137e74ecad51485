package mail

import (
	"context"
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// storedAlarm is an AlarmSource with one alarm that has occurred once.
type storedAlarm struct{ occurred, arrived time.Time }

func (s storedAlarm) Alarms(_ context.Context, f api.AlarmFilter, _ api.Page) (list api.List[platform.Alarm], _ error) {
	if f.At.Has(s.occurred) && f.Created.Has(s.arrived) {
		list.Items = make([]platform.Alarm, 1)
		list.Items[0].First = s.occurred
	}
	return list, nil
}

func TestLateAlarmIsInTheReportOfItsArrival(t *testing.T) {
	midnight := func(day int) time.Time { return time.Date(2026, 10, day, 0, 0, 0, 0, time.UTC) }
	alarm := storedAlarm{occurred: midnight(2).Add(23 * time.Hour), arrived: midnight(4).Add(6 * time.Hour)}
	var days []int
	for day := 1; day <= 5; day++ {
		source := alarmsOfPeriod{alarm, midnight(day), midnight(day + 1)}
		var page api.Page
		for isFirst := true; isFirst || page.Cursor != ""; isFirst = false {
			list, _ := source.Alarms(t.Context(), api.AlarmFilter{}, page)
			days = append(days, slices.Repeat([]int{day}, len(list.Items))...)
			page.Cursor = list.Cursor
		}
	}
	if !slices.Equal(days, []int{2, 4}) {
		t.Errorf("the alarm is in the reports of the days %v", days)
	}
}
