package view

import (
	"fmt"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
)

// DescribeNextRepair says what the server will do next about drift on a device. If a repair is scheduled, due is
// its time, and the caller completes the last sentence with that time and a full stop.
func DescribeNextRepair(d *platform.DesiredState, now time.Time) (text string, due time.Time) {
	if d.Strikes > 0 {
		text = fmt.Sprintf("The device has reverted or rejected %s. Repairs stop after %d. ",
			human.Count(d.Strikes, "write"), desired.MaxStrikes)
	}
	switch {
	case d.State == "givenUp":
		text = fmt.Sprintf("The device has reverted or rejected %d writes, so no more repairs are attempted.", desired.MaxStrikes)
	case d.Keep.ReportOnly:
		text = "Drift is only reported, and is not repaired."
	case d.Operation != "":
		text += "A repair is in progress."
	case d.NextRepair.After(now):
		text += "The next repair is due "
		due = d.NextRepair
	case !d.NextRepair.IsZero():
		text += "The drift will be repaired as soon as the device is reachable."
	case d.State == "drifted":
		text += "An object instance is missing on the device, and repairs do not create instances. Create the instance manually."
	case len(d.Exempt) > 0:
		text += "Values that another operation has written are not repaired."
	default:
		text += "Any value that drifts is repaired automatically."
	}
	return text, due
}
