package demo

import (
	"context"
	"time"

	"dormouse/internal/util/timing"
)

// welcome takes the node's URL, the password, and the IDs of the leaking meter, the silent meter and the campaign.
const welcome = `
The demo is ready. The town, its meters and their readings are all simulated.

  Open      %[1]s/ui/
  Name      ` + townAdmin + `
  Password  %[2]s

  Map             %[1]s/ui/map
  Districts       %[1]s/ui/groups
  Daily rhythm    %[1]s/ui/data?series=Average.flow&range=7d
  Consumption     %[1]s/ui/consumption
  Leak            %[1]s/ui/consumption?source=%[3]s
  Weak batteries  %[1]s/ui/devices?q=battery:%%3C20
  Silent meter    %[1]s/ui/devices/%[4]s
  Campaign        %[1]s/ui/bulk/%[5]s
  Guided tour     %[1]s/ui/help/demo

To use the dormouse command with the demo, paste this into another terminal:

  export DORMOUSE_API=%[1]s DORMOUSE_USER=` + townAdmin + `
  export DORMOUSE_PASSWORD=%[2]s DORMOUSE_TOKEN=

Press Ctrl-C to stop the demo and delete its data.
In the next minute, the campaign will stop and the silent meter will be missed.
`

// present waits for the meters' history, starts the campaign, and tells the visitor where to look.
func (n *node) present(ctx context.Context, t town, say func(format string, args ...any)) error {
	if err := n.awaitHistory(ctx, t); err != nil {
		return err
	}
	campaign, err := n.startCampaign(ctx)
	if err != nil {
		return err
	}
	leaking, err := n.idOf(ctx, t[leakingMeter])
	if err != nil {
		return err
	}
	silent, err := n.idOf(ctx, t[silentMeter])
	if err != nil {
		return err
	}
	say(welcome, n.API(), n.password, leaking, silent, campaign)

	for _, event := range []struct{ route, state, text string }{
		{"/campaigns/" + campaign, "PAUSED", "The campaign has paused itself, because release " + badRelease + " fails on the model " + failingModel + "."},
		{"/devices/" + silent + "/rhythm", "lost", "The meter at " + t[silentMeter].address + " has been silent for too long, and is reported as lost."},
	} {
		if !n.awaitState(ctx, event.route, event.state) {
			if ctx.Err() == nil {
				say("The demo keeps running, but has not reached its usual state. This is expected if you have changed the campaign or the silent meter.")
			}
			return nil
		}
		say("%s", event.text)
	}
	say("The demo is complete, and keeps running until you press Ctrl-C.")
	return nil
}

// idOf returns the ID that the node has given to a meter.
func (n *node) idOf(ctx context.Context, m *meter) (string, error) {
	var found struct{ ManagedObject struct{ ID string } }
	err := n.get(ctx, "/identity/externalIds/c8y_Serial/"+m.endpoint(), &found)
	return found.ManagedObject.ID, err
}

// awaitState polls a route, and reports whether its field "state" has reached the wanted value in time.
func (n *node) awaitState(ctx context.Context, route, want string) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for timing.Sleep(ctx, time.Second) {
		var got struct{ State string }
		if n.get(ctx, "/service/lwm2m-agent"+route, &got) == nil && got.State == want {
			return true
		}
	}
	return false
}
