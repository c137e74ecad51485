package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/ops/clock"
)

// maxMaintenanceLag is how far a maintenance task may be behind before it is reported.
const maxMaintenanceLag = 24 * time.Hour

// checkMaintenanceTime reports the nodes whose clock differs from the time that they trust.
func (e *exam) checkMaintenanceTime() {
	const cure = "If the clock is wrong, correct it. If it is right, run this command with today's date: dormouse clock confirm YYYY-MM-DD"
	for _, n := range e.reported {
		if at := n.Report.FutureDate; !at.IsZero() {
			e.add(warning, "future_readings", "The clock of {nodes} has shown "+moment(at)+" for a while. The measurements of that period stay in the future until you confirm the current time.", cure, n.Name)
		}
		switch d := n.Report.ClockDifference; {
		case n.Report.HoldsSchedules:
			e.add(warning, "clock_ahead", fmt.Sprintf("The clock of {nodes} is %s ahead of the maintenance time. The reports, bulk operations and "+
				"campaigns that this jump has made due are waiting, and old data is deleted later than usual.", human.RoughDuration(d)), cure, n.Name)
		case d > clock.Tolerance:
			e.add(warning, "clock_ahead", fmt.Sprintf("The clock of {nodes} is %s ahead of the maintenance time, so old data is deleted later than usual. "+
				"Either the clock is wrong, or the data was not in use for that long.", human.RoughDuration(d)), cure, n.Name)
		case d < -clock.Gross:
			e.add(fault, "clock_behind", fmt.Sprintf("The clock of {nodes} has been set back by %s. New readings are dated as if it had not.",
				human.RoughDuration(d.Abs())), cure, n.Name)
		case d < -clock.Tolerance:
			e.add(warning, "clock_behind", fmt.Sprintf("The clock of {nodes} is %s behind the time that it has already shown.", human.RoughDuration(-d)), cure, n.Name)
		}
	}
}

// checkMaintenanceLag reports the maintenance tasks that are far behind.
func (e *exam) checkMaintenanceLag() {
	for _, n := range e.reported {
		for _, task := range slices.Sorted(maps.Keys(n.Report.MaintenanceLags)) {
			if lag := n.Report.MaintenanceLags[task]; lag > maxMaintenanceLag {
				e.add(warning, "maintenance_behind", fmt.Sprintf("The maintenance task %q is %s behind on {nodes}, so the data takes more space than it should.",
					task, human.RoughDuration(lag)), "Search the node's log for errors of that task. If there are none, add processors or nodes.", n.Name)
			}
		}
	}
}
