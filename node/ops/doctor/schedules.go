package doctor

import "fmt"

// checkSchedules names the stored schedules that run at other times than their definitions seem to say.
func (e *exam) checkSchedules() string {
	if e.SchedulesUnread {
		e.add(unchecked, "not_asked", "Some schedules could not be read, so their times were not checked.", "Run dormouse doctor again.")
	}
	var others []string
	for i, s := range e.MisleadingSchedules {
		if i >= maxListed {
			others = append(others, s.Tenant+"/"+s.Name)
			continue
		}
		e.add(warning, "schedule_times_misleading",
			fmt.Sprintf("The schedule %s of tenant %s may run at other times than its author meant. %s", s.Name, s.Tenant, s.Advice),
			fmt.Sprintf("The schedule keeps its times until you run dormouse schedules change %s with --cron in that tenant.", s.Name))
	}
	if others != nil {
		e.add(warning, "schedule_times_misleading", "The times of further schedules are misleading: "+list(others)+".",
			"To see the advice for one of them, run dormouse schedules show with its name in its tenant.")
	}
	return ""
}
