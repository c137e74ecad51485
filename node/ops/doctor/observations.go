package doctor

import "fmt"

// Observations summarizes the state of LwM2M observations among the devices in the shards that a node
// leads.
type Observations struct {
	// Quiet is the number of devices that still contact the server, but have an observation that is
	// unusually quiet or whose renewal is unconfirmed.
	Quiet int `json:"quiet,omitempty"`
	// Example is the ID of one of the devices counted in Quiet.
	Example string `json:"example,omitempty"`
	// Postponed is the number of other devices that may have lost an observation when they reconnected, and
	// whose renewal waits for the end of a pause. PostponedExample is the ID of one of them.
	Postponed        int    `json:"postponed,omitempty"`
	PostponedExample string `json:"postponedExample,omitempty"`
	// Partial is true if the node has examined only some of its devices.
	Partial bool `json:"partial,omitempty"`
}

// checkObservations adds findings about devices whose LwM2M observations may have stopped sending notifications.
// It always returns an empty summary, so that the diagnosis never claims that observations are healthy: the loss
// of an observation whose value rarely changes can remain unnoticed for a week.
func (e *exam) checkObservations() string {
	var all Observations
	for _, n := range e.reported {
		found := n.Report.Observations
		all.Quiet += found.Quiet
		all.Example = max(all.Example, found.Example)
		all.Partial = all.Partial || found.Partial
		all.Postponed += found.Postponed
		all.PostponedExample = max(all.PostponedExample, found.PostponedExample)
	}
	if all.Quiet > 0 {
		e.add(warning, "observations_quiet", all.describeDevices(all.Quiet)+" an observation that has stopped sending notifications, so values may be missing.",
			"The server renews such observations automatically. If this warning persists, check whether the device "+
				"responds to Observe requests, and whether it respects pmax if the observation has one: "+
				"dormouse devices show "+all.Example)
	}
	if all.Postponed > 0 {
		e.add(warning, "observations_unconfirmed", all.describeDevices(all.Postponed)+" an observation that has sent no notification since the device reconnected, so values may be missing.",
			"The server has already renewed such an observation twice or more, and renews it again after a pause. To see the observation, run: "+
				"dormouse devices show "+all.PostponedExample)
	}
	return ""
}

// describeDevices returns the beginning of a sentence about the given number of devices.
func (o *Observations) describeDevices(count int) string {
	devices := fmt.Sprintf("%d devices check in, but have", count)
	if count == 1 {
		devices = "1 device checks in, but has"
	}
	if o.Partial {
		return "At least " + devices
	}
	return devices
}
