package fleetview

import (
	"regexp"

	"dormouse/node/ui/web/chart"
)

// rateUnit matches the units of an amount per time, such as l/h, and those of power, which is energy per time.
var rateUnit = regexp.MustCompile(`(?i)/ ?(s|sec|min|h|hr|hour|d|day)$|^[mkg]?(w|va|var|bps)$|^(rpm|[lg]p[mh]|cfm)$`)

// ScaleFor returns the value axis for points in a unit. The axis of a rate includes zero, because the lowest flow
// would otherwise look like no flow.
func ScaleFor(unit string, points []chart.Point) chart.Scale {
	if rateUnit.MatchString(unit) {
		return chart.ScaleFromZero(points)
	}
	return chart.ScaleOf(points)
}
